// Tests the response on a connection without a valid request. See test/e2e/broken-requests.gate.test.ts
// for tests with real clients.
import { Server } from 'node:https';
import { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import {
  handleClientError,
  handleClientErrors,
} from '../../../../apiserver/http/transport/client-error.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';

it.each([
  ['HPE_INVALID_METHOD', 'HTTP/1.1 400 Bad Request'],
  ['ERR_HTTP_REQUEST_TIMEOUT', 'HTTP/1.1 408 Request Timeout'],
  // On a busy machine, the client could mistake a response for the reply to its next request.
  ['ERR_TLS_HANDSHAKE_TIMEOUT', ''],
])('after %s: %s', (code, statusLine) => {
  let written = '';
  const socket = new Duplex({
    read: () => undefined,
    write: (chunk: Buffer, _encoding, done) => {
      written += chunk.toString();
      done();
    },
  });
  handleClientError(
    Object.assign(new Error(code), { code }),
    socket,
    new SteppedClock(),
    undefined,
  );
  expect(written.split('\r\n')[0]).toBe(statusLine);
  expect(socket.destroyed).toBe(statusLine === '');
});

it('closes a connection that was never used without a response', () => {
  const socket = new Socket();
  const timeout = Object.assign(new Error('timeout'), { code: 'ERR_HTTP_REQUEST_TIMEOUT' });
  handleClientError(timeout, socket, new SteppedClock(), undefined);
  expect([socket.destroyed, socket.writableEnded]).toEqual([true, false]);
});

it.each([
  ['request', false],
  ['upgrade', false],
  ['nothing', true],
])('if %s is read just after the headers timed out, closes: %s', async (event, isClosed) => {
  const server = new Server();
  handleClientErrors(server, new SteppedClock());
  const socket = new Socket();
  const timeout = Object.assign(new Error('timeout'), { code: 'ERR_HTTP_REQUEST_TIMEOUT' });
  server.emit('clientError', timeout, socket);
  server.emit(event, { socket });
  await setImmediate();
  expect(socket.destroyed).toBe(isClosed);
});
