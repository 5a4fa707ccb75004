// A client that does not read its responses may lose its connection but must not affect others.
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect, type TLSSocket } from 'node:tls';
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { configmap, configmaps, TestServer } from '../../support/running-server.js';

let server: TestServer;
let folder: string;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'frontdesk-tokens-'));
  const tokens = join(folder, 'tokens.csv');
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
  for (let i = 0; i < 16; i++) await server.post(configmaps, configmap(`big-${i}`, { big }));
});
afterAll(async () => {
  await server.stop();
  await rm(folder, { recursive: true });
});

const isWatched = async (): Promise<boolean> =>
  /^apiserver_longrunning_requests.*"configmaps".* 1$/m.test((await server.ask('/metrics')).text);

const headers = { Authorization: 'Bearer secret' };

/** Sends a request and stops reading after the first bytes of the response. */
async function askAndStop(path: string): Promise<TLSSocket> {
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
  const silent = await Promise.all([askAndStop(configmaps), askAndStop(configmaps)]);
  const ask = async (): Promise<number> =>
    (await server.ask('/version', { headers, asAdmin: false })).code;
  expect(await ask()).toBe(429);
  while ((await ask()) === 429) await server.ask('/healthz');
  expect(await ask()).toBe(200);
  for (const socket of silent) socket.destroy();
});

it('a timed-out watch ends even if the client does not read', async () => {
  const socket = await askAndStop(`${configmaps}?watch=1&timeoutSeconds=1`);
  expect(await isWatched()).toBe(true);
  while (await isWatched()) await server.ask('/healthz');
  socket.destroy();
});

it('a watch is terminated when its client stops reading', async () => {
  const socket = await askAndStop(`${configmaps}?watch=1`);
  expect(await isWatched()).toBe(true);
  while (await isWatched()) await server.ask('/healthz');
  socket.destroy();
});
