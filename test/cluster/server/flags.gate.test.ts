// Tests flags whose effect is visible only on a running server.
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { createCa, createServerCertificate } from '../../../apiserver/pki/certificates.ts';
import { configMap } from '../../support/objects/objects.ts';
import { TestServer } from '../../support/servers/running-server.ts';

let tempDir = '';
beforeAll(async () => {
  tempDir = await mkdtemp(join(tmpdir(), 'frontdesk-flags-'));
});
afterAll(() => rm(tempDir, { recursive: true, force: true }));

const validity = { notBeforeMs: Date.now() - 60_000, notAfterMs: Date.now() + 3_600_000 }; // oxlint-disable-line frontdesk/deterministic -- TLS looks at the real clock

/** Returns the common name of the serving certificate, verified against `ca` only. */
async function getServingCommonName(server: TestServer, ca: string | Buffer): Promise<string> {
  const socket = connect({ host: '127.0.0.1', port: server.port, ca });
  await once(socket, 'secureConnect');
  const { CN } = socket.getPeerCertificate().subject;
  socket.destroy();
  return String(CN);
}

describe('--cert-dir', () => {
  it('provides the serving certificate if it contains apiserver.crt and apiserver.key', async () => {
    const authority = createCa('their-ca', validity);
    const pair = createServerCertificate(authority, 'theirs', ['127.0.0.1'], validity);
    await writeFile(join(tempDir, 'apiserver.crt'), pair.certificate);
    await writeFile(join(tempDir, 'apiserver.key'), pair.key);
    const server = await TestServer.start([`--cert-dir=${tempDir}`]);
    expect(await getServingCommonName(server, authority.certificate)).toBe('theirs');
    await server.stop();
  });

  it('is ignored if it lacks those files', async () => {
    const server = await TestServer.start([`--cert-dir=${join(tempDir, 'missing')}`]);
    expect(await getServingCommonName(server, server.authority)).toBe('kube-apiserver');
    await server.stop();
  });
});

describe('--disable-admission-plugins', () => {
  it('without NamespaceLifecycle, objects go into namespaces that do not exist', async () => {
    const server = await TestServer.start(['--disable-admission-plugins=NamespaceLifecycle']);
    const path = '/api/v1/namespaces/nowhere/configmaps';
    expect((await server.post(path, configMap('free'))).code).toBe(201);
    await server.stop();
  });
});

describe('--max-txn-ops', () => {
  it('limits the number of node ports that one Service can allocate', async () => {
    const ports = Array.from({ length: 150 }, (_, index) => ({
      name: `p-${index}`,
      port: 1000 + index,
    }));
    const service = (name: string): object => ({
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name },
      spec: { type: 'NodePort', ports },
    });
    const path = '/api/v1/namespaces/default/services';
    const server = await TestServer.start(['--max-txn-ops=128']);
    const rejected = await server.post(path, service('many'));
    expect(rejected.text).toContain('too many operations in txn request');
    expect(rejected.code).toBe(413);
    await server.stop();
    const wider = await TestServer.start(['--max-txn-ops=256', '--auto-compaction-retention=1h']);
    expect((await wider.post(path, service('many'))).code).toBe(201);
    await wider.stop();
  });
});
