// Tests KV.RangeStream over gRPC, and its handler with a client that reads on demand.
import { getEventListeners } from 'node:events';
import { Memory } from '../../../../runtime/memory/memory.ts';
import { Replica } from '../../../../store/consensus/replica.ts';
import { StoreError } from '../../../../store/errors.ts';
import { resolveCaller } from '../../../../store/etcd-server/caller-identity.ts';
import { methodType } from '../../../../store/etcd-server/codec.ts';
import { kvService } from '../../../../store/etcd-server/services/kv-service.ts';
import { bytes, put, putOp, text, txnOf } from '../../../contracts/operations.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { until } from '../../../support/until.ts';
import { RawClient } from '../raw-client.ts';
import { runApi } from '../running-api.ts';

const path = 'etcdserverpb.KV/RangeStream';
const method = methodType(path);
const prefix = { key: bytes('k/'), range_end: bytes('k0') };
/** The store reads these keys in three slices. */
const keys = Array.from({ length: 1500 }, (_, index) => `k/${String(index).padStart(4, '0')}`);

let running;
let client;
let store;

beforeEach(async () => {
  running = await runApi({ maxTxnOps: keys.length });
  client = new RawClient(running.url);
  store = running.member.store;
  await store.txn(txnOf(keys.map((key) => putOp(key, 'v'.repeat(200)))));
});

afterEach(async () => {
  client.close();
  await running.close();
});

const keysOf = (responses) => responses.flatMap(({ kvs }) => kvs.map(({ key }) => text(key)));

/** Jest compares strings much faster than bytes. */
const readable = ({ kvs, ...summary }) => ({
  ...summary,
  kvs: kvs.map(({ key, value, ...numbers }) =>
    [text(key), text(value), Object.values(numbers)].join(),
  ),
});

async function collect(request) {
  const { messages, failure } = await client.collect(path, request);
  return { responses: messages.map((message) => message.range_response), failure };
}

/** Calls the handler with a transport that is full after each message. */
function openStream(request, { memory = new Memory(), token } = {}) {
  const handlers = kvService(running.member, memory);
  const hold = memory.responses.open({});
  onTestFinished(() => hold.close());
  const over = new AbortController();
  const call = {
    signal: over.signal,
    hold,
    get isOver() {
      return over.signal.aborted;
    },
    needsLeader: false,
    caller: () => resolveCaller(running.member, token),
  };
  const stream = { responses: [], isEnded: false, error: undefined, signal: over.signal };
  const listener = handlers
    .find((handler) => handler.method.path === method.path)
    .handle(call, {
      send(message) {
        stream.responses.push(method.response.decode(message).range_response);
        return false;
      },
      end(error) {
        Object.assign(stream, { isEnded: true, error });
      },
    });
  listener.message(method.request.decode(method.request.encode(request)));
  return Object.assign(stream, {
    started: () => until(() => stream.responses.length > 0 || stream.isEnded),
    readRest: () =>
      until(() => {
        listener.drained();
        return stream.isEnded;
      }),
    cancel() {
      over.abort();
      hold.close();
      listener.closed();
    },
  });
}

describe('RangeStream', () => {
  it.each([
    ['a prefix', prefix],
    ['all keys', { key: Uint8Array.of(0), range_end: Uint8Array.of(0) }],
    ['one key', { key: bytes('k/0007') }],
    ['a missing key', { key: bytes('none') }],
    ['an inverted range', { key: bytes('k0'), range_end: bytes('k/') }],
    ['a limit', { ...prefix, limit: 700 }],
    ['a limit that equals the count', { ...prefix, limit: 1501 }],
    ['a negative limit and revision', { ...prefix, limit: -1, revision: -1 }],
    ['an earlier revision', { ...prefix, revision: 2 }],
    ['keys only', { ...prefix, keys_only: true, serializable: true }],
    ['a count', { ...prefix, count_only: true, limit: 1 }],
    ['ascending keys', { ...prefix, sort_order: 1 }],
  ])('splits the response of Range for %s, with the summary last', async (_, request) => {
    await store.txn(txnOf([putOp('k/later', 'v'), putOp('k/1400', 'changed')]));
    const { responses, failure } = await collect(request);
    expect(failure).toBeUndefined();
    expect(readable({ ...responses.at(-1), kvs: responses.flatMap(({ kvs }) => kvs) })).toEqual(
      readable(await client.request('etcdserverpb.KV/Range', request)),
    );
    for (const { header, more, count } of responses.slice(0, -1))
      expect([header, more, count]).toEqual([undefined, false, 0]);
  });

  it.each([
    [{ sort_order: 2 }, 3, 'etcdserver: key is not provided'],
    [{ ...prefix, sort_target: 77 }, 3, 'etcdserver: invalid sort option'],
    [{ ...prefix, sort_order: 2 }, 12, 'RangeStream does not support custom sort orders'],
    [{ ...prefix, sort_target: 3 }, 12, 'RangeStream does not support custom sort orders'],
    [{ ...prefix, min_mod_revision: 1 }, 12, 'RangeStream does not support revision filters'],
    [{ ...prefix, revision: 9 }, 11, 'etcdserver: mvcc: required revision is a future revision'],
  ])('rejects a bad request before any message (%#)', async (request, code, details) => {
    expect(await collect(request)).toEqual({ responses: [], failure: { code, details } });
  });

  it('keeps a message within 1 MiB, unless it has a single key', async () => {
    const sizes = [400_000, 400_000, 400_000, 1_200_000, 10];
    for (const [index, size] of sizes.entries()) await put(store, `l/${index}`, 'v'.repeat(size));
    const { responses } = await collect({ key: bytes('l/'), range_end: bytes('l0') });
    expect(responses.map(({ kvs }) => kvs.length)).toEqual([2, 1, 1, 1]);
  });

  it('reads the revision at which it started, while keys change', async () => {
    const stream = openStream(prefix);
    await stream.started();
    await put(store, 'k/later', 'v');
    await store.txn(txnOf([{ type: 'delete', key: bytes('k/1'), end: bytes('k/2') }]));
    await store.compact(2, true);
    expect(stream.responses).toHaveLength(1);
    await stream.readRest();
    expect(keysOf(stream.responses)).toEqual(keys);
    expect(stream.responses.at(-1)).toMatchObject({ header: { revision: 2 }, count: 1500 });
    expect(getEventListeners(stream.signal, 'abort')).toEqual([]);
  });

  it('needs a quorum, unless it is serializable', async () => {
    onTestFinished(() => jest.restoreAllMocks());
    jest.spyOn(Replica.prototype, 'canReadAtOnce', 'get').mockReturnValue(false);
    jest.spyOn(Replica.prototype, 'confirmRead').mockRejectedValue(new StoreError('timeout'));
    expect(await collect(prefix)).toMatchObject({
      responses: [],
      failure: { details: 'etcdserver: request timed out' },
    });
    expect(keysOf((await collect({ ...prefix, serializable: true })).responses)).toEqual(keys);
  });

  it('does not delay a compaction of its revision, and then fails', async () => {
    const stream = openStream(prefix);
    await stream.started();
    await store.compact(await put(store, 'k/later', 'v'), true);
    await stream.readRest();
    expect(stream.error.code).toBe('compacted');
    expect(stream.responses.map(({ header }) => header)).toEqual([undefined]);
  });

  it('holds its message in the response budget until the client cancels', async () => {
    const memory = new Memory();
    memory.responses.setLimit(1);
    const unread = openStream(prefix, { memory });
    await unread.started();
    const waiting = openStream(prefix, { memory });
    await until(() => memory.responses.queuedCount > 0);
    expect(waiting.responses).toEqual([]);
    unread.cancel();
    await waiting.readRest();
    expect(keysOf(waiting.responses)).toEqual(keys);
    expect(unread.responses).toHaveLength(1);
  });
});

describe('RangeStream with authentication', () => {
  const root = { user: 'root', authRevision: 0 };
  let token;

  beforeEach(async () => {
    const { auth } = running.member;
    await auth.addUser('root', 'toor', undefined);
    await auth.grantRole('root', 'root');
    await auth.addUser('alice', 'password', undefined);
    await auth.addRole('reader');
    await auth.grantPermission('reader', { type: 'read', key: prefix.key, end: prefix.range_end });
    await auth.grantRole('alice', 'reader');
    await auth.enable();
    const login = { name: 'alice', password: 'password' };
    ({ token } = await client.request('etcdserverpb.Auth/Authenticate', login));
  });

  it('needs a user who may read the whole range', async () => {
    expect((await collect(prefix)).failure.details).toBe('etcdserver: user name is empty');
    const stream = openStream({ ...prefix, range_end: bytes('l') }, { token });
    await stream.readRest();
    expect([stream.responses, stream.error.code]).toEqual([[], 'permission-denied']);
  });

  it('continues after a change to another role', async () => {
    const stream = openStream(prefix, { token });
    await stream.started();
    await running.member.auth.addRole('other', root);
    await stream.readRest();
    expect([keysOf(stream.responses), stream.error]).toEqual([keys, undefined]);
  });

  it('fails when the user loses the permission', async () => {
    const stream = openStream(prefix, { token });
    await stream.started();
    await running.member.auth.revokeRole('alice', 'reader', root);
    await stream.readRest();
    expect([stream.responses.length, stream.error.code]).toEqual([1, 'permission-denied']);
  });
});
