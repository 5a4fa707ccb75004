// Tests that a server says why it cannot connect to an external etcd.
import { once } from 'node:events';
import { readFile, rm } from 'node:fs/promises';
import { createSecureServer } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { startCluster } from '../../../../cluster/index.ts';
import { systemClock, type Clock } from '../../../../runtime/time/clock.ts';
import { makeEtcdTls, type EtcdTlsFixture } from '../../../support/certificates/etcd-tls.ts';

let tls: EtcdTlsFixture;
beforeAll(async () => {
  tls = await makeEtcdTls();
});
afterAll(() => rm(tls.folder, { recursive: true }));

it("reports that etcd's certificate does not name the endpoint", async () => {
  const pair = { cert: await readFile(tls.server.cert), key: await readFile(tls.server.key) };
  const server = createSecureServer(pair).listen(0, 'localhost');
  await once(server, 'listening');
  // Safe because the server listens on a TCP port.
  const url = `https://localhost:${(server.address() as AddressInfo).port}`;
  // Only the time for retries passes faster, so that each handshake can finish.
  const clock: Clock = { ...systemClock, monotonic: () => systemClock.monotonic() * 10_000 };
  try {
    await expect(
      startCluster({ etcdServers: [url], etcdCafile: tls.server.ca, clock }),
    ).rejects.toThrow(/no etcd answers at .*does not match certificate's altnames/);
  } finally {
    server.close();
  }
});

it('names the key file that does not belong to the client certificate', async () => {
  const options = {
    etcdServers: ['https://127.0.0.1:1'],
    etcdCertfile: tls.clientFiles.cert,
    etcdKeyfile: tls.server.key,
  };
  await expect(startCluster(options)).rejects.toMatchObject({
    option: 'etcdKeyfile',
    message: expect.stringContaining('the private key does not match the certificate'),
  });
});
