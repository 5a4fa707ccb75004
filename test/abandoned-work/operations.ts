// The table of long operations. endings.ts runs each row on each of its protocols, with each ending.
import { host } from '../support/mock-servers/converted-hosts.ts';
import { configMap } from '../support/objects/objects.ts';
import { until, untilEqual } from '../support/until.ts';
import { largeBytes, type Backend } from './backend.ts';
import { gatewayPathOf, protocols } from './protocols.ts';
import { aggregated, core, hosts, large, leaseId, writeRevisions } from './set-up.ts';

interface Operation {
  readonly over: readonly (keyof typeof protocols)[];
  /** A function gets the index of the call among the concurrent ones. */
  readonly request: object | ((index: number) => object);
  /** A file for each streaming Reply in the source that this row is the first to test. */
  readonly covers?: readonly string[];
  /** The status of a completed call, if it is not 200 or 101. */
  readonly code?: number;
  readonly backend?: Backend['mode'];
  /** The entry of `usage` that counts these calls while they have no response yet. */
  readonly waitsIn?: string;
  /** How many calls get that far at the same time. */
  readonly maxActive?: number;
  /** Makes the calls wait, and returns a function that lets them continue. */
  readonly block?: (server, count: number) => Promise<() => unknown>;
  /** Gives the open calls more to read than they can buffer. */
  readonly flood?: (server) => Promise<void>;
  /** What ends a stream that has no end of its own. */
  readonly endedBy?: 'clock' | 'client';
  /** The server must not cut this call off, as kube-apiserver and etcd do not. */
  readonly hasNoTimeout?: boolean;
  /** The work may go on until its own timeout after the client has left. */
  readonly outlivesClient?: boolean;
  /** A bounded cache that grows with each run, so that the row's objects cannot be counted. */
  readonly fills?: string;
  /** Evicts what the runs have left in a bounded cache, so that the row's objects can be counted. */
  readonly evict?: (server) => Promise<void>;
}

type Table = Record<string, Operation>;

const http = ['HTTP/1.1', 'HTTP/2'];
const httpAndUnread = [...http, 'HTTP/2, socket unread'];
const upgrades = ['WebSocket', 'SPDY'];
const protobuf = { accept: 'application/vnd.kubernetes.protobuf' };
const table = { accept: 'application/json;as=Table;g=meta.k8s.io;v=v1' };
const as = (user) => ({ authorization: `Bearer ${user}` });

const write = (method, path, object, more = {}) => ({
  method,
  // A stored object would change the counts.
  path: `${path}${path.includes('?') ? '&' : '?'}dryRun=All`,
  body: JSON.stringify(object),
  ...more,
});
const create = (more, object = configMap('new')) =>
  write('POST', `${core}/configmaps`, object, more);
const upload = (request, code?) => ({
  over: http,
  request: { ...request, isPartial: true },
  waitsIn: 'requests',
  code,
});
const download = (path, headers = {}, covers = []) => ({
  over: httpAndUnread,
  request: { path, headers },
  covers,
});
const watch = (path, headers = {}, over = [...httpAndUnread, 'WebSocket']) => ({
  over,
  request: { path: `${path}${path.includes('?') ? '&' : '?'}watch=1&timeoutSeconds=20`, headers },
  endedBy: 'clock',
});
const inWebhook = (request, more = {}) => ({
  over: http,
  request,
  backend: 'silent',
  waitsIn: 'backendRequests',
  ...more,
});
const idleWatch = (headers?) => watch(`${core}/secrets`, headers, [...http, 'WebSocket']);
const heldObject = (name, hold) => configMap(name, { a: '' }, { labels: { hold } });
const mergePatch = { headers: { 'content-type': 'application/merge-patch+json' } };

/** Returns a row for each thing that the backend of a proxied request can do. */
const proxied = (name, over, path, more = {}, modes = ['silent', 'idle', 'flooding']): Table =>
  Object.fromEntries(
    modes.map((backend, index) => [
      `${name}, with a backend that is ${backend}`,
      {
        over,
        request: { path },
        backend,
        waitsIn: backend === 'silent' ? 'backendRequests' : undefined,
        hasNoTimeout: true,
        ...more,
        covers: index === 0 ? more.covers : [],
      },
    ]),
  );

async function takeAllSeats(server) {
  const { requests } = await server.usage();
  const object = configMap('new', { a: 'x'.repeat(1_000_000) });
  const request = create({ headers: as('queued'), isPartial: true }, object);
  const calls = await Promise.all([1, 2, 3].map(() => protocols['HTTP/2'].open(server, request)));
  await until(async () => {
    const usage = await server.usage();
    return usage.requests + usage.queued === requests + calls.length;
  });
  return () => calls.forEach(({ socket }) => socket.destroy());
}
const queued = { over: http, waitsIn: 'queued', block: takeAllSeats };

/** Conversions are cached, so each run needs a new object. */
async function storeHost(server) {
  await server.api('POST', hosts('v1'), host('v1', 'stored'));
  return () => server.api('DELETE', `${hosts('v1')}/stored`);
}

/** The watch cache keeps the last 100 changes of a kind, and each of them keeps its conversion. */
async function evictHosts(server) {
  for (let changes = 0; changes < 100; changes += 2) {
    const deleteHost = await storeHost(server);
    await deleteHost();
  }
}
const converted = { block: storeHost, evict: evictHosts, maxActive: 1, outlivesClient: true };

export const kubernetesOperations: Table = {
  'upload of a create': upload(create(), 201),
  'chunked upload': upload(create({ isOpenEnded: true }), 201),
  'upload with a timeout': upload(write('PATCH', `${core}/pods/web?timeout=30s`, {}, mergePatch)),
  'upload that is rejected': {
    over: http,
    request: { ...create({ isPartial: true }), path: `${core}/absent` },
    code: 404,
  },

  list: download(large, {}, ['render.ts']),
  'list as protobuf': download(large, protobuf, ['protobuf-list.ts']),
  'list as YAML': download(large, { accept: 'application/yaml' }, ['render.ts']),
  'list as a Table': download(`${large}?includeObject=Object`, table, ['render.ts']),
  'indented list': download(`${large}?pretty=true`),
  'compressed list': download(large, { 'accept-encoding': 'gzip' }),
  'page of a list': download(`${large}?limit=11`),
  'get of a large object': download(`${large}/c0`),
  'get as YAML': download(`${large}/c0`, { accept: 'application/yaml' }, ['render.ts']),
  'indented get': download(`${large}/c0?pretty=true`, {}, ['render.ts']),
  'get that is sent in one write': download(`${core}/configmaps/medium`),
  'revision at a time': download('/inspect/v1/moment'),
  OpenAPI: download('/openapi/v3/api/v1'),
  metrics: download('/metrics', {}, ['endpoint.ts']),
  'list of keys': download('/inspect/v1/keys?prefix=/registry/configmaps/', as('admin'), [
    'inspect.ts',
  ]),

  'idle watch': { ...idleWatch(), covers: ['render.ts'] },
  'watch with initial events': watch(large),
  'watch as protobuf': watch(large, protobuf, httpAndUnread),
  'watch as a Table': watch(`${large}?includeObject=Object`, table),
  'streaming list': watch(
    `${large}?sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true`,
  ),
  'watch that falls behind': {
    ...watch(`${large}?fieldSelector=metadata.name=c1`),
    fills: "the encoded events in the watch cache's history",
    flood: (server) => writeRevisions(server, 'c1'),
  },
  // These two read the revisions that the row above has written.
  'history of a key': download(
    '/inspect/v1/keys?history=/registry/configmaps/large/c1',
    as('admin'),
  ),
  'history of an object': download(`/inspect/v1/changes?of=${large}/c1`, {}, ['object-history.ts']),
  'watch of keys': {
    covers: ['inspect.ts'],
    over: [...http, 'WebSocket'],
    request: { path: '/inspect/v1/keys?prefix=/absent&watch=1', headers: as('admin') },
    endedBy: 'client',
    hasNoTimeout: true,
  },
  trace: {
    covers: ['debug-trace.ts'],
    over: http,
    request: { path: '/debug/trace?seconds=20', headers: as('admin') },
    endedBy: 'clock',
  },

  'create queued in APF': { ...queued, request: create({ headers: as('queued') }), code: 201 },
  'watch queued in APF': { ...queued, ...idleWatch(as('queued')) },

  'create in a mutating webhook': inWebhook(create({}, heldObject('new', 'mutating')), {
    code: 201,
  }),
  'patch in a validating webhook': inWebhook(
    write('PATCH', `${core}/configmaps/validating`, { data: { a: '' } }, mergePatch),
  ),
  'delete of a collection in a webhook': inWebhook(
    write('DELETE', `${core}/configmaps?labelSelector=hold=validating`, { dryRun: ['All'] }),
  ),
  'list in a conversion webhook': inWebhook({ path: hosts('v2') }, converted),
  'watch in a conversion webhook': inWebhook(undefined, { ...watch(hosts('v2')), ...converted }),
  'watch in the token webhook': inWebhook(undefined, {
    ...idleWatch(as('unknown')),
    fills: "the limiter's 10,000 most recent connections",
    maxActive: 1,
    outlivesClient: true,
  }),
  'create in the authorization webhook': inWebhook(create({ headers: as('unbound') }), {
    code: 201,
    maxActive: 1,
    outlivesClient: true,
  }),

  ...proxied('log', [...http, 'WebSocket'], `${core}/pods/web/log?follow=true`, {
    covers: ['subresource-proxy.ts'],
  }),
  ...proxied('exec', upgrades, `${core}/pods/web/exec?command=sh&stdin=1&stdout=1`),
  ...proxied(
    'attach',
    upgrades,
    `${core}/pods/web/attach?stdout=1`,
    { covers: ['reverse-proxy.ts'] },
    ['idle'],
  ),
  ...proxied('portforward', upgrades, `${core}/pods/web/portforward?ports=80`, {}, ['flooding']),
  ...proxied('proxy to a Pod', [...http, 'WebSocket'], `${core}/pods/https:web:/proxy/a`),
  ...proxied(
    'proxy to an HTML page',
    http,
    `${core}/pods/https:web:/proxy/a.html`,
    { covers: ['subresource-proxy.ts'] },
    ['idle', 'flooding'],
  ),
  ...proxied('proxy to a Service', http, `${core}/services/https:web:/proxy/a`, {}, ['idle']),
  ...proxied(
    'proxy to a Node',
    http,
    '/api/v1/nodes/node/proxy/a',
    { covers: ['reverse-proxy.ts'] },
    ['idle'],
  ),
  ...proxied('aggregated list', httpAndUnread, `${aggregated}/things`, { hasNoTimeout: false }),
  ...proxied('aggregated watch', [...http, 'WebSocket'], `${aggregated}/things?watch=1`),
  'upload to an aggregated API': inWebhook(
    write('POST', `${aggregated}/things`, {}, { isPartial: true }),
  ),
};

export const embeddedStoreOperations: Table = {
  'snapshot through the API port': download('/store/v1/snapshot', as('admin'), ['store-routes.ts']),
};

const undecryptable =
  '/registry/secrets/default/unreadable cannot be decrypted. See "An encryption key is lost" in docs/guides/troubleshoot.md';

const readRunningCommand = async (server) => (await server.api('GET', '/store/v1/keys')).running;

/** Starts a `keys` command, which cannot finish while a Secret cannot be decrypted. */
const holdKeysCommand = (command) => async (server) => {
  const key = btoa('/registry/secrets/default/unreadable');
  await server.etcd('/v3/kv/put', { key, value: btoa('k8s:enc:aesgcm:v1:unknown:') });
  const { members } = await server.api('GET', '/store/v1/keys');
  const path = `/store/v1/keys/${command}?member=${members[0].id}`;
  const call = await protocols['HTTP/1.1'].open(server, {
    method: 'POST',
    path,
    headers: as('admin'),
  });
  // `replace` ends the other requests, so a poll can fail.
  const readDetail = () => readRunningCommand(server).then((running) => running?.detail, String);
  await untilEqual(readDetail, undecryptable);
  call.socket.destroy();
  return async () => {
    await server.etcd('/v3/kv/deleterange', { key });
    await untilEqual(() => readRunningCommand(server), null);
  };
};

const followsKeysCommand = (method, name, command) => ({
  over: http,
  request: { method, path: `/store/v1/keys/${name}`, headers: as('admin') },
  block: holdKeysCommand(command),
  endedBy: 'client',
  hasNoTimeout: true,
});

/** These compact the history, so they need a server of their own. */
export const keyOperations: Table = {
  'progress without a keys command': {
    over: http,
    request: { path: '/store/v1/keys/progress', headers: as('admin') },
    covers: ['key-routes.ts'],
  },
  'progress of keys encrypt': followsKeysCommand('GET', 'progress', 'encrypt'),
  'keys encrypt': followsKeysCommand('POST', 'encrypt', 'encrypt'),
  // A second POST would start another replacement. `block` abandons the first.
  'progress of keys replace': {
    ...followsKeysCommand('GET', 'progress', 'replace'),
    fills: 'the index of the store, with a marker for each withdrawn key',
  },
};

async function pauseEtcd({ externalEtcd }) {
  await externalEtcd.pause();
  return () => externalEtcd.resume();
}
const waitsForEtcd = { over: http, block: pauseEtcd, waitsIn: 'requests', outlivesClient: true };

export const externalEtcdOperations: Table = {
  'list that waits for etcd': { ...waitsForEtcd, request: { path: `${core}/configmaps` } },
  'patch that waits for etcd': {
    ...waitsForEtcd,
    request: { method: 'PATCH', path: `${core}/configmaps/medium`, body: '{}', ...mergePatch },
  },
};

/** `isLarge` adds the protocols that differ only if there is much to read. */
function rpc(name, message, { isLarge, isPartial, ...more } = {}) {
  const over = ['gRPC', 'gRPC, with a deadline', ...(isLarge ? ['gRPC, socket unread'] : [])];
  if (gatewayPathOf(name))
    over.push(
      'gateway, HTTP/1.1',
      'gateway, HTTP/2',
      ...(isLarge ? ['gateway, socket unread'] : []),
    );
  const request = (index) => ({
    rpc: name,
    message: typeof message === 'function' ? message(index) : message,
    isPartial,
  });
  return { over, request, ...more };
}

const under = (prefix) => ({ key: btoa(`${prefix}/`), range_end: btoa(`${prefix}0`) });
const largeRange = under('/registry/configmaps/large');
const endless = { endedBy: 'client', hasNoTimeout: true };

/** Gives each call a lock of its own to wait for. */
async function takeLocks(server, count) {
  const holders = Array.from({ length: count }, (_, index) => ({ key: btoa(`lock/${index}/0`) }));
  await server.etcd('/v3/kv/deleterange', under('lock'));
  await server.etcd('/v3/kv/txn', { success: holders.map((key) => ({ request_put: key })) });
  return () =>
    server.etcd('/v3/kv/txn', { success: holders.map((key) => ({ request_delete_range: key })) });
}
const lockName = (index) => ({ name: btoa(`lock/${index}`), lease: leaseId });
const waitsForLock = { block: takeLocks, waitsIn: 'storeWatchers', hasNoTimeout: true };

export const etcdOperations: Table = {
  'upload of a Put': rpc('etcdserverpb.KV/Put', { key: btoa('key') }, { isPartial: true }),
  'upload of a RangeStream': rpc('etcdserverpb.KV/RangeStream', under('absent'), {
    isPartial: true,
  }),
  Range: rpc('etcdserverpb.KV/Range', largeRange, { isLarge: true }),
  RangeStream: rpc('etcdserverpb.KV/RangeStream', largeRange, { isLarge: true }),
  Txn: rpc(
    'etcdserverpb.KV/Txn',
    { success: [{ request_put: { key: btoa('key') } }, { request_range: largeRange }] },
    { isLarge: true },
  ),
  Snapshot: rpc('etcdserverpb.Maintenance/Snapshot', {}, { isLarge: true, maxActive: 4 }),
  HashKV: rpc('etcdserverpb.Maintenance/HashKV', {}, { maxActive: 0 }),
  Hash: rpc('etcdserverpb.Maintenance/Hash', {}, { maxActive: 0 }),
  'idle Watch': rpc('etcdserverpb.Watch/Watch', { create_request: under('absent') }, endless),
  'Watch of the history': rpc(
    'etcdserverpb.Watch/Watch',
    { create_request: { ...largeRange, start_revision: 1 } },
    { isLarge: true, endedBy: 'client' },
  ),
  LeaseKeepAlive: rpc('etcdserverpb.Lease/LeaseKeepAlive', { ID: leaseId }, { hasNoTimeout: true }),
  Lock: rpc('v3lockpb.Lock/Lock', lockName, waitsForLock),
  Campaign: rpc('v3electionpb.Election/Campaign', lockName, waitsForLock),
  Observe: rpc('v3electionpb.Election/Observe', { name: btoa('/registry/namespaces') }, endless),
  'Watch of health': rpc('grpc.health.v1.Health/Watch', {}, endless),
};

const exec = { path: `${core}/pods/web/exec?command=sh&stdin=1&stdout=1` };

export const testClusterOperations: Table = {
  'simulated log': {
    covers: ['render.ts'],
    over: [...http, 'WebSocket'],
    request: { path: `${core}/pods/web/log?follow=true` },
    ...endless,
  },
  'scripted exec': {
    covers: ['exec-reply.ts'],
    over: ['WebSocket'],
    request: exec,
    endedBy: 'client',
  },
  'scripted exec before its streams': { over: ['SPDY'], request: exec, ...endless },
  'events of the console that are not read': {
    over: ['console'],
    request: { path: '/events' },
    flood: (server) => server.run('floodConsole', largeBytes),
    endedBy: 'client',
  },
  'events of the console': { over: ['console'], request: { path: '/events' }, ...endless },
};
