// The routes to which stalled-clients.ts sends clients that stop reading: the rows of operations.ts
// that have a response to read, and the reads of the past, for which each client has its own data.
import { embeddedStoreOperations, etcdOperations, kubernetesOperations } from './operations.ts';
import { large } from './set-up.ts';

const http = ['HTTP/1.1', 'HTTP/2'];
const etcd = ['gRPC', 'gateway, HTTP/1.1', 'gateway, HTTP/2'];
const admin = { authorization: 'Bearer admin' };
const protobuf = { accept: 'application/vnd.kubernetes.protobuf' };
const prefix = '/registry/configmaps/large/';
const largeRange = { key: btoa(prefix), range_end: btoa('/registry/configmaps/large0') };

const readsResponse = ({ over, request, block, waitsIn, backend = 'flooding' }) => {
  const { isPartial, rpc } = typeof request === 'function' ? request(0) : request;
  const isLarge = rpc === undefined || over.includes('gRPC, socket unread');
  return isLarge && !isPartial && !block && !waitsIn && backend === 'flooding';
};

const operations = { ...kubernetesOperations, ...embeddedStoreOperations, ...etcdOperations };

/** `pathAt` gets another old revision for each client. Every large object has changed since. */
const past = (pathAt, headers = {}, more = {}) => ({
  over: http,
  request: (index, { oldRevisions }) => ({ path: pathAt(oldRevisions[index % 20]), headers }),
  ...more,
});
const pastWatch = (pathAt, headers = {}, over = [...http, 'WebSocket']) =>
  past(pathAt, headers, { over, endedBy: 'client' });
const exact = (revision) => `${large}?resourceVersionMatch=Exact&resourceVersion=${revision}`;
const resumed = (revision) => `${large}?watch=1&resourceVersion=${revision}`;
const continueToken = (rv) =>
  Buffer.from(JSON.stringify({ v: 'meta.k8s.io/v1', rv, start: 'c0\0' })).toString('base64url');
const inConsole = (path) => ({ over: ['console'], request: { path } });

export const stalledRoutes = {
  ...Object.fromEntries(Object.entries(operations).filter(([, row]) => readsResponse(row))),

  'exact list': past(exact),
  'exact list as protobuf': past(exact, protobuf),
  'exact list as YAML': past(exact, { accept: 'application/yaml' }),
  'compressed exact list': past(exact, { 'accept-encoding': 'gzip' }),
  'page without a snapshot': past((at) => `${large}?limit=500&continue=${continueToken(at)}`),
  'resumed watch': pastWatch(resumed),
  'resumed watch as protobuf': pastWatch(resumed, protobuf, http),
  // A server keeps only a few historical views.
  'historical list': past((at) => `/at/${at - (at % 10)}${large}`, admin),
  'historical get': past((at) => `/at/${at - (at % 10)}${large}/c70`, admin),
  'historical watch': pastWatch((at) => `/at/${at - (at % 10)}${large}?watch=1`, admin),
  'get as protobuf': { over: http, request: { path: `${large}/c0`, headers: protobuf } },
  'OpenAPI v2': { over: http, request: { path: '/openapi/v2' } },
  'list of objects that are then replaced': {
    over: http,
    request: { path: large },
    replacesObjects: true,
  },
  'Watch from an old revision': {
    over: etcd,
    request: (index, { oldRevisions }) => ({
      rpc: 'etcdserverpb.Watch/Watch',
      message: {
        create_request: { ...largeRange, start_revision: oldRevisions[index % 20], prev_kv: true },
      },
    }),
    endedBy: 'client',
  },
  'Range of one large value': {
    over: etcd,
    request: { rpc: 'etcdserverpb.KV/Range', message: { key: btoa(`${prefix}c0`) } },
  },

  'script of the console': inConsole('/page.js'),
  'keys in the console': inConsole('/keys'),
  'key in the console': inConsole(`/key?key=${prefix}c0`),
  'table in the console': inConsole(`/table?folder=${prefix}`),
  'trace of the console': inConsole('/trace?seconds=300'),
  'events of the console': { ...inConsole('/events'), endedBy: 'client' },
};
