// Tests unary gRPC calls on raw HTTP/2 streams, which can carry what a gRPC client would not send.
import { once } from 'node:events';
import { connect, constants } from 'node:http2';
import { setImmediate } from 'node:timers/promises';
import { deflateSync, gzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { systemClock } from '../../../runtime/time/clock.ts';
import { methodType } from '../../../store/etcd-server/codec.ts';
import { unary } from '../../../store/etcd-server/handler-types.ts';
import { bytes, text } from '../../contracts/operations.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { runEtcd } from './running-etcd.ts';

const put = methodType('etcdserverpb.KV/Put');
const range = methodType('etcdserverpb.KV/Range');
const lock = methodType('v3lockpb.Lock/Lock');
const maxRequestBytes = 100_000;
const maxMessageBytes = maxRequestBytes + 512 * 1024;

function frame(message, { flag = 0, length = message.length } = {}) {
  const prefix = Buffer.from([flag, 0, 0, 0, 0]);
  prefix.writeUInt32BE(length, 1);
  return Buffer.concat([prefix, message]);
}

const putOf = (key, value = 'v') => put.request.encode({ key: bytes(key), value: bytes(value) });

/** Starts a call. `result` resolves to its status, when the server has sent that. */
function open(session, { path }, headers = {}) {
  const stream = session.request({
    ':method': 'POST',
    ':path': path,
    'content-type': 'application/grpc',
    ...headers,
  });
  const chunks = [];
  stream.on('data', (chunk) => chunks.push(chunk));
  stream.on('error', () => undefined);
  const result = new Promise((resolve) => {
    const onHeaders = (received) => {
      if (received['grpc-status'] === undefined) return;
      const details = decodeURI(received['grpc-message']);
      resolve({ code: Number(received['grpc-status']), details });
    };
    stream.on('response', onHeaders).on('trailers', onHeaders);
  });
  return { stream, result, response: () => Buffer.concat(chunks).subarray(5) };
}

function connectTo(url, options = {}) {
  const session = connect(url, options);
  session.on('error', () => undefined);
  onTestFinished(() => session.destroy());
  return session;
}

describe('the request of a unary call', () => {
  let etcd;
  let session;
  beforeAll(async () => {
    etcd = await runEtcd({ maxRequestBytes });
    session = connect(etcd.url);
  });
  afterAll(async () => {
    session.destroy();
    await etcd.close();
  });

  function send(body, headers = {}) {
    const { stream, result } = open(session, put, headers);
    stream.end(body);
    return result;
  }

  async function valueOf(key) {
    const { stream, response } = open(session, range);
    stream.end(frame(range.request.encode({ key: bytes(key) })));
    await once(stream, 'close');
    const [kv] = range.response.decode(response()).kvs;
    return kv && text(kv.value);
  }

  it('may arrive one byte at a time', async () => {
    const { stream, result } = open(session, put);
    for (const byte of frame(putOf('split', 'in many frames')))
      await new Promise((resolve) => stream.write(Buffer.of(byte), resolve));
    stream.end();
    expect(await result).toEqual({ code: 0, details: 'OK' });
    expect(await valueOf('split')).toBe('in many frames');
  });

  it.each([
    ['gzip', gzipSync],
    ['deflate', deflateSync],
  ])('may be compressed with %s', async (encoding, compress) => {
    const body = frame(compress(putOf(encoding, 'compressed')), { flag: 1 });
    expect((await send(body, { 'grpc-encoding': encoding })).code).toBe(0);
    expect(await valueOf(encoding)).toBe('compressed');
  });

  it('may be uncompressed although the call has an encoding', async () => {
    expect((await send(frame(putOf('plain')), { 'grpc-encoding': 'gzip' })).code).toBe(0);
  });

  const message = putOf('rejected');
  const compressed = (length) => frame(gzipSync(Buffer.alloc(length)), { flag: 1 });
  const gzip = { 'grpc-encoding': 'gzip' };
  it.each([
    ['is empty', Buffer.alloc(0), {}, 12, 'Received no request message'],
    ['is truncated', frame(message).subarray(0, -1), {}, 12, 'Received no request message'],
    [
      'has two messages',
      Buffer.concat([frame(message), frame(message)]),
      {},
      12,
      'Received a second request message',
    ],
    ['is not protobuf', frame(Buffer.of(0x0a, 9)), {}, 13, 'grpc: failed to unmarshal'],
    ['has an unknown flag', frame(message, { flag: 2 }), {}, 13, 'unexpected payload format 2'],
    ['is not gzip', frame(message, { flag: 1 }), gzip, 13, 'Failed to decompress message'],
    [
      'has an unknown encoding',
      frame(message, { flag: 1 }),
      { 'grpc-encoding': 'snappy' },
      12,
      'unsupported encoding "snappy"',
    ],
    [
      'decompresses to more than the limit',
      compressed(maxMessageBytes + 1),
      gzip,
      8,
      `larger than max (${maxMessageBytes + 1} vs. ${maxMessageBytes})`,
    ],
    [
      'decompresses to many times the limit',
      compressed(5 * maxMessageBytes),
      gzip,
      8,
      'decompresses to a size larger than',
    ],
    [
      'has a malformed timeout',
      frame(message),
      { 'grpc-timeout': 'soon' },
      13,
      'Invalid grpc-timeout value "soon"',
    ],
  ])('is rejected if it %s', async (_, body, headers, code, details) => {
    expect(await send(body, headers)).toEqual({ code, details: expect.stringContaining(details) });
    expect(await valueOf('rejected')).toBeUndefined();
  });

  it('is not served with a content type that only mentions gRPC', async () => {
    const { stream } = open(session, put, { 'content-type': 'text/plain; a=application/grpc' });
    stream.end(frame(message));
    const [headers] = await once(stream, 'response');
    expect(headers[':status']).toBe(404);
    expect(await valueOf('rejected')).toBeUndefined();
  });

  it('is rejected by its prefix if it is too large', async () => {
    const { stream, result } = open(session, put);
    stream.write(frame(message, { length: 2 ** 32 - 1 }));
    expect(await result).toEqual({
      code: 8,
      details: `grpc: received message larger than max (4294967295 vs. ${maxMessageBytes})`,
    });
    stream.close();
  });

  it('has no effect if the client resets the stream before it ends', async () => {
    const { stream } = open(session, put);
    await new Promise((resolve) => stream.write(frame(putOf('reset')), resolve));
    stream.destroy(new Error('reset'));
    expect(await valueOf('reset')).toBeUndefined();
  });

  it('gets an error for any truncated, oversized or garbled frame', async () => {
    const whole = frame(putOf('damaged'));
    const oversized = fc.integer({ min: maxMessageBytes + 1, max: 2 ** 32 - 1 });
    const noise = fc.uint8Array({ minLength: 1, maxLength: 200 });
    const damaged = fc.oneof(
      fc.nat(whole.length - 1).map((length) => whole.subarray(0, length)),
      fc.tuple(noise, oversized).map(([body, length]) => frame(body, { length })),
      noise.map((rest) => Buffer.concat([whole, rest])),
      // The key's length exceeds the message.
      noise.map((body) => frame(Buffer.concat([Buffer.of(0x0a, 0xff, 0x7f), body]))),
      fc
        .tuple(noise, fc.integer({ min: 1, max: 255 }))
        .map(([body, flag]) => frame(body, { flag })),
    );
    const property = fc.property(damaged, fc.nat(20), async (body, cut) => {
      const { stream, result } = open(session, put, gzip);
      stream.write(body.subarray(0, cut));
      stream.end(body.subarray(cut));
      expect([8, 12, 13]).toContain((await result).code);
    });
    await fc.assert(property, { numRuns: 300 });
    expect(await valueOf('damaged')).toBeUndefined();
    expect((await send(whole)).code).toBe(0);
  });
});

describe('a running unary call', () => {
  /** Starts a call whose handler waits for `finish`. */
  async function startCall({ headers = {}, serverOptions = {}, sessionOptions = {} } = {}) {
    let onCall;
    const started = new Promise((resolve) => (onCall = resolve));
    const handler = unary(
      'v3lockpb.Lock/Lock',
      (_, call) => new Promise((finish, fail) => onCall({ call, finish, fail })),
    );
    const etcd = await runEtcd({ extraHandlers: [handler], ...serverOptions });
    onTestFinished(() => etcd.close());
    const client = open(connectTo(etcd.url, sessionOptions), lock, headers);
    client.stream.end(frame(Buffer.alloc(0)));
    return { etcd, ...client, ...(await started) };
  }

  it('is aborted when the client cancels it', async () => {
    const { stream, call } = await startCall();
    expect(call.isOver).toBe(false);
    stream.close(constants.NGHTTP2_CANCEL);
    await once(call.signal, 'abort');
    expect(call.isOver).toBe(true);
  });

  it('is aborted at its deadline, and a later result is dropped', async () => {
    const timers = jest.spyOn(systemClock, 'after');
    onTestFinished(() => timers.mockRestore());
    const { result, call, finish } = await startCall({ headers: { 'grpc-timeout': '1234000m' } });
    // The server's deadline is 100 ms after the client's.
    const [, expire] = timers.mock.calls.find(([delayMs]) => delayMs === 1_234_100);
    expire();
    expect(await result).toEqual({ code: 4, details: 'Deadline exceeded' });
    expect(call.signal.aborted).toBe(true);
    finish({});
    await setImmediate();
  });

  it('is over once its response is sent', async () => {
    const { call, finish, result } = await startCall();
    const aborted = once(call.signal, 'abort');
    finish({});
    await aborted;
    expect((await result).code).toBe(0);
  });

  it('may finish during a graceful stop', async () => {
    const { etcd, stream, finish, result } = await startCall();
    const stopped = etcd.server.close(60_000);
    await once(stream.session, 'goaway');
    finish({});
    expect((await result).code).toBe(0);
    await stopped;
  });

  it('hides an unexpected error from the client, and reports it', async () => {
    const reported = [];
    const serverOptions = { report: (error) => reported.push(error.message) };
    const { fail, result } = await startCall({ serverOptions });
    fail(new Error('a bug'));
    expect(await result).toEqual({ code: 13, details: 'internal error' });
    expect(reported).toEqual(['a bug']);
  });
});

it.each([
  ['a read is canceled', range, constants.NGHTTP2_CANCEL],
  ['a write fails, so that it is not repeated', put, constants.NGHTTP2_INTERNAL_ERROR],
])('if the client reads no response, %s', async (_, method, rstCode) => {
  const etcd = await runEtcd({ slowReaderTimeoutMs: 50 });
  onTestFinished(() => etcd.close());
  const session = connectTo(etcd.url, { settings: { initialWindowSize: 0 } });
  const { stream } = open(session, method);
  stream.end(frame(method.request.encode({ key: bytes('a') })));
  await new Promise((resolve) => stream.on('close', resolve));
  expect(stream.rstCode).toBe(rstCode);
});

it('rejects a call with `hasleader` while the member has no leader', async () => {
  const etcd = await runEtcd();
  onTestFinished(() => etcd.close());
  Object.defineProperty(etcd.member, 'hasLeader', { value: false });
  const { stream, result } = open(connectTo(etcd.url), put, { hasleader: 'true' });
  stream.end(frame(putOf('a')));
  expect(await result).toEqual({ code: 14, details: 'etcdserver: no leader' });
});
