import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { connect as connectHttp2 } from 'node:http2';
import { request } from 'node:https';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { configMap } from '../../support/objects/objects.ts';
import { configmaps, TestServer } from '../../support/servers/running-server.ts';

// Tests requests for a custom resource whose CRD is deleted while the body is being uploaded.
describe('a CRD that is deleted during an upload', () => {
  const crdsPath = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
  const desks = '/apis/example.com/v1/namespaces/default/desks';

  const crd = {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'desks.example.com' },
    spec: {
      group: 'example.com',
      names: { plural: 'desks', singular: 'desk', kind: 'Desk', listKind: 'DeskList' },
      scope: 'Namespaced',
      versions: [
        {
          name: 'v1',
          served: true,
          storage: true,
          schema: {
            openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
          },
        },
      ],
    },
  };

  let server: TestServer;

  beforeAll(async () => {
    server = await TestServer.start();
  });
  afterAll(() => server.stop());

  it.each([
    ['POST', desks, 'application/json'],
    ['PUT', `${desks}/a`, 'application/json'],
    ['PATCH', `${desks}/a`, 'application/merge-patch+json'],
    ['PATCH', `${desks}/a?fieldManager=me`, 'application/apply-patch+yaml'],
    ['DELETE', `${desks}/a`, 'application/json'],
  ])(
    '%s %s (%s) returns 404 if the CRD is deleted before the body arrives',
    async (method, path, type) => {
      await server.post(crdsPath, crd);
      while ((await server.request(desks)).code !== 200);
      await server.post(desks, {
        apiVersion: 'example.com/v1',
        kind: 'Desk',
        metadata: { name: 'a' },
      });
      const body = JSON.stringify({
        apiVersion: 'example.com/v1',
        kind: 'Desk',
        metadata: { name: method === 'POST' ? 'b' : 'a' },
      });
      const headers = { 'Content-Type': type, 'Content-Length': String(body.length) };
      const sent = request(server.options(path, { method, headers }));
      sent.write(body.slice(0, 10));
      await server.request(`${crdsPath}/desks.example.com`, { method: 'DELETE' });
      while ((await server.request(desks)).code !== 404);
      sent.end(body.slice(10));
      const [response] = (await once(sent, 'response')) as [IncomingMessage];
      const text = Buffer.concat(await response.toArray()).toString();
      expect(text).toContain('the server could not find the requested resource');
      expect(response.statusCode).toBe(404);
    },
  );
});

// A request whose body is not needed gets its response at once and holds no in-flight slot, even if
// the upload never finishes.
describe('a slow upload', () => {
  it('rejects an unauthorized write without waiting for its body', async () => {
    const server = await TestServer.start();
    const responses = Array.from({ length: 20 }, async () => {
      const socket = connect({ port: server.port, host: '127.0.0.1', rejectUnauthorized: false });
      await once(socket, 'secureConnect');
      socket.write(`POST ${configmaps} HTTP/1.1\r\nHost: a\r\nContent-Length: 100000\r\n\r\n{`);
      const [response] = (await once(socket, 'data')) as [Buffer];
      return { socket, line: response.toString().split('\r\n', 1)[0] };
    });
    const rejected = await Promise.all(responses);
    expect(new Set(rejected.map(({ line }) => line))).toEqual(new Set(['HTTP/1.1 403 Forbidden']));
    const inFlight = /^apiserver_current_inflight_requests\{request_kind="mutating"\} 0$/m;
    while (!inFlight.test((await server.request('/metrics')).text))
      await server.request('/healthz');
    for (const { socket } of rejected) socket.destroy();
    await server.stop();
  });

  it('does not buffer the body of a Pod attach request, which no limit would cover', async () => {
    const server = await TestServer.start();
    const headers = { 'Content-Length': '100000' };
    const path = '/api/v1/namespaces/default/pods/a/attach';
    const sent = request(server.options(path, { method: 'POST', headers }));
    sent.write('{');
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    expect(response.statusCode).toBe(404);
    response.resume();
    sent.on('error', () => undefined).destroy();
    await server.stop();
  });
});

// Idle clients that hold many APF seats lose them to waiting requests after one second.
describe('stalled clients', () => {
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
    for (let count = 0; count < 110; count++) await server.post(configmaps, configMap(`a${count}`));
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
    // Each short request takes one seat, so these are more than the server has.
    for (let count = 0; count < 240; count++) {
      const headers = { ':method': 'POST', ':path': reviews, authorization: 'Bearer a' };
      const stream = session.request({ ...headers, 'content-type': 'application/json' });
      stream.on('error', () => undefined).end('{"spec":{"nonResourceAttributes":{}}}');
    }
    await expectOthersServed();
    session.destroy();
  });
});
