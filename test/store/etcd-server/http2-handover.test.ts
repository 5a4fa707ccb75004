// Tests unusual frame sequences at the start of an HTTP/2 connection.
import { once } from 'node:events';
import { readFile, rm } from 'node:fs/promises';
import { Duplex } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { connect } from 'node:tls';
import { preface } from '../../../store/etcd-server/http2-authority.ts';
import { prepareHttp2Connection } from '../../../store/etcd-server/http2-handover.ts';
import { startEtcdApi } from '../../../store/etcd-api.ts';
import { openMember } from '../../../store/index.ts';
import { makeEtcdTls } from '../../support/certificates/etcd-tls.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';

const settings = Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0]);
const settingsAck = Buffer.from([0, 0, 0, 4, 1, 0, 0, 0, 0]);
const ping = Buffer.from([0, 0, 8, 6, 0, 0, 0, 0, 0, ...Buffer.from('12345678')]);
const unknown = Buffer.from([0, 0, 0, 11, 0, 0, 0, 0, 0]);

it('accepts a SETTINGS ACK that is sent before the server’s SETTINGS arrive', async () => {
  const tls = await makeEtcdTls();
  const [cert, key] = await Promise.all([readFile(tls.server.cert), readFile(tls.server.key)]);
  const member = await openMember({ onFatal: () => undefined });
  const api = await startEtcdApi(member, {
    listenClientUrls: ['https://127.0.0.1:0'],
    tls: { cert, key, clientCertAuth: false },
    random: () => 0.5,
  });
  const port = Number(new URL(api.urls[0] ?? '').port);
  for (let i = 0; i < 10; i++) {
    const client = connect({ port, ALPNProtocols: ['h2'], rejectUnauthorized: false });
    // These frames are sent together with the end of the handshake.
    client.write(Buffer.concat([preface, settings, settingsAck, ping]));
    let received = Buffer.alloc(0);
    while (!received.includes('12345678')) {
      // Safe because the stream emits Buffers.
      const [bytes] = (await once(client, 'data')) as [Buffer];
      received = Buffer.concat([received, bytes]);
    }
    const pingAckHeader = '000008060100000000';
    expect(received.toString('hex')).toContain(pingAckHeader);
    client.destroy();
  }
  await api.close();
  await member.close();
  await rm(tls.folder, { recursive: true, force: true });
});

it('does not rescan earlier frames for each new byte', async () => {
  const stream = new Duplex({
    read: () => undefined,
    write(_, __, done) {
      done();
    },
  });
  let isReady = false;
  prepareHttp2Connection(stream, preface, new SteppedClock(), () => (isReady = true));
  const readFrameLength = jest.spyOn(Buffer.prototype, 'readUIntBE');
  const frames = 200;
  stream.push(Buffer.concat(Array.from({ length: frames }, () => unknown)));
  for (const byte of Buffer.concat(Array.from({ length: frames }, () => unknown))) {
    stream.push(Buffer.of(byte));
    await setImmediate();
  }
  expect(readFrameLength).toHaveBeenCalledTimes(2 * frames);
  expect(isReady).toBe(false);
  stream.push(Buffer.concat([settings, settingsAck, ping]));
  await setImmediate();
  expect(isReady).toBe(true);
  const bytes = stream.read() as Buffer; // Safe because the stream emits Buffers.
  expect(bytes).toHaveLength(
    preface.length + 2 * frames * unknown.length + settings.length + ping.length,
  );
});
