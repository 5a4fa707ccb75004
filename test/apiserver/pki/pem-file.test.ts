import { writeFileSync } from 'node:fs';
import {
  parseServiceAccountKeys,
  parseSigningKey,
} from '../../../apiserver/auth/authentication/service-account/keys.ts';
import { readServerEndpoint } from '../../../apiserver/kubeconfig/connection.ts';
import { createCa } from '../../../apiserver/pki/certificates.ts';
import { findPemLayoutError, parsePrivateKey } from '../../../apiserver/pki/pem-file.ts';
import { readPair } from '../../../apiserver/pki/pki.ts';
import { checkCertificate } from '../../../cluster/server/certs/credential-files.ts';
import { readKeyPair } from '../../../cluster/server/certs/listener-tls.ts';
import { startCluster } from '../../../cluster/index.ts';
import { useFiles } from '../../support/use-files.ts';

const validity = { notBeforeMs: Date.UTC(2020, 0), notAfterMs: Date.UTC(2040, 0) };
const { certificate, key } = createCa('ca', validity);

const readCaData = (bytes: Buffer) =>
  readServerEndpoint({
    server: 'https://a',
    'certificate-authority-data': bytes.toString('base64'),
  });

it.each<[string, (pem: string) => string]>([
  ['CRLF and blanks', (pem) => pem.replaceAll('\n', ' \r\n')],
  ['two CRs in each line break', (pem) => pem.replaceAll('\n', '\r\r\n')],
  ['text before the block', (pem) => `Bag Attributes\n    friendlyName: ca\n${pem}`],
])('a key with %s is read', (_, change) => {
  expect(findPemLayoutError(change(key))).toBeUndefined();
  expect(parsePrivateKey(change(key)).equals(parsePrivateKey(key))).toBe(true);
});

describe.each<[string, (pem: string) => string]>([
  ['it is empty', () => '\r\n'],
  ['it has no "-----BEGIN" line', (pem) => pem.replace(/^-.*\n/gm, '')],
  ['it is UTF-16 without a byte order mark', (pem) => Buffer.from(pem, 'utf16le').toString()],
  ['its lines are indented', (pem) => pem.replace(/^/gm, '  ')],
  ['its line breaks are lost', (pem) => pem.replaceAll('\n', ' ')],
])('the error says that %s', (cause, change) => {
  it('for a certificate or a ServiceAccount key', () => {
    expect(() => checkCertificate(change(certificate))).toThrow(cause);
    expect(() => parseSigningKey(change(key))).toThrow(cause);
    expect(() => parseServiceAccountKeys(change(key))).toThrow(cause);
  });

  it("for a kubeconfig's CA", async () => {
    await expect(readCaData(Buffer.from(change(certificate)))).rejects.toThrow(cause);
  });

  it('for the key of a listener, together with its flag', async () => {
    useFiles({ 'a.crt': certificate, 'a.key': change(key) });
    const reason = `a.key: no PEM private key in it: ${cause}`;
    await expect(readKeyPair('peer-', 'a.crt', 'a.key')).rejects.toThrow(
      `--peer-key-file ${reason}`,
    );
    const started = startCluster({ tlsCertFile: 'a.crt', tlsPrivateKeyFile: 'a.key' });
    await expect(started).rejects.toMatchObject({
      option: 'tlsPrivateKeyFile',
      message: expect.stringContaining(reason),
    });
  });
});

it.each([
  ['it has only a certificate', certificate],
  ['the key is incomplete', key.slice(0, 100)],
])('parsePrivateKey says that %s', (cause, text) => {
  expect(() => parsePrivateKey(text)).toThrow(cause);
});

it("UTF-16 is read in pki/ and in a kubeconfig's inline data", async () => {
  const encode = (pem: string): Buffer => Buffer.from(`\ufeff${pem}`, 'utf16le');
  useFiles({});
  writeFileSync('ca.crt', encode(certificate));
  writeFileSync('ca.key', encode(key));
  expect(await readPair('ca.crt', 'ca.key')).toEqual({ certificate, key });
  expect((await readCaData(encode(certificate))).ca).toBe(certificate);
});
