// Tests watches over WebSocket, which the fabric8 Java client uses.
import { once } from 'node:events';
import { Agent, request, type RequestOptions } from 'node:https';
import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { connect } from 'node:tls';
import { WebSocket } from 'ws';
import type { Cluster } from '../../../../cluster/index.ts';
import { credentialsOf, start } from '../../../support/servers/cluster-in-process.ts';
import { configMap, pod } from '../../../support/objects/objects.ts';

const watchPath = '/api/v1/namespaces/default/configmaps?watch=true&fieldSelector=metadata.name=a';
const upgrade = {
  Connection: 'Upgrade',
  Upgrade: 'websocket',
  'Sec-WebSocket-Version': '13',
  'Sec-WebSocket-Key': 'dGhlIHNhbXBsZSBub25jZQ==',
};

function sendRequest(
  cluster: Cluster,
  path: string,
  { body, ...options }: RequestOptions & { readonly body?: string } = {},
) {
  const { url, kubeconfig } = cluster;
  const sent = request(`${url}${path}`, {
    rejectUnauthorized: false,
    agent: false,
    headers: upgrade,
    ...credentialsOf(kubeconfig),
    ...options,
  });
  sent.end(body);
  return sent;
}

/** Reads the next text frame and returns its payload. */
async function messageOf(socket: Duplex): Promise<string> {
  const [head] = (await once(socket, 'data')) as [Buffer]; // Safe because no encoding is set.
  expect(head.readUInt8(0)).toBe(0x81);
  return head.subarray(head.readUInt8(1) === 126 ? 4 : 2).toString();
}

const masked = (opcode: number, text: string): Uint8Array =>
  Buffer.from([0x80 | opcode, 0x80 | text.length, 0, 0, 0, 0, ...Buffer.from(text)]);

it('sends each event as one message', async () => {
  const cluster = await start();
  const [response, socket] = (await once(sendRequest(cluster, watchPath), 'upgrade')) as [
    IncomingMessage,
    Duplex,
  ]; // Safe because the upgrade event has these arguments.
  // The example of RFC 6455 §1.3.
  expect(response.headers['sec-websocket-accept']).toBe('s3pPLMBiTxaQ9kYGzzhZRbK+xOo=');
  for (const size of [0, 1_000]) {
    const event = messageOf(socket);
    const object = { ...configMap('a'), data: { text: 'x'.repeat(size) } };
    await (size === 0 ? cluster.client().create(object) : cluster.client().patch(object, object));
    const { type, object: seen } = JSON.parse(await event) as {
      type: string;
      object: typeof object;
    }; // Safe because the message is a watch event.
    expect([type, seen.data.text.length]).toEqual([size === 0 ? 'ADDED' : 'MODIFIED', size]);
  }

  socket.write(masked(1, 'discarded'));
  socket.write(masked(9, 'there?'));
  const [pong] = (await once(socket, 'data')) as [Buffer]; // Safe because no encoding is set.
  expect(pong.toString('latin1')).toBe('\x8a\x06there?');

  socket.write(Buffer.of(0x88, 0x82, 0, 0, 0, 0, 0x03, 0xe8));
  const [closeFrame] = (await once(socket, 'data')) as [Buffer]; // Safe because no encoding is set.
  expect(closeFrame).toEqual(Buffer.of(0x88, 2, 0x03, 0xe8));
  await once(socket, 'end');
});

interface Frame {
  /** The first byte of the frame: FIN bit and opcode. */
  readonly first: number;
  readonly payload: Buffer;
}

/** Reads all frames of the first message. */
async function framesOf(socket: Duplex): Promise<readonly Frame[]> {
  const frames: Frame[] = [];
  let held = Buffer.alloc(0);
  for await (const bytes of socket as AsyncIterable<Buffer>) {
    held = Buffer.concat([held, bytes]);
    for (let size = sizesOf(held); size !== undefined; size = sizesOf(held)) {
      const [start, end] = size;
      const first = held.readUInt8(0);
      frames.push({ first, payload: held.subarray(start, end) });
      held = held.subarray(end);
      if (first >= 0x80) return frames;
    }
  }
  throw new Error('the message has no end');
}

/** Returns the start and end offsets of the payload, or undefined if the frame is incomplete. */
function sizesOf(held: Buffer): readonly [number, number] | undefined {
  if (held.length < 10) return undefined;
  const short = held.readUInt8(1);
  const start = short === 127 ? 10 : short === 126 ? 4 : 2;
  const size = short === 127 ? held.readUInt32BE(6) : short === 126 ? held.readUInt16BE(2) : short;
  return held.length < start + size ? undefined : [start, start + size];
}

it('sends a long event as one fragmented message', async () => {
  const cluster = await start();
  const object = { ...configMap('a'), data: { text: 'x'.repeat(300_000) } };
  await cluster.client().create(object);
  // Safe because the upgrade event has these arguments.
  const [, socket] = (await once(sendRequest(cluster, watchPath), 'upgrade')) as [unknown, Duplex];
  const frames = await framesOf(socket);
  expect(frames.map(({ first }) => first)).toEqual([0x01, ...frames.slice(2).map(() => 0), 0x80]);
  const event = Buffer.concat(frames.map(({ payload }) => payload)).toString();
  expect(JSON.parse(event)).toMatchObject({ type: 'ADDED', object: { data: object.data } });
});

it.each([
  ['an unmasked frame', Buffer.of(0x81, 1, 0x61), 1002],
  ['a message over 4 KiB', Buffer.of(0x81, 0xfe, 0x10, 0x01, 0, 0, 0, 0), 1009],
])('closes the connection after %s', async (_, frame, code) => {
  const [, socket] = await once(sendRequest(await start(), watchPath), 'upgrade');
  socket.write(frame);
  expect(Buffer.concat(await socket.toArray())).toEqual(Buffer.of(0x88, 2, code >> 8, code & 0xff));
});

it('sends a normal close frame when the watch times out', async () => {
  const path = `${watchPath}&timeoutSeconds=1`;
  const [, socket] = await once(sendRequest(await start(), path), 'upgrade');
  expect(Buffer.concat(await socket.toArray())).toEqual(Buffer.of(0x88, 2, 0x03, 0xe8));
});

it('responds with 400 to an unsupported WebSocket version', async () => {
  const headers = { ...upgrade, 'Sec-WebSocket-Version': '99' };
  const [response] = await once(sendRequest(await start(), watchPath, { headers }), 'response');
  response.destroy();
  expect(response.statusCode).toBe(400);
});

it('accepts a bearer token in Sec-WebSocket-Protocol', async () => {
  const cluster = await start();
  const admin = cluster.client();
  const robot = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'robot' } };
  await admin.create(robot);
  const rbac = 'rbac.authorization.k8s.io';
  await admin.create({
    apiVersion: `${rbac}/v1`,
    kind: 'RoleBinding',
    metadata: { name: 'robot' },
    roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: 'view' },
    subjects: [{ kind: 'ServiceAccount', name: 'robot', namespace: 'default' }],
  });
  const { status } = await admin
    .subresource(robot, 'token')
    .create<{ status: { token: string } }>({ kind: 'TokenRequest' });
  const named = (token: string): string =>
    `base64url.bearer.authorization.k8s.io.${Buffer.from(token).toString('base64url')}`;
  const offering = (protocols: string) => {
    const headers = { ...upgrade, 'Sec-WebSocket-Protocol': protocols };
    return sendRequest(cluster, watchPath, { cert: undefined, key: undefined, headers });
  };
  const [response, socket] = (await once(
    offering(`${named(status.token)}, k8s.io`),
    'upgrade',
  )) as [IncomingMessage, Duplex]; // Safe because the upgrade event has these arguments.
  expect(response.headers['sec-websocket-protocol']).toBe('k8s.io');
  socket.destroy();
  for (const protocols of [named(status.token), `${named('guessed')}, k8s.io`]) {
    // Safe because the response event emits an IncomingMessage.
    const [rejected] = (await once(offering(protocols), 'response')) as [IncomingMessage];
    rejected.destroy();
    expect(rejected.statusCode).toBe(401);
  }
});

it('sends the 101 response before replying to early frames', async () => {
  const { url, kubeconfig } = await start();
  const { hostname: host, port } = new URL(url);
  const credentials = credentialsOf(kubeconfig);
  const socket = connect({ host, port: Number(port), rejectUnauthorized: false, ...credentials });
  const head = Object.entries({ Host: host, ...upgrade }).map(
    ([name, value]) => `${name}: ${value}`,
  );
  const request = [`GET ${watchPath} HTTP/1.1`, ...head, '', ''].join('\r\n');
  socket.write(Buffer.concat([Buffer.from(request), masked(9, 'there?')]));
  const [firstChunk] = (await once(socket, 'data')) as [Buffer]; // Safe because no encoding is set.
  expect(firstChunk.toString('latin1')).toMatch(/^HTTP\/1\.1 101 /);
  socket.destroy();
});

it('responds in plain HTTP to forbidden, cross-origin and non-WebSocket upgrade requests', async () => {
  const cluster = await start();
  const codeOf = async (path: string, options: RequestOptions): Promise<number | undefined> => {
    // Safe because the response event emits an IncomingMessage.
    const [response] = (await once(sendRequest(cluster, path, options), 'response')) as [
      IncomingMessage,
    ];
    response.destroy();
    return response.statusCode;
  };
  const unprivileged = credentialsOf(await cluster.addUser({ name: 'bob' }));
  expect(await codeOf(watchPath, unprivileged)).toBe(403);
  // A browser would present the certificate for any page.
  for (const Origin of ['https://evil.example', cluster.url.replace('https:', 'http:')])
    expect(await codeOf(watchPath, { headers: { ...upgrade, Origin } })).toBe(403);
  expect(await codeOf('/api/v1/pods', {})).toBe(200);
  const headers = { Connection: 'Upgrade', Upgrade: 'SPDY/3.1' };
  const exec = '/api/v1/namespaces/default/pods/none/exec?command=ls';
  expect(await codeOf(exec, { method: 'POST', headers })).toBe(404);
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  for (const name of ['a', 'b']) {
    const sent = sendRequest(cluster, '/api/v1/namespaces/default/configmaps', {
      method: 'POST',
      agent,
      headers: { ...headers, 'Content-Type': 'application/json' },
      body: JSON.stringify(configMap(name)),
    });
    // Safe because the response event emits an IncomingMessage.
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    response.resume();
    expect(response.statusCode).toBe(201);
  }
  agent.destroy();
});

it('survives unauthenticated clients that disconnect before the response', async () => {
  const cluster = await start();
  const { port } = new URL(cluster.url);
  const lines = Object.entries(upgrade).map(([name, value]) => `${name}: ${value}\r\n`);
  const leave = async (): Promise<void> => {
    const socket = connect({ port: Number(port), rejectUnauthorized: false });
    await once(socket, 'secureConnect');
    socket.write(`GET ${watchPath} HTTP/1.1\r\nHost: a\r\n${lines.join('')}\r\n`, () =>
      setImmediate(() => socket.destroy()),
    );
    await once(socket, 'close');
  };
  for (let round = 0; round < 10; round++) await Promise.all(Array.from({ length: 10 }, leave));
  expect(await cluster.client().list({ apiVersion: 'v1', kind: 'ConfigMap' })).toBeDefined();
});

function openSocket(cluster, path, protocols, options) {
  const url = cluster.url.replace('https:', 'wss:') + path;
  return new WebSocket(url, protocols, { rejectUnauthorized: false, ...options });
}

it('a request from another origin has the identity of its token, never of its certificate', async () => {
  const cluster = await start();
  const client = cluster.client();
  const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'page' } };
  await client.create(account);
  const { status } = await client
    .subresource(account, 'token')
    .create({ apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec: {} });
  const origin = 'http://localhost:8001';
  const certificate = { origin, ...credentialsOf(cluster.kubeconfig) };
  const token = { headers: { Authorization: `Bearer ${status.token}` } };
  const refusal = async (options) => {
    const [, response] = await once(
      openSocket(cluster, watchPath, [], options),
      'unexpected-response',
    );
    return JSON.parse((await response.toArray()).join('')).message;
  };
  expect(await refusal(certificate)).toContain(`Origin "${origin}" needs a bearer token`);
  const browser = { 'User-Agent': 'Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Firefox/140.0' };
  expect(await refusal({ ...certificate, headers: browser })).toContain('needs a bearer token');
  expect(await refusal({ ...certificate, ...token })).toContain('serviceaccount:default:page');
  await client.create({
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'RoleBinding',
    metadata: { name: 'page' },
    roleRef: { kind: 'ClusterRole', name: 'cluster-admin' },
    subjects: [{ kind: 'ServiceAccount', name: 'page' }],
  });
  await client.create(configMap('a'));
  const socket = openSocket(cluster, watchPath, [], { origin, ...token });
  expect(JSON.parse(String((await once(socket, 'message'))[0])).type).toBe('ADDED');
  socket.terminate();
});

it('a request of client-go has the identity of its certificate, whatever its Origin', async () => {
  const cluster = await start({ objects: [configMap('a')] });
  const socket = openSocket(cluster, watchPath, [], {
    origin: 'http://localhost',
    headers: { 'User-Agent': 'tool/v1.36.4 (linux/amd64) kubernetes/bb826b1' },
    ...credentialsOf(cluster.kubeconfig),
  });
  expect(JSON.parse(String((await once(socket, 'message'))[0])).type).toBe('ADDED');
  socket.terminate();
});

it.each([
  [[], 'utf8'],
  [['other', 'binary.k8s.io'], 'utf8'],
  [['base64.binary.k8s.io'], 'base64'],
])('sends a log with the subprotocols %j', async (protocols, encoding) => {
  const cluster = await start({ simulatedNodes: 1, objects: [pod('web')] });
  await cluster.advanceTime(0);
  const path = '/api/v1/namespaces/default/pods/web/log';
  const [plain] = await once(sendRequest(cluster, path, { headers: {} }), 'response');
  const expected = (await plain.toArray()).join('');
  const socket = openSocket(cluster, path, protocols, credentialsOf(cluster.kubeconfig));
  let log = '';
  socket.on('message', (data, isBinary) => {
    expect(isBinary).toBe(encoding === 'utf8');
    log += Buffer.from(String(data), encoding).toString();
  });
  const [code] = await once(socket, 'close');
  expect(expected).not.toBe('');
  expect([code, socket.protocol, log]).toEqual([1000, protocols.at(-1) ?? '', expected]);
});
