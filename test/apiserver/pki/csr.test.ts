// Whom a request asks to become: found whatever else is in it, and as other programs find it.
import { describe, expect, it } from '@jest/globals';
import {
  isCertificateRequest,
  organizationsAskedFor,
} from '../../../apiserver/pki/csr.js';
import { identifier, integer, sequence, set, text } from '../../../apiserver/pki/der-writer.js';
import { certificateRequest } from '../../support/certificate-request.js';

const pemOf = (organization: string): string =>
  Buffer.from(certificateRequest('eve', organization).request, 'base64').toString();
const subjectOf = (organization: string) =>
  sequence(set(sequence(identifier('2.5.4.10'), text(organization))));
const written = (der: Uint8Array): string =>
  `-----BEGIN CERTIFICATE REQUEST-----\n${Buffer.from(der).toString('base64')}\n-----END CERTIFICATE REQUEST-----`;

describe('the groups that a request asks for', () => {
  it('are found without a look at what follows them, which may be a million elements', () => {
    const version = integer(Uint8Array.of(0));
    const others = Buffer.concat([Buffer.alloc(1_000_000), Buffer.of(0x30, 0x7f)]);
    const long = sequence(sequence(version, subjectOf('dev'), others), others);
    expect(organizationsAskedFor(written(long))).toEqual(['dev']);
  });

  it('are nobody knows which where the subject is longer than any name', () => {
    const der = sequence(sequence(integer(Uint8Array.of(0)), subjectOf('a'.repeat(17_000))));
    expect(organizationsAskedFor(written(der))).toBeUndefined();
    expect(isCertificateRequest(Buffer.from(der))).toBe(false);
  });

  it('are those that others find, who pass over what does not begin a line', () => {
    expect(organizationsAskedFor(`a${pemOf('dev')}${pemOf('system:masters')}`)).toEqual([
      'system:masters',
    ]);
  });
});
