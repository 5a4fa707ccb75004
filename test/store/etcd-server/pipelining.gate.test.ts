// Tests gateway clients that pipeline requests without reading the earlier responses.
import { once } from 'node:events';
import { connect as connectTcp } from 'node:net';
import { connect } from 'node:tls';
import { createCa, createServerCertificate } from '../../../apiserver/pki/certificates.ts';
import { startEtcdApi } from '../../../store/etcd-api.ts';
import { openMember } from '../../../store/index.ts';
import { putOp, txnOf } from '../../contracts/operations.ts';
import { base64, runApi } from './running-api.ts';

const valid = { notBeforeMs: Date.UTC(2020, 0), notAfterMs: Date.UTC(2040, 0) };

const call = (method: string, message: object): string => {
  const body = JSON.stringify(message);
  return `POST /v3/${method} HTTP/1.1\r\nHost: a\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
};

it('a large request pipelined behind an unread response arrives intact', async () => {
  const issuer = createCa('ca', valid);
  const { certificate, key } = createServerCertificate(issuer, 'a', ['127.0.0.1'], valid);
  const failures: unknown[] = [];
  const member = await openMember({ onFatal: (error) => failures.push(error) });
  const api = await startEtcdApi(member, {
    listenClientUrls: ['https://127.0.0.1:0'],
    tls: { cert: Buffer.from(certificate), key: Buffer.from(key), clientCertAuth: false },
    random: () => 0.5,
  });
  const port = Number(new URL(api.urls[0] ?? '').port);
  const socket = connect({ port, host: '127.0.0.1', ca: issuer.certificate });
  await once(socket, 'secureConnect');

  await member.store.txn(txnOf([putOp('big', 'x'.repeat(1_000_000))]));
  socket.write(call('kv/range', { key: base64('big') }).repeat(16));
  await once(socket, 'readable');
  const value = base64('x'.repeat(100_000));
  for (const name of ['a', 'b', 'c']) socket.write(call('kv/put', { key: base64(name), value }));
  socket.write('GET /health HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n');
  const received = Buffer.concat(await socket.toArray()).toString();
  expect(received.match(/HTTP\/1.1 200/g)).toHaveLength(20);
  expect((await member.store.status()).revision).toBe(5);
  await api.close();
  await member.close();
  expect(failures).toEqual([]);
});

it('a watch pipelined behind an unread response ends when the connection closes', async () => {
  const running = await runApi();
  const { member, api, url } = running;
  await member.store.txn(txnOf([putOp('big', 'x'.repeat(1_000_000))]));
  const socket = connectTcp(Number(new URL(url).port), '127.0.0.1');
  const range = call('kv/range', { key: base64('big') });
  socket.write(
    range.repeat(16) + call('watch', { create_request: { key: base64('a') } }).repeat(3),
  );
  const turn = (): Promise<void> => new Promise(setImmediate);
  while (api.metrics.watches < 3) await turn();
  socket.destroy();
  for (let turns = 0; api.metrics.watches > 0 && turns < 100_000; turns++) await turn();
  expect(api.metrics.watches).toBe(0);
  await running.close();
});
