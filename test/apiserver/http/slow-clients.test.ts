// Idle clients that hold many APF seats lose them to waiting requests after one second.
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { connect as connectHttp2 } from 'node:http2';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { afterEach, beforeEach, expect, it } from '@jest/globals';
import { configmap, configmaps, TestServer } from '../../support/running-server.js';

const reviews = '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews';
let first: TestServer;
let server: TestServer;

beforeEach(async () => {
  first = await TestServer.start();
  const tokens = join(first.folder, 'tokens.csv');
  await writeFile(tokens, 'a,greedy,1\nb,polite,2\n');
  server = await TestServer.start([
    `--token-auth-file=${tokens}`,
    '--authorization-mode=AlwaysAllow',
    '--disable-http2-serving=false',
    '--max-requests-inflight=170',
    '--max-mutating-requests-inflight=10',
  ]);
  // A list of over 100 objects takes two seats. A one-seat request would be dispatched anyway.
  for (let count = 0; count < 110; count++) await server.post(configmaps, configmap(`a${count}`));
});
afterEach(async () => {
  await server.stop();
  await first.stop();
});

async function expectOthersServed(): Promise<void> {
  const isFull = /^apiserver_flowcontrol_current_inqueue_requests\{.*"global-default".*\} [1-9]/m;
  while (!isFull.test((await server.request('/metrics')).text)) await server.request('/healthz');
  const politeOptions = { headers: { Authorization: 'Bearer b' }, asAdmin: false };
  const lists = await Promise.all(
    [1, 2, 3, 4].map(() => server.request(configmaps, politeOptions)),
  );
  expect(lists.map(({ code }) => code)).toEqual([200, 200, 200, 200]);
}

it('a client with many stalled uploads does not block others', async () => {
  const sockets = await Promise.all(
    Array.from({ length: 100 }, async () => {
      const socket = connect({ port: server.port, host: '127.0.0.1', rejectUnauthorized: false });
      socket.on('error', () => undefined);
      await once(socket, 'secureConnect');
      const headers = 'Host: a\r\nAuthorization: Bearer a\r\nContent-Length: 3000000';
      socket.write(`POST ${reviews} HTTP/1.1\r\n${headers}\r\n\r\n{`);
      return socket;
    }),
  );
  await expectOthersServed();
  for (const socket of sockets) socket.destroy();
});

it('a client that reads none of its responses does not block others', async () => {
  const session = connectHttp2(`https://127.0.0.1:${server.port}`, {
    ca: server.authority,
    settings: { initialWindowSize: 0 },
  });
  session.on('error', () => undefined);
  for (let count = 0; count < 100; count++) {
    const headers = { ':method': 'POST', ':path': reviews, authorization: 'Bearer a' };
    const stream = session.request({ ...headers, 'content-type': 'application/json' });
    stream.on('error', () => undefined).end('{"spec":{"nonResourceAttributes":{}}}');
  }
  await expectOthersServed();
  session.destroy();
});
