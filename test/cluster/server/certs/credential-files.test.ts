import { createPrivateKey } from 'node:crypto';
import { createCa } from '../../../../apiserver/pki/certificates.ts';
import {
  checkCertificate,
  parseKeyPair,
} from '../../../../cluster/server/certs/credential-files.ts';

const validity = { notBeforeMs: Date.UTC(2020, 0), notAfterMs: Date.UTC(2040, 0) };
const { certificate, key } = createCa('ca', validity);

it('checkCertificate accepts a bundle with comments and CRLF', () => {
  const bundle = `# first\n${certificate}\n# second\n${certificate}`.replaceAll('\n', '\r\n');
  expect(checkCertificate(bundle)).toBe(bundle);
});

it.each([
  ['cut short', certificate.slice(0, 300)],
  ['in UTF-16', Buffer.from(certificate, 'utf16le').toString()],
])('checkCertificate rejects a bundle whose second certificate is %s', (_, second) => {
  expect(() => checkCertificate(`${certificate}\n${second}`)).toThrow('is incomplete, or has');
});

it('checkCertificate rejects a UTF-16 bundle to which a certificate was appended in ASCII', () => {
  const bytes = Buffer.concat([Buffer.from(certificate, 'utf16le'), Buffer.from(certificate)]);
  expect(() => checkCertificate(bytes.toString('utf16le'))).toThrow('has another text encoding');
});

it.each(['pkcs8', 'sec1'] as const)('parseKeyPair names the passphrase of a %s key', (type) => {
  const options = { type, format: 'pem', cipher: 'aes-256-cbc', passphrase: 'abcd' } as const;
  const encrypted = createPrivateKey(key).export(options).toString();
  expect(() => parseKeyPair([certificate, encrypted])).toThrow('encrypted with a passphrase');
});
