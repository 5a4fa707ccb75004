import { createPrivateKey } from 'node:crypto';
import { Duplex } from 'node:stream';
import { connect, createServer } from 'node:tls';
import { discardStaleTlsErrors } from '../../../../apiserver/http/transport/stale-tls-errors.ts';
import { issueCertificate } from '../../../support/certificates/certificate-traits.ts';
import { onTestFinished } from '../../../support/cleanup.ts';

/** Connects a client in memory, and splits each of its writes. */
function connectSplit(ca, { cert, key }) {
  const server = createServer({ ...ca, ca: ca.cert, requestCert: true, rejectUnauthorized: false });
  discardStaleTlsErrors(server);
  const endOf = (deliver) =>
    new Duplex({
      read: () => undefined,
      write: (bytes, _encoding, done) =>
        setImmediate(() => {
          deliver(bytes);
          done();
        }),
    });
  const near = endOf((bytes) =>
    [bytes.subarray(0, -9), bytes.subarray(-9)].map((part) => far.push(part)),
  );
  const far = endOf((bytes) => near.push(bytes));
  server.emit('connection', far);
  const client = connect({ socket: near, cert, key, rejectUnauthorized: false });
  onTestFinished(() => [near, far].map((end) => end.destroy()));
  return new Promise((resolve) => {
    server.on('secureConnection', ({ authorized }) => resolve({ authorized }));
    server.on('tlsClientError', () => resolve('failed'));
    client.on('error', () => resolve('failed')).resume();
  });
}

it.each(['rsa', 'p384', 'ed25519'])(
  'a wrong %s signature in a split handshake gives an unauthorized socket',
  async (keyTrait) => {
    const ca = issueCertificate('CN=ca', ['ca', keyTrait]);
    expect(await connectSplit(ca, issueCertificate('CN=bob', ['forged'], ca))).toEqual({
      authorized: false,
    });
  },
);

it("a handshake completes only if the client has its certificate's private key", async () => {
  const ca = issueCertificate('CN=ca', ['ca']);
  const bob = issueCertificate('CN=bob', ['rsa'], ca);
  const jwk = { ...bob.keys.privateKey.export({ format: 'jwk' }), d: 'Aw', dp: 'Aw', dq: 'Aw' };
  const key = createPrivateKey({ key: jwk, format: 'jwk' }).export({
    type: 'pkcs8',
    format: 'pem',
  });
  expect(await connectSplit(ca, bob)).toEqual({ authorized: true });
  expect(await connectSplit(ca, { ...bob, key })).toBe('failed');
});
