// From a request to a certificate that lets somebody in.
import { X509Certificate } from 'node:crypto';
import { get, request } from 'node:https';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import {
  changeRequest,
  withCondition,
} from '../../../apiserver/controllers/certificates/csr-helpers.js';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import { tagged, text } from '../../../apiserver/pki/der-writer.js';
import { readCertificateRequest } from '../../../apiserver/pki/csr.js';
import { testCluster } from '../../../apiserver/testing/index.js';
import { certificateRequest } from '../../support/certificate-request.js';

/** By `openssl req -new`, with a key that nobody has any more. */
const ofOpenssl = `-----BEGIN CERTIFICATE REQUEST-----
MIIBETCBuAIBADAwMRUwEwYDVQQKDAxzeXN0ZW06bm9kZXMxFzAVBgNVBAMMDnN5
c3RlbTpub2RlOm4xMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEfreo4piSR1Qo
Oux5PcRz7puC7r7mS9VuOsrz6IEpvpGtQ/5vBqIT9fdpBwUqb5JfdnEDOmoHR/iu
DFM06ujM4aAmMCQGCSqGSIb3DQEJDjEXMBUwEwYDVR0RBAwwCoICbjGHBAoAAAkw
CgYIKoZIzj0EAwIDSAAwRQIgNMTF+zmT44pb8D2pKvQcPIsS5u6Fsbn9ZR4j2NOg
TWACIQDBrLniBJ+coOq1sU4xHaIEA+Rqcfd21+pOm6FN3menCA==
-----END CERTIFICATE REQUEST-----
`;

describe('a request', () => {
  it('is read as openssl writes it, unless somebody has touched it', () => {
    expect(readCertificateRequest(ofOpenssl)).toMatchObject({
      ...{ commonName: 'system:node:n1', organizations: ['system:nodes'] },
      sortsOfNames: new Set(['DNS', 'IP']),
    });
    expect(readCertificateRequest(ofOpenssl.replace('AMMDnN5', 'AMMDnN4'))).toBeUndefined();
    expect(readCertificateRequest(ofOpenssl.slice(0, 200))).toBeUndefined();
    const { request } = certificateRequest('a', 'b'.repeat(64 * 1024));
    expect(readCertificateRequest(Buffer.from(request, 'base64').toString())).toBeUndefined();
  });
});

const cluster = testCluster({}, { afterAll, beforeAll, beforeEach });
type Request = KubeObject & {
  status?: { certificate?: string; conditions?: { type: string; message: string }[] };
};

const make = (name: string, signerName: string, request: string, usages: string[]) =>
  cluster.client().create<Request>({
    ...{ apiVersion: 'certificates.k8s.io/v1', kind: 'CertificateSigningRequest' },
    metadata: { name },
    spec: { request, signerName, usages },
  });

const approve = (made: Request) =>
  cluster.client().change<Request>(
    made,
    (now) => {
      const condition = { type: 'Approved', status: 'True', reason: 'Test', message: '' };
      now.status = { ...now.status, conditions: [condition] };
    },
    { subresource: 'approval' },
  );

/** Who the server takes the owner of a certificate for. */
const refusalOfNodes = (owner: { cert: Buffer; key: string }): Promise<string> =>
  new Promise((resolve, reject) => {
    const options = { ...owner, rejectUnauthorized: false, agent: false };
    get(`${cluster.url}/api/v1/nodes`, options, (response) => {
      response.setEncoding('utf8').once('data', resolve);
    }).once('error', reject);
  });

/** What a SelfSubjectReview says to him. */
const reviewOf = (owner: { cert: Buffer; key: string }): Promise<unknown> =>
  new Promise((resolve, reject) => {
    const headers = { 'Content-Type': 'application/json' };
    const options = { ...owner, method: 'POST', headers, rejectUnauthorized: false, agent: false };
    const path = '/apis/authentication.k8s.io/v1/selfsubjectreviews';
    const sent = request(`${cluster.url}${path}`, options, (response) => {
      response.setEncoding('utf8').once('data', (answer: string) => {
        resolve(JSON.parse(answer));
      });
    });
    sent.once('error', reject);
    sent.end('{"apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"}');
  });

const client = 'kubernetes.io/kube-apiserver-client';
const ofNode = ['digital signature', 'client auth'];

describe('an approved request', () => {
  it('gets a certificate, and its owner is let in by it', async () => {
    const { request, key } = certificateRequest('bob', 'dev');
    const made = await make('bob', client, request, ['digital signature', 'client auth']);
    await approve(made);
    let cert = Buffer.alloc(0);
    await cluster.until<Request>(made, ({ status }) => {
      cert = Buffer.from(status?.certificate ?? '', 'base64');
      return cert.length > 0;
    });
    const { subject, ca } = new X509Certificate(cert);
    expect([subject, ca]).toEqual(['O=dev\nCN=bob', false]);
    expect(await refusalOfNodes({ cert, key })).toContain('User \\"bob\\" cannot list resource');
  });

  it('may name the uid of its owner, who is one person', async () => {
    const whoIs = async (name: string, uids: readonly string[]): Promise<unknown> => {
      const { request, key } = certificateRequest(name, 'dev', [], text, uids);
      const made = await make(name, client, request, ['digital signature', 'client auth']);
      await approve(made);
      const { status } = await cluster.until<Request>(made, ({ status }) => status?.certificate);
      const cert = Buffer.from(status?.certificate ?? '', 'base64');
      return reviewOf({ cert, key });
    };
    expect(await whoIs('jane', ['seven'])).toMatchObject({
      status: {
        userInfo: {
          ...{ username: 'jane', uid: 'seven', groups: ['dev', 'system:authenticated'] },
          extra: {
            'authentication.kubernetes.io/credential-id': [
              expect.stringMatching(/^X509SHA256=[0-9a-f]{64}$/),
            ],
          },
        },
      },
    });
    expect(await whoIs('eve', ['one', 'two'])).toMatchObject({ code: 401 });
    expect(await whoIs('mallory', [''])).toMatchObject({ code: 401 });
  });

  it.each([
    ['kubelet-serving', 'dev', ['server auth'], 'subject organization is not system:nodes'],
    ['kubelet-serving', 'system:nodes', ofNode, 'DNS or IP subjectAltName is required'],
    // Nobody approves it for the node itself, either.
    [
      'kube-apiserver-client-kubelet',
      'system:nodes',
      ['client auth'],
      'usages did not match [client auth digital signature key encipherment]',
    ],
    [
      'kube-apiserver-client',
      'dev',
      ['client auth', 'server auth'],
      'invalid usage for client certificate: server auth',
    ],
  ])('of %s for more than that gives (%s, %p) has failed', async (signer, group, usages, why) => {
    const { request } = certificateRequest('system:node:n1', group);
    const made = await make('bob', `kubernetes.io/${signer}`, request, usages);
    await approve(made);
    const { status } = await cluster.until<Request>(
      made,
      ({ status }) => status?.conditions?.length === 2,
    );
    expect(status?.conditions?.[0]).toMatchObject({ reason: 'Test' });
    expect(status?.conditions?.[1]).toMatchObject({ type: 'Failed', message: why });
  });
});

it('what is asked for never changes, whoever applies another request, and is nobody’s', async () => {
  const apply = (signerName: string, fieldManager: string): Promise<KubeObject> => {
    const { request } = certificateRequest('bob', 'dev');
    const object = {
      ...{ apiVersion: 'certificates.k8s.io/v1', kind: 'CertificateSigningRequest' },
      metadata: { name: 'bob' },
      spec: { request, signerName, usages: ['client auth'] },
    };
    return cluster.client().apply(object, { fieldManager });
  };
  const made = await apply('example.com/first', 'anna');
  expect(made.metadata.managedFields).toBeUndefined();
  expect(await apply('example.com/second', 'carl')).toEqual(made);
});

it('an approval is not taken back, also not by leaving it out', async () => {
  const { request } = certificateRequest('bob', 'dev');
  const made = await make('bob', 'example.com/own', request, ['client auth']);
  const decide = (...types: readonly string[]) => {
    const conditions = types.map((type) => ({ type, status: 'True' }));
    return cluster.client().subresource(made, 'approval').patch({ status: { conditions } });
  };
  await expect(decide('Approved', 'Denied')).rejects.toThrow(
    'status.conditions: Invalid value: "Denied": Approved and Denied conditions are mutually exclusive',
  );
  await decide('Approved');
  await expect(decide()).rejects.toThrow(
    'status.conditions: Forbidden: updates may not remove a condition of type "Approved"',
  );
});

describe('nobody becomes somebody else by a certificate', () => {
  /** BMPString. */
  const wide = (value: string) => tagged(0x1e, Buffer.from(value, 'utf16le').swap16());

  it.each([
    ['in UTF-8', text],
    ['in UTF-16', wide],
    ['in UTF-16 with a zero at its end, which Go leaves out', (name: string) => wide(`${name}\0`)],
  ])('an administrator, written %s', async (_how, written) => {
    const { request } = certificateRequest('eve', 'system:masters', [], written);
    await expect(make('eve', client, request, ['client auth'])).rejects.toThrow(
      'use of kubernetes.io/kube-apiserver-client signer with system:masters group is not allowed',
    );
  });

  it('an administrator, signed in a way that others may take', async () => {
    const { request } = certificateRequest('eve', 'system:masters');
    const [, content = ''] = /-\n([^-]+)\n-/.exec(Buffer.from(request, 'base64').toString()) ?? [];
    const der = Buffer.from(content, 'base64');
    const signed = Buffer.concat([der.subarray(0, -1), Buffer.of(~(der.at(-1) ?? 0))]);
    const pem = Buffer.from(request, 'base64')
      .toString()
      .replace(content, signed.toString('base64'));
    const sent = Buffer.from(pem).toString('base64');
    await expect(make('eve', client, sent, ['client auth'])).rejects.toThrow(
      'with system:masters group is not allowed',
    );
  });

  it('an administrator, behind a request that only this server would see', async () => {
    const pemOf = (organization: string): string =>
      Buffer.from(certificateRequest('eve', organization).request, 'base64').toString();
    const [, shown = ''] = /-\n([^-=]+)/.exec(pemOf('dev')) ?? [];
    const header = `${shown.replaceAll('\n', '')}: \n`;
    const [begin, ...rest] = pemOf('system:masters').split('\n');
    const hidden = [begin, header, ...rest].join('\n');
    for (const pem of [hidden, `x${pemOf('dev')}${pemOf('system:masters')}`])
      await expect(
        make('eve', client, Buffer.from(pem).toString('base64'), ['client auth']),
      ).rejects.toThrow('with system:masters group is not allowed');
  });

  it('by a request that has taken the place of the one that was judged', async () => {
    const { request } = certificateRequest('eve', 'dev');
    const judged = await make('eve', 'example.com/own', request, ['client auth']);
    await cluster.client().delete(judged);
    const other = await make('eve', 'example.com/own', request, ['client auth']);
    const approved = { type: 'Approved', reason: 'Test', message: 'so be it' };
    const approve = (now: KubeObject): boolean => {
      withCondition(now, approved, '2026-01-01T00:00:00Z');
      return true;
    };
    await changeRequest(cluster.client(), judged, 'approval', approve);
    expect(await cluster.client().get(other)).toEqual(other);
    await changeRequest(cluster.client(), other, 'approval', approve);
    expect(await cluster.client().get(other)).toMatchObject({ status: { conditions: [approved] } });
  });

  it('by a signer that takes all names, since there is none', async () => {
    const { request } = certificateRequest('eve', 'system:masters');
    await expect(make('old', 'kubernetes.io/legacy-unknown', request, ['any'])).rejects.toThrow(
      'the legacy signerName is not allowed via this API version',
    );
  });

  it('another one than the node whose name was looked at', async () => {
    const { request, key } = certificateRequest(['boss', 'system:node:n1'], 'system:nodes');
    const made = await make('two', `${client}-kubelet`, request, ofNode);
    await approve(made);
    const { status } = await cluster.until<Request>(made, ({ status }) => status?.certificate);
    const cert = Buffer.from(status?.certificate ?? '', 'base64');
    expect(await refusalOfNodes({ cert, key })).toContain('User \\"system:node:n1\\" cannot list');
  });
});

it('a node that renews its certificate waits for nobody', async () => {
  const node = 'system:node:n1';
  const rbac = 'rbac.authorization.k8s.io';
  await cluster.client().create({
    ...{ apiVersion: `${rbac}/v1`, kind: 'ClusterRoleBinding', metadata: { name: 'renew' } },
    roleRef: {
      ...{ apiGroup: rbac, kind: 'ClusterRole' },
      name: 'system:certificates.k8s.io:certificatesigningrequests:selfnodeclient',
    },
    subjects: [{ apiGroup: rbac, kind: 'Group', name: 'system:nodes' }],
  });
  await cluster.client().create({
    ...{ apiVersion: `${rbac}/v1`, kind: 'ClusterRole', metadata: { name: 'ask' } },
    rules: [
      {
        apiGroups: ['certificates.k8s.io'],
        resources: ['certificatesigningrequests'],
        verbs: ['create'],
      },
    ],
  });
  await cluster.client().create({
    ...{ apiVersion: `${rbac}/v1`, kind: 'ClusterRoleBinding', metadata: { name: 'ask' } },
    roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: 'ask' },
    subjects: [{ apiGroup: rbac, kind: 'Group', name: 'system:nodes' }],
  });
  const { request } = certificateRequest(node, 'system:nodes');
  const made = await cluster.client(node, ['system:nodes']).create({
    ...{ apiVersion: 'certificates.k8s.io/v1', kind: 'CertificateSigningRequest' },
    metadata: { name: 'n1' },
    spec: {
      request,
      signerName: `${client}-kubelet`,
      usages: ['digital signature', 'client auth'],
    },
  });
  await cluster.until<Request>(made, ({ status }) => (status?.certificate ?? '') !== '');
});
