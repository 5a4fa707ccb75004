// Node's TLS client cannot send a KeyUpdate, so the test emits the event that one would cause.
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { connect, createServer, type TLSSocket } from 'node:tls';
import { createCa, createServerCertificate } from '../../../apiserver/pki/certificates.ts';
import { limitKeyUpdates } from '../../../runtime/net/tls-key-update-limit.ts';

it('closes only the connection that exceeds the TLS key update limit', async () => {
  const valid = { notBeforeMs: Date.UTC(2020, 0), notAfterMs: Date.UTC(2040, 0) };
  const authority = createCa('test', valid);
  const created = createServerCertificate(authority, 'server', ['127.0.0.1'], valid);
  const server = createServer({ cert: created.certificate, key: created.key });
  limitKeyUpdates(server);
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo; // Safe because the server listens on TCP.
  const join = async () => {
    const client = connect({ port, host: '127.0.0.1', rejectUnauthorized: false });
    // Safe because the socket is the event's argument.
    const [socket] = (await once(server, 'secureConnection')) as [TLSSocket];
    return { client: client.resume(), socket };
  };
  const [other, greedy] = [await join(), await join()];
  const changeKeys = (socket: TLSSocket, times: number): void => {
    for (let i = 0; i < times; i++) server.emit('keylog', Buffer.alloc(0), socket);
  };
  changeKeys(other.socket, 100);
  changeKeys(greedy.socket, 500);
  await once(greedy.client, 'close');
  expect(other.socket.destroyed).toBe(false);
  other.client.destroy();
  server.close();
});
