// Tests extracting the subject organizations from a CSR, consistently with other PEM parsers.
import { describe, expect, it } from '@jest/globals';
import { isCertificateRequest, csrOrganizations } from '../../../apiserver/pki/csr.js';
import { oid, integer, sequence, set, utf8String } from '../../../apiserver/pki/der-writer.js';
import { certificateRequest } from '../../support/certificate-request.js';

const pemOf = (organization: string): string =>
  Buffer.from(certificateRequest('eve', organization).request, 'base64').toString();
const subjectOf = (organization: string) =>
  sequence(set(sequence(oid('2.5.4.10'), utf8String(organization))));
const toPem = (der: Uint8Array): string =>
  `-----BEGIN CERTIFICATE REQUEST-----\n${Buffer.from(der).toString('base64')}\n-----END CERTIFICATE REQUEST-----`;

describe('the organizations in a CSR', () => {
  it('are read without parsing the elements after the subject', () => {
    const version = integer(Uint8Array.of(0));
    const others = Buffer.concat([Buffer.alloc(1_000_000), Buffer.of(0x30, 0x7f)]);
    const long = sequence(sequence(version, subjectOf('dev'), others), others);
    expect(csrOrganizations(toPem(long))).toEqual(['dev']);
  });

  it('are undefined if the subject is oversized', () => {
    const der = sequence(sequence(integer(Uint8Array.of(0)), subjectOf('a'.repeat(17_000))));
    expect(csrOrganizations(toPem(der))).toBeUndefined();
    expect(isCertificateRequest(Buffer.from(der))).toBe(false);
  });

  it('come from the first PEM block that starts at the beginning of a line', () => {
    expect(csrOrganizations(`a${pemOf('dev')}${pemOf('system:masters')}`)).toEqual([
      'system:masters',
    ]);
  });
});
