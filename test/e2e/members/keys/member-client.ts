// Calls one member's API. Each request has a new connection, and reads the member's CA and
// administrator's certificate again, because `keys replace` changes them.
import fs from 'node:fs';
import { join } from 'node:path';
import { certificateRequest } from '../../../support/certificates/certificate-request.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { ApiClient } from '../../../support/clients/api-client.ts';
import { WatchStream } from '../../../support/clients/watch-stream.ts';
import { untilEqual } from '../../../support/until.ts';

export const core = '/api/v1/namespaces/default';
export const secrets = `${core}/secrets`;
export const password = 'made-up-password';

export class MemberClient {
  #url;
  #dataDir;
  #credential;

  /** @param credential A `token`, or a `certificate` and its `key`. Default: the administrator's. */
  constructor(url, dataDir, credential?) {
    this.#url = url;
    this.#dataDir = dataDir;
    this.#credential = credential;
  }

  /** The new client trusts the present CA, so only the server can refuse an old credential. */
  as(credential) {
    return new MemberClient(this.#url, this.#dataDir, credential);
  }

  readPki(name) {
    return fs.readFileSync(join(this.#dataDir, 'pki', name), 'utf8');
  }

  readAdminCredential() {
    return { certificate: this.readPki('admin.crt'), key: this.readPki('admin.key') };
  }

  connect() {
    const { certificate, key } = this.#credential?.key
      ? this.#credential
      : this.readAdminCredential();
    const kubeconfig = `
      certificate-authority-data: ${btoa(this.readPki('ca.crt'))}
      client-certificate-data: ${btoa(certificate)}
      client-key-data: ${btoa(key)}`;
    return new ApiClient(this.#url, kubeconfig);
  }

  get #requestOptions() {
    const token = this.#credential?.token;
    return token ? { isAdmin: false, headers: { Authorization: `Bearer ${token}` } } : {};
  }

  async send(method, path, body?) {
    const api = this.connect();
    return api.send(method, path, body, this.#requestOptions).finally(() => api.close());
  }

  /** Rejects unless the request succeeds. */
  async json(method, path, body?) {
    const response = await this.send(method, path, body);
    if (response.code >= 300) throw new Error(`${method} ${path}: ${response.text}`);
    return response.json;
  }

  async statusOf(path) {
    return (await this.send('GET', path)).code;
  }

  /** The stream has the additional field `isOpen`. */
  async watchSecrets() {
    const api = this.connect();
    onTestFinished(() => api.close());
    const response = await api.open('GET', `${secrets}?watch=1`, undefined, this.#requestOptions);
    expect(response.statusCode).toBe(200);
    const watch = Object.assign(new WatchStream(response), { isOpen: true });
    void watch.ended.then(() => (watch.isOpen = false));
    return watch;
  }

  createSecret(name) {
    return this.json('POST', secrets, { metadata: { name }, stringData: { password } });
  }

  /** Resolves to the names of the Secrets that have the right content. */
  async listIntactSecrets() {
    const { items } = await this.json('GET', secrets);
    const intact = items.filter(({ data }) => data.password === btoa(password));
    return intact.map(({ metadata }) => metadata.name);
  }

  keyStatus() {
    return this.json('GET', '/store/v1/keys');
  }

  /** Resolves to the name of the newest managed key, if there is one. */
  async readEncryptionKeyId() {
    return (await this.keyStatus()).keys.find(({ type }) => type === 'encryption')?.id;
  }

  async findLeaderName() {
    const { members } = await this.json('GET', '/store/v1/members');
    return members.find(({ role }) => role === 'leader')?.name;
  }

  /** Binds cluster-admin to the ServiceAccount `ci` and the user `alice`. */
  async createUsers() {
    await this.json('POST', `${core}/serviceaccounts`, { metadata: { name: 'ci' } });
    await this.json('POST', '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', {
      metadata: { name: 'users' },
      roleRef: { kind: 'ClusterRole', name: 'cluster-admin' },
      subjects: [
        { kind: 'ServiceAccount', namespace: 'default', name: 'ci' },
        { kind: 'User', name: 'alice' },
      ],
    });
  }

  /** Resolves to a credential of `ci` that this member has signed. */
  async createToken() {
    const { status } = await this.json('POST', `${core}/serviceaccounts/ci/token`, { spec: {} });
    return { token: status.token };
  }

  /** Resolves to a credential of `alice`, from an approved CertificateSigningRequest. */
  async issueCertificate() {
    const collection = '/apis/certificates.k8s.io/v1/certificatesigningrequests';
    const { request, key } = certificateRequest('alice', 'developers');
    const csr = await this.json('POST', collection, {
      metadata: { generateName: 'alice-' },
      spec: { request, signerName: 'kubernetes.io/kube-apiserver-client', usages: ['client auth'] },
    });
    const path = `${collection}/${csr.metadata.name}`;
    const status = { conditions: [{ type: 'Approved', status: 'True' }] };
    await this.json('PUT', `${path}/approval`, { ...csr, status });
    const readCertificate = async () => (await this.json('GET', path)).status.certificate;
    await untilEqual(async () => typeof (await readCertificate()), 'string');
    return { certificate: atob(await readCertificate()), key };
  }
}

/** Returns the client of a member of a JoinedCluster. */
export const clientOf = ({ apiPort, dataDir }) =>
  new MemberClient(`https://127.0.0.1:${apiPort}`, dataDir);

/** Waits until each client gets this status with each of the named credentials. */
export async function expectStatusForAll(clients, credentials, code, path = secrets) {
  for (const client of clients)
    for (const [name, credential] of Object.entries(credentials))
      await untilEqual(
        async () => [name, await client.as(credential).statusOf(path)],
        [name, code],
      );
}

/** Unlike `expectStatusForAll`, it does not wait, because the command has reported the revocation. */
export async function expectRefusedByAll(clients, credentials, path = secrets) {
  for (const client of clients)
    for (const [name, credential] of Object.entries(credentials))
      expect([name, await client.as(credential).statusOf(path)]).toEqual([name, 401]);
}
