// Tests bursts of requests on one HTTP/2 connection.
import { once } from 'node:events';
import { connect, constants } from 'node:http2';
import { connect as connectSocket } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { setImmediate } from 'node:timers';
import { preface } from '../../../store/etcd-server/http2-authority.ts';
import { runEtcd } from './running-etcd.ts';
import { maxStreamsPerIteration, StreamGate } from '../../../store/etcd-server/stream-gate.ts';

it('spreads a burst of streams over several event-loop iterations, even if some are reset', async () => {
  const begun = [0];
  const etcd = await runEtcd({
    http: (request, response) => {
      begun[begun.length - 1] = (begun.at(-1) ?? 0) + 1;
      request.pipe(response);
    },
  });
  let isOver = false;
  const count = (): void => {
    begun.push(0);
    if (!isOver) setImmediate(count);
  };
  count();
  const session = connect(etcd.url);
  const responses = Array.from({ length: 2_000 }, async (_, i) => {
    const stream = session.request({ ':path': '/', ':method': 'POST' });
    stream.on('error', () => undefined);
    if (i % 4 === 0) {
      stream.close(constants.NGHTTP2_CANCEL);
      return undefined;
    }
    stream.end(String(i));
    return (await buffer(stream)).toString();
  });
  const texts = await Promise.all(responses);
  isOver = true;
  expect(texts.filter((text, i) => i % 4 !== 0 && text !== String(i))).toEqual([]);
  expect(Math.max(...begun)).toBeLessThanOrEqual(maxStreamsPerIteration);
  session.close();
  await etcd.close();
});

it('survives a protocol error that closes a stream before it starts', async () => {
  const etcd = await runEtcd({ http: (_, response) => response.end() });
  const settings = [0, 0, 0, 4, 0, 0, 0, 0, 0];
  const settingsAck = [0, 0, 0, 4, 1, 0, 0, 0, 0];
  // An open-ended GET / with authority "a", then a PING on a stream, which is a protocol error.
  const get = [0, 0, 6, 1, 4, 0, 0, 0, 1, 0x82, 0x86, 0x84, 0x01, 1, 97];
  const badPing = [0, 0, 8, 6, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0];
  const frames = Buffer.from([...settings, ...settingsAck, ...get, ...badPing]);
  for (let i = 0; i < 5; i++) {
    const client = connectSocket(Number(new URL(etcd.url).port));
    client.on('error', () => undefined);
    client.resume();
    client.write(Buffer.concat([preface, frames]));
    await once(client, 'close');
  }
  const reply = await fetch(etcd.url);
  expect(reply.status).toBe(200);
  await etcd.close();
});

it('stops reading only the connection that has a long queue', async () => {
  const gate = new StreamGate();
  const paused = new Set();
  const connection = (name) => ({
    socket: { _handle: { readStop: () => paused.add(name), readStart: () => paused.delete(name) } },
  });
  const request = (session) =>
    new Promise((begin) => gate.enter({ session, on: () => undefined }, begin));
  const busy = connection('busy');
  const requests = [
    ...Array.from({ length: 500 }, (_, i) => request(connection(i))),
    ...Array.from({ length: 500 }, () => request(busy)),
  ];
  expect([...paused]).toEqual(['busy']);
  await Promise.all(requests);
  while (paused.size > 0) await new Promise(setImmediate);
});

it('ends a gRPC stream that the client half-closes without a message', async () => {
  const etcd = await runEtcd();
  const session = connect(etcd.url);
  const headers = { ':path': '/etcdserverpb.Lease/LeaseKeepAlive', ':method': 'POST' };
  const stream = session.request({ ...headers, 'content-type': 'application/grpc' });
  stream.end();
  const [response] = await once(stream.resume(), 'response');
  expect(response['grpc-status']).toBe('0');
  session.close();
  await etcd.close();
});
