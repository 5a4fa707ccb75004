import { X509Certificate } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { getCiphers } from 'node:tls';
import { AsnConvert } from '@peculiar/asn1-schema';
import {
  AlgorithmIdentifier,
  CertificateList,
  Name,
  RevokedCertificate,
  TBSCertList,
  Time,
} from '@peculiar/asn1-x509';
import { createCa, createServerCertificate } from '../../../../apiserver/pki/certificates.ts';
import { cipherSuites } from '../../../../cluster/flags/cipher-suites.ts';
import type { TlsLimits } from '../../../../cluster/flags/member-config.ts';
import { readTlsRules } from '../../../../cluster/server/certs/peer-verification.ts';

const valid = { notBeforeMs: Date.UTC(2020, 0), notAfterMs: Date.UTC(2040, 0) };
const ca = createCa('ca', valid);
const hosts = ['a.example', '*.b.example', '10.0.0.1'];
const one = new X509Certificate(createServerCertificate(ca, 'one', hosts, valid).certificate);
const two = new X509Certificate(createServerCertificate(ca, 'two', hosts, valid).certificate);

let tempDir = '';
beforeAll(async () => {
  tempDir = await mkdtemp(join(tmpdir(), 'frontdesk-rules-'));
});
afterAll(() => rm(tempDir, { recursive: true, force: true }));

const limits = (some: Partial<TlsLimits>): TlsLimits => ({
  crlFile: undefined,
  allowedNames: [],
  allowedHosts: [],
  ciphers: [],
  minVersion: 'TLSv1.2',
  maxVersion: undefined,
  ...some,
});

/** Builds a CRL with a dummy signature, which is not verified for an operator-supplied file. */
function revocationList(...revoked: readonly X509Certificate[]): Buffer {
  const algorithm = new AlgorithmIdentifier({ algorithm: '1.2.840.10045.4.3.2' });
  const time = new Time(new Date(valid.notBeforeMs));
  const revokedCertificates = revoked.map(
    ({ serialNumber }) =>
      new RevokedCertificate({
        userCertificate: Uint8Array.from(Buffer.from(`00${serialNumber}`, 'hex')).buffer,
        revocationDate: time,
      }),
  );
  const tbsCertList = new TBSCertList({
    signature: algorithm,
    issuer: new Name(),
    thisUpdate: time,
    ...(revoked.length > 0 && { revokedCertificates }),
  });
  const signature = new ArrayBuffer(64);
  return Buffer.from(
    AsnConvert.serialize(
      new CertificateList({ tbsCertList, signatureAlgorithm: algorithm, signature }),
    ),
  );
}

const pemOf = (der: Buffer): string =>
  `-----BEGIN X509 CRL-----\n${der.toString('base64')}\n-----END X509 CRL-----\n`;

describe('certificate verification rules', () => {
  it('require an allowed common name or host name', () => {
    const no = 'client certificate authentication failed';
    const byName = readTlsRules(limits({ allowedNames: ['one', 'three'] }), '');
    expect([one, two].map((each) => byName.checkCertificate?.(each))).toEqual([undefined, no]);
    const isFor = (host: string): boolean =>
      readTlsRules(limits({ allowedHosts: ['x', host] }), '').checkCertificate?.(one) === undefined;
    const candidateHosts = ['a.example', 'x.b.example', '10.0.0.1', 'one', 'c.example', '10.0.0.2'];
    expect(candidateHosts.map(isFor)).toEqual([true, true, true, false, false, false]);
  });

  it('reject a revoked certificate as soon as the CRL file changes', async () => {
    const crlFile = join(tempDir, 'revoked.crl');
    await writeFile(crlFile, revocationList());
    const { checkCertificate } = readTlsRules(limits({ crlFile }), 'client-crl-file');
    expect(checkCertificate?.(one)).toBeUndefined();
    await writeFile(crlFile, pemOf(revocationList(two, one)));
    expect(checkCertificate?.(one)).toBe(
      `transport: certificate serial ${one.serialNumber} revoked`,
    );
    await rm(crlFile);
    expect(checkCertificate?.(two)).toContain('ENOENT');
    const again = () => readTlsRules(limits({ crlFile }), 'client-crl-file');
    expect(again).toThrow(/^--client-crl-file: .*ENOENT/);
    for (const nonsense of [
      '',
      'nonsense',
      pemOf(Buffer.from([0x30, 2, 0x30, 0])),
      one.toString(),
    ]) {
      await writeFile(crlFile, nonsense);
      expect(again).toThrow('the file contains no certificate revocation list');
    }
  });

  it("accept Go's cipher suite names", () => {
    const go =
      'TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256,TLS_RSA_WITH_AES_256_GCM_SHA384,TLS_AES_128_GCM_SHA256';
    expect(cipherSuites(go)).toEqual(['ECDHE-RSA-AES128-SHA256', 'AES256-GCM-SHA384']);
    const others = `TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA,TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
      TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305,TLS_RSA_WITH_AES_128_CBC_SHA`;
    for (const name of cipherSuites(others)) expect(getCiphers()).toContain(name.toLowerCase());
    expect(() => cipherSuites('TLS_X')).toThrow('unexpected TLS cipher suite "TLS_X"');
    expect(() => cipherSuites('TLS_RSA_WITH_RC4_128_SHA')).toThrow(
      'no longer supported by OpenSSL',
    );
  });
});
