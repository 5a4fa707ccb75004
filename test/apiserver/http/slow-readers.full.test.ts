// A client that does not read its responses may lose its connection but must not affect others.
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect, type TLSSocket } from 'node:tls';
import { configMap } from '../../support/objects/objects.ts';
import { configmaps, TestServer } from '../../support/servers/running-server.ts';

let server: TestServer;
let dir: string;

beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'frontdesk-tokens-'));
  const tokens = join(dir, 'tokens.csv');
  await writeFile(tokens, 'secret,anna,7\n');
  server = await TestServer.start([
    '--request-timeout=2s',
    '--max-requests-inflight=2',
    '--enable-priority-and-fairness=false',
    `--token-auth-file=${tokens}`,
    '--authorization-mode=AlwaysAllow',
  ]);
  // In total, these exceed the socket buffers.
  const big = 'x'.repeat(1_000_000);
  for (let i = 0; i < 16; i++) await server.post(configmaps, configMap(`big-${i}`, { big }));
});
afterAll(async () => {
  await server.stop();
  await rm(dir, { recursive: true });
});

const isWatched = async (): Promise<boolean> =>
  /^apiserver_longrunning_requests.*"configmaps".* 1$/m.test(
    (await server.request('/metrics')).text,
  );

const headers = { Authorization: 'Bearer secret' };

/** Sends a request and stops reading after the first bytes of the response. */
async function requestWithoutReading(path: string): Promise<TLSSocket> {
  const socket = connect({ port: server.port, host: '127.0.0.1', rejectUnauthorized: false });
  socket.on('error', () => undefined);
  await once(socket, 'secureConnect');
  socket.write(
    `GET ${path} HTTP/1.1\r\nHost: a\r\nAuthorization: ${headers.Authorization}\r\n\r\n`,
  );
  await once(socket, 'readable');
  return socket;
}

it('a client that does not read holds its in-flight slot only until the request timeout', async () => {
  const stalled = await Promise.all([
    requestWithoutReading(configmaps),
    requestWithoutReading(configmaps),
  ]);
  const versionStatus = async (): Promise<number> =>
    (await server.request('/version', { headers, asAdmin: false })).code;
  expect(await versionStatus()).toBe(429);
  while ((await versionStatus()) === 429) await server.request('/healthz');
  expect(await versionStatus()).toBe(200);
  for (const socket of stalled) socket.destroy();
});

it('a timed-out watch ends even if the client does not read', async () => {
  const socket = await requestWithoutReading(`${configmaps}?watch=1&timeoutSeconds=1`);
  expect(await isWatched()).toBe(true);
  while (await isWatched()) await server.request('/healthz');
  socket.destroy();
});

it('a watch is terminated when its client stops reading', async () => {
  const socket = await requestWithoutReading(`${configmaps}?watch=1`);
  expect(await isWatched()).toBe(true);
  while (await isWatched()) await server.request('/healthz');
  socket.destroy();
});
