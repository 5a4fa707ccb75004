import { once } from 'node:events';
import { connect } from 'node:http2';
import { WebSocket } from 'ws';
import type { FaultAction } from '../../../cluster/index.ts';
import { decodeProtobuf } from '../../../apiserver/schema/protobuf/decode.ts';
import { bodyOf, encodeObject } from '../../../apiserver/schema/protobuf/encode.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { credentialsOf } from '../../support/servers/cluster-in-process.ts';
import { configMaps, controlledCluster } from '../../support/servers/controlled-cluster.ts';
import { configMap } from '../../support/objects/objects.ts';
import { until } from '../../support/until.ts';

const t = controlledCluster();
const protobuf = 'application/vnd.kubernetes.protobuf';
const match = { resource: 'configmaps' };
const inject = (action: FaultAction, more = {}) => t.cluster.inject({ match, action, ...more });
const create = (name: string) => t.cluster.client().create(configMap(name));
const exists = (name: string) =>
  t.cluster
    .client()
    .get(configMap(name))
    .then(
      () => true,
      () => false,
    );
const revision = async () => (await t.api.get(configMaps)).json['metadata'].resourceVersion;
const nameOf = ({ object }) => object.metadata.name;

async function watchFrom(from?: string) {
  const watch = await t.api.watch(
    `${configMaps}?watch=1&resourceVersion=${from ?? (await revision())}`,
  );
  onTestFinished(() => watch.close());
  return watch;
}

function tlsOptions() {
  const ca = /certificate-authority-data: (\S+)/.exec(t.cluster.kubeconfig)![1]!;
  return { ...credentialsOf(t.cluster.kubeconfig), ca: Buffer.from(ca, 'base64') };
}

function http2() {
  const session = connect(t.cluster.url, tlsOptions());
  onTestFinished(() => session.destroy());
  return session;
}

describe('an error rule', () => {
  it.each([
    [409, 'Conflict', undefined],
    [429, 'TooManyRequests', '1'],
    [500, 'InternalError', undefined],
    [503, 'ServiceUnavailable', undefined],
    [504, 'Timeout', undefined],
  ] as const)('sends %i %s and writes nothing', async (code, reason, retryAfter) => {
    const fault = inject({ type: 'error', code });
    const { json, headers } = await t.api.post(configMaps, configMap('a'));
    expect([json['code'], json['reason'], headers['retry-after']]).toEqual([
      code,
      reason,
      retryAfter,
    ]);
    expect(await exists('a')).toBe(false);
    expect(t.cluster.requests()).toMatchObject([{ name: 'a', fault: { id: fault.id } }]);
  });

  it('sends AlreadyExists to a create, and to no other request', async () => {
    await t.api.post(configMaps, configMap('a'));
    const action = { type: 'error', code: 409, reason: 'AlreadyExists' } as const;
    inject(action);
    expect((await t.api.post(configMaps, configMap('b'))).json).toMatchObject({
      code: 409,
      reason: 'AlreadyExists',
      message: 'configmaps "b" already exists',
    });
    expect((await t.api.patch(`${configMaps}/a`, 'merge', {})).code).toBe(200);
    expect(() => inject({ ...action, code: 500 })).toThrow('applies only to the code 409');
    expect(() => inject(action, { match: { verb: 'update' } })).toThrow('applies to create');
  });

  it('names the requests that fail only one of its conditions, if it never matches', async () => {
    inject({ type: 'error', code: 409 }, { match: { verb: 'update', resource: 'configmaps' } });
    await t.api.patch(`${configMaps}/a`, 'merge', {});
    await t.api.get('/api/v1/pods');
    const line = expect.stringMatching(/1 x patch ConfigMap by \S+, whose verb is "patch"$/);
    expect(t.cluster.unmatchedRules()).toMatchObject([{ nearMatches: [line] }]);
    expect(await t.cluster.diagnose()).toContainEqual(line);
  });

  it('honors skip and times', async () => {
    const fault = inject({ type: 'error', code: 500 }, { skip: 1, times: 2 });
    const codes = [];
    for (let i = 0; i < 4; i++) codes.push((await t.api.get(configMaps)).code);
    expect([codes, fault.count]).toEqual([[200, 500, 500, 200], 2]);
  });

  it('matches the name in a protobuf body and answers in protobuf over HTTP/2', async () => {
    inject({ type: 'error', code: 503 }, { match: { name: 'b*' } });
    const session = http2();
    const post = async (name: string) => {
      const headers = { 'content-type': protobuf, accept: protobuf };
      const stream = session.request({ ':method': 'POST', ':path': configMaps, ...headers });
      stream.end(bodyOf(encodeObject(configMap(name) as never)!));
      return decodeProtobuf(Buffer.concat(await stream.toArray()));
    };
    expect(await post('a')).toMatchObject({ kind: 'ConfigMap' });
    expect(await post('b1')).toMatchObject({ kind: 'Status', code: 503 });
  });

  it('never sends Conflict to a read, and can be limited to writes with a precondition', async () => {
    const stored = await create('a');
    inject({ type: 'error', code: 409 }, { match: { hasPrecondition: true } });
    expect((await t.api.get(`${configMaps}/a`)).code).toBe(200);
    expect((await t.api.put(`${configMaps}/a`, stored)).code).toBe(409);
    expect((await t.api.patch(`${configMaps}/a`, 'merge', { data: { k: 'v' } })).code).toBe(200);
  });

  it('exempts Events and Leases unless it names them', async () => {
    const leases = '/apis/coordination.k8s.io/v1/leases';
    inject({ type: 'error', code: 500 }, { match: { resource: '*' } });
    expect((await t.api.get('/api/v1/events')).code).toBe(200);
    expect((await t.api.get(leases)).code).toBe(200);
    inject({ type: 'error', code: 503 }, { match: { resource: 'leases' } });
    expect((await t.api.get(leases)).code).toBe(503);
  });
});

describe('a hold or a delay', () => {
  it.each([
    ['before-commit', false],
    ['after-commit', true],
  ] as const)('holds a write %s until it is released', async (at, isStored) => {
    const fault = inject({ type: 'hold', at });
    const response = t.api.post(configMaps, configMap('a'));
    await fault.applied();
    expect(await exists('a')).toBe(isStored);
    expect(t.cluster.requests()).toMatchObject([{ open: true }]);
    fault.release();
    expect((await response).code).toBe(201);
  });

  it('drops a held write whose client has disconnected', async () => {
    const fault = inject({ type: 'hold', at: 'before-commit' });
    const client = new AbortController();
    const response = t.api.post(configMaps, configMap('a'), { signal: client.signal });
    await fault.applied();
    client.abort();
    await expect(response).rejects.toThrow('aborted');
    await until(() => t.cluster.requests()[0]?.open === false);
    fault.release();
    expect(t.cluster.requests()[0]).not.toHaveProperty('code');
    expect(await exists('a')).toBe(false);
  });

  it('fails a held write at a reset, so that it cannot reach the next test', async () => {
    const fault = inject({ type: 'hold', at: 'before-commit' });
    const response = t.api.post(configMaps, configMap('a'));
    await fault.applied();
    await t.cluster.reset();
    expect([(await response).code, await exists('a')]).toEqual([504, false]);
  });

  it('serves a delayed request late, and settled() waits for it', async () => {
    const fault = inject({ type: 'delay', ms: 150 });
    const response = t.api.post(configMaps, configMap('a'));
    await fault.applied();
    await t.cluster.settled({ quietMs: 10 });
    expect(await exists('a')).toBe(true);
    await response;
    expect(t.cluster.requests()[0]!.durationMs).toBeGreaterThanOrEqual(140);
  });
});

describe('a lost response', () => {
  it('commits the write and sends 504, but leaves a rejected write alone', async () => {
    await create('a');
    inject({ type: 'lost-response' }, { times: 1 });
    expect((await t.api.post(configMaps, configMap('a'))).code).toBe(409);
    expect((await t.api.post(configMaps, configMap('b'))).code).toBe(504);
    expect(t.cluster.requests({ name: 'b' })).toMatchObject([{ code: 504, changed: true }]);
    expect(await exists('b')).toBe(true);
  });

  it('closes the HTTP/1.1 connection or resets the HTTP/2 stream', async () => {
    inject({ type: 'lost-response', as: 'disconnect' });
    await expect(t.api.post(configMaps, configMap('a'))).rejects.toThrow('socket hang up');
    const stream = http2().request({ ':method': 'POST', ':path': configMaps });
    stream.end(JSON.stringify(configMap('b'))).resume();
    await new Promise((resolve) => stream.on('error', resolve).on('close', resolve));
    expect(stream.rstCode).not.toBe(0);
    expect([await exists('a'), await exists('b')]).toEqual([true, true]);
    await until(() => t.cluster.requests().every(({ open }) => !open));
    expect(t.cluster.requests().map(({ code }) => code)).toEqual([undefined, undefined]);
  });
});

describe('watch faults', () => {
  it('delivers the events of an open watch late and in order, and settled() waits', async () => {
    const watch = await watchFrom();
    expect(inject({ type: 'watch-lag', ms: 200 }).count).toBe(1);
    const startMs = performance.now();
    for (const name of ['a', 'b', 'c']) await create(name);
    await t.cluster.settled({ quietMs: 10 });
    expect(performance.now() - startMs).toBeGreaterThanOrEqual(190);
    expect((await watch.until((event) => nameOf(event) === 'c')).map(nameOf)).toEqual([...'abc']);
  });

  it('stalls a WebSocket watch until the release, without losing events', async () => {
    const fault = inject({ type: 'watch-stall' });
    const url = `${t.cluster.url}${configMaps}?watch=1&resourceVersion=${await revision()}`;
    const socket = new WebSocket(url, tlsOptions());
    onTestFinished(() => socket.terminate());
    const names: string[] = [];
    socket.on('message', (data) => names.push(nameOf(JSON.parse(String(data)))));
    await once(socket, 'open');
    await create('a');
    await t.cluster.settled({ quietMs: 50 });
    expect(names).toEqual([]);
    fault.release();
    await create('b');
    await until(() => names.length === 2);
    expect(names).toEqual(['a', 'b']);
  });

  it('closes an open watch and lets the client resume', async () => {
    const from = await revision();
    const watch = await watchFrom(from);
    inject({ type: 'watch-close' });
    await watch.ended;
    await create('a');
    expect(nameOf(await (await watchFrom(from)).next())).toBe('a');
  });

  it('closes as many new watches as `times` says', async () => {
    const fault = inject({ type: 'watch-close' }, { times: 2 });
    await (
      await watchFrom()
    ).ended;
    await (
      await watchFrom()
    ).ended;
    const third = await watchFrom();
    await create('a');
    expect([nameOf(await third.next()), fault.count]).toEqual(['a', 2]);
  });

  it('expires a watch and its resumption until the client lists again', async () => {
    const from = await revision();
    const watch = await watchFrom(from);
    inject({ type: 'watch-expiry' }, { times: 1 });
    const expired = { type: 'ERROR', object: { code: 410, reason: 'Expired' } };
    expect(await watch.next()).toMatchObject(expired);
    await watch.ended;
    expect(await (await watchFrom(from)).next()).toMatchObject(expired);
    const relisted = await watchFrom(await revision());
    await create('a');
    expect(nameOf(await relisted.next())).toBe('a');
  });

  it('accepts a watch without a resourceVersion in place of the list after an expiry', async () => {
    const expired = await watchFrom();
    inject({ type: 'watch-expiry' });
    await expired.ended;
    const restarted = await watchFrom('');
    await create('a');
    const seen = await restarted.until((event) => nameOf(event) === 'a');
    const resumed = await watchFrom(seen.at(-1)!.object.metadata.resourceVersion);
    await create('b');
    expect(await resumed.next()).toMatchObject({ object: { metadata: { name: 'b' } } });
  });

  it('expires a streaming list only after its initial events', async () => {
    await create('a');
    inject({ type: 'watch-expiry' });
    const query =
      'sendInitialEvents=true&allowWatchBookmarks=true&resourceVersionMatch=NotOlderThan';
    const watch = await t.api.watch(`${configMaps}?watch=1&fieldSelector=metadata.name=a&${query}`);
    await watch.ended;
    expect(watch.events.map(({ type }) => type)).toEqual(['ADDED', 'BOOKMARK', 'ERROR']);
  });

  it('sends the 410 of a protobuf watch over HTTP/2 as a protobuf frame', async () => {
    const path = `${configMaps}?watch=1&resourceVersion=${await revision()}`;
    const stream = http2().request({ ':path': path, accept: protobuf });
    await once(stream, 'response');
    inject({ type: 'watch-expiry' });
    const frame = Buffer.concat(await stream.toArray());
    expect(frame.readUInt32BE()).toBe(frame.length - 4);
    const status = decodeProtobuf(frame.subarray(frame.indexOf('k8s\0')));
    expect(status).toMatchObject({ kind: 'Status', code: 410 });
  });
});

describe('a stale read', () => {
  it('serves only reads with resourceVersion=0 from the revision of the injection', async () => {
    await create('old');
    const before = await revision();
    const fault = inject({ type: 'stale-read' });
    await t.cluster.client().delete(configMap('old'));
    await create('new');
    const { json } = await t.api.get(`${configMaps}?resourceVersion=0&limit=500`);
    expect(json['metadata'].resourceVersion).toBe(before);
    expect(json['items'].map(({ metadata }) => metadata.name)).toContain('old');
    const codeOf = async (path: string) => (await t.api.get(`${configMaps}/${path}`)).code;
    expect(await codeOf('old?resourceVersion=0')).toBe(200);
    expect(await codeOf('new?resourceVersion=0')).toBe(404);
    expect([await codeOf('old'), await codeOf('new'), fault.count]).toEqual([404, 200, 3]);
  });
});

describe('cluster.inject()', () => {
  const action = { type: 'watch-close' };
  it.each([
    [{}, 'action is required'],
    [{ action: { type: 'crash' } }, 'invalid action.type "crash": expected one of error, delay'],
    [{ action: { type: 'error', code: 418 } }, 'invalid action.code 418'],
    [{ action: { type: 'delay' } }, 'action.ms is required'],
    [{ action: { ...action, ms: 5 } }, 'unknown field "action.ms"'],
    [{ action, times: 0 }, 'invalid times 0'],
    [{ action, match: { kind: 'Pod' } }, 'unknown field "match.kind"'],
    [{ action, match: { resource: 'Pod' } }, 'invalid match.resource "Pod"'],
    [{ action, match: { name: [] } }, 'invalid match.name []'],
    [
      { action, match: { verb: 'list' } },
      'invalid match.verb "list": this action applies to watch',
    ],
    [{ action: { type: 'stale-read', revision: 1e9 } }, 'invalid action.revision'],
  ])('rejects %j', (rule, message) => {
    expect(() => t.cluster.inject(rule as never)).toThrow(message);
  });

  it('shows the requests that did arrive when applied() times out', async () => {
    const fault = inject({ type: 'lost-response' });
    await t.api.get('/api/v1/pods');
    await expect(fault.applied({ timeoutMs: 1 })).rejects.toThrow(
      /applied 0 of 1 times[^]*1 x list Pod by kubernetes-admin/,
    );
  });
});
