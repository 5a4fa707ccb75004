import { X509Authenticator } from '../../../../apiserver/auth/authentication/x509.ts';

const uidAttribute = '1.3.6.1.4.1.57683.2';
const validTo = 'Jan  1 00:00:00 2030 GMT';
const connectionOf = (subject, authorized = true) => ({
  authorized,
  getPeerCertificate: () => ({ subject, valid_to: validTo, fingerprint256: 'AB:CD' }),
});

describe('X509Authenticator', () => {
  it("takes the user from the certificate's subject, until it expires", () => {
    const authenticator = new X509Authenticator();
    const socket = connectionOf({ CN: 'anna', O: ['a', 'b'], [uidAttribute]: '7' });
    expect(authenticator.identify(socket, Date.parse(validTo)).user).toEqual({
      name: 'anna',
      uid: '7',
      groups: ['a', 'b', 'system:authenticated'],
      extra: { 'authentication.kubernetes.io/credential-id': ['X509SHA256=abcd'] },
    });
    expect(authenticator.identify(socket, Date.parse(validTo) + 1)).toEqual({ type: 'refused' });
  });

  it.each([
    [{ CN: 'anna' }, false],
    [{ O: 'system:masters' }, true],
    [{ CN: 'anna', [uidAttribute]: '' }, true],
    [{ CN: 'anna', [uidAttribute]: ['1', '2'] }, true],
  ])('refuses the subject %j, verified by the handshake: %s', (subject, authorized) => {
    expect(new X509Authenticator().identify(connectionOf(subject, authorized), 0)).toEqual({
      type: 'refused',
    });
  });

  it('refuses an open connection once its CA is no longer trusted', () => {
    const [authenticator, socket] = [new X509Authenticator(), connectionOf({ CN: 'anna' })];
    for (const [bundle, type] of [
      ['old', 'user'],
      ['old', 'user'],
      ['new', 'refused'],
    ]) {
      authenticator.trust([bundle], []);
      expect(authenticator.identify(socket, 0).type).toBe(type);
    }
  });
});

it("a connection's certificate is read once for each change of the bundles", () => {
  const [authenticator, socket] = [new X509Authenticator(), connectionOf({ CN: 'anna' })];
  authenticator.trust([], []);
  const identity = authenticator.identify(socket, 0);
  expect(identity.user).toMatchObject({ name: 'anna', uid: '' });
  expect(authenticator.identify(socket, 0)).toBe(identity);
  authenticator.trust(['new'], []);
  expect(authenticator.identify(socket, 0)).toEqual({ type: 'refused' });
});
