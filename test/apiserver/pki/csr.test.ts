// Tests extracting the subject organizations from a CSR, consistently with other PEM parsers.
import { isCertificateRequest, csrOrganizations, parseCsr } from '../../../apiserver/pki/csr.ts';
import {
  oid,
  integer,
  sequence,
  set,
  tagged,
  utf8String,
} from '../../../apiserver/pki/der-writer.ts';
import { certificateRequest } from '../../support/certificates/certificate-request.ts';

const pemOf = (organization: string): string =>
  Buffer.from(certificateRequest('eve', organization).request, 'base64').toString();
const subjectOf = (organization: string) =>
  sequence(set(sequence(oid('2.5.4.10'), utf8String(organization))));
const toPem = (der: Uint8Array): string =>
  `-----BEGIN CERTIFICATE REQUEST-----\n${Buffer.from(der).toString('base64')}\n-----END CERTIFICATE REQUEST-----`;

describe('the organizations in a CSR', () => {
  it('are undefined if the request is too long to parse', () => {
    const version = integer(Uint8Array.of(0));
    const others = Buffer.concat([Buffer.alloc(1_000_000), Buffer.of(0x30, 0x7f)]);
    const long = sequence(sequence(version, subjectOf('dev'), others), others);
    expect(csrOrganizations(toPem(long))).toBeUndefined();
  });

  it('are undefined if the request ends after the subject', () => {
    const der = sequence(sequence(integer(Uint8Array.of(0)), subjectOf('dev')));
    expect(csrOrganizations(toPem(der))).toBeUndefined();
    expect(isCertificateRequest(Buffer.from(der))).toBe(false);
  });

  it('come from the first PEM block that starts at the beginning of a line', () => {
    expect(csrOrganizations(`a${pemOf('dev')}${pemOf('system:masters')}`)).toEqual([
      'system:masters',
    ]);
  });
});

describe('parseCsr', () => {
  const parse = (...args: Parameters<typeof certificateRequest>) =>
    parseCsr(Buffer.from(certificateRequest(...args).request, 'base64').toString());
  const encodeAs = (tag: number) => (text: string) => tagged(tag, Buffer.from(text));

  it('accepts a thousand hosts', () => {
    const hosts = Array.from({ length: 1_000 }, (_, i) => `host-${i}.example.com`);
    expect(parse('eve', 'dev', hosts)?.sanTypes).toEqual(new Set(['DNS']));
  });

  it.each([
    ['UTF8String', 0x0c, 'dév'],
    ['NumericString', 0x12, '123'],
    ['PrintableString', 0x13, 'dev'],
    ['TeletexString', 0x14, 'dev'],
    ['IA5String', 0x16, 'dev'],
  ])('reads a %s and keeps its encoding', (_name, tag, text) => {
    const csr = parse('eve', text, [], encodeAs(tag));
    expect(csr?.organizations).toEqual([text]);
    expect(csr?.subject.includes(Buffer.from(encodeAs(tag)(text)))).toBe(true);
  });

  it.each([
    ['a VisibleString', encodeAs(0x1a)],
    ['a constructed UTF8String', (text: string) => tagged(0x2c, utf8String(text))],
  ])('does not let %s hide a group', (_name, encode) => {
    const organizations = parse('eve', 'system:masters', [], encode)?.organizations;
    expect([undefined, ['system:masters']]).toContainEqual(organizations);
  });
});
