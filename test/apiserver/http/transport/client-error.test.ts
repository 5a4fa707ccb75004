// What is answered on a connection that brought no request. With real clients: test/e2e/broken-requests.test.ts.
import { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { expect, it } from '@jest/globals';
import { refuseBrokenRequest } from '../../../../apiserver/http/transport/client-error.js';
import { ManualClock } from '../../../store/state/manual-clock.js';

it.each([
  ['HPE_INVALID_METHOD', 'HTTP/1.1 400 Bad Request'],
  ['ERR_HTTP_REQUEST_TIMEOUT', 'HTTP/1.1 408 Request Timeout'],
  // The client of a busy machine would take it for the answer to what it sends next.
  ['ERR_TLS_HANDSHAKE_TIMEOUT', ''],
])('after %s: %s', (code, answer) => {
  let written = '';
  const socket = new Duplex({
    read: () => undefined,
    write: (chunk: Buffer, _encoding, done) => {
      written += chunk.toString();
      done();
    },
  });
  refuseBrokenRequest(
    Object.assign(new Error(code), { code }),
    socket,
    new ManualClock(),
    undefined,
  );
  expect(written.split('\r\n')[0]).toBe(answer);
  expect(socket.destroyed).toBe(answer === '');
});

it('closes a connection that was never used without a response', () => {
  const socket = new Socket();
  const timeout = Object.assign(new Error('timeout'), { code: 'ERR_HTTP_REQUEST_TIMEOUT' });
  refuseBrokenRequest(timeout, socket, new ManualClock(), undefined);
  expect([socket.destroyed, socket.writableEnded]).toEqual([true, false]);
});
