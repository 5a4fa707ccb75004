// Tests that client-controlled strings are parsed in linear time. With a backtracking regular
// expression, each of these inputs would take minutes or far longer.
import { validateIp } from '../../../apiserver/apimachinery/ip.ts';
import { parseGoDuration } from '../../../apiserver/apimachinery/duration.ts';
import { parseJson } from '../../../apiserver/apimachinery/json/json.ts';
import { pemBlocks } from '../../../apiserver/apimachinery/pem.ts';
import { parseFieldSelector } from '../../../apiserver/apimachinery/selectors/field-selector.ts';
import { parseLabelSelector } from '../../../apiserver/apimachinery/selectors/label-selector.ts';
import { validateIssuedCertificate } from '../../../apiserver/kinds/validation/certificate-data.ts';
import { envVarDownwardRefs } from '../../../apiserver/kinds/core/pod/downward-api.ts';
import { iscsiSource } from '../../../apiserver/kinds/core/pod/volume-sources.ts';
import { ValidationContext } from '../../../apiserver/kinds/validation/validation-context.ts';
import { JsonStreamSplitter } from '../../../store/etcd-server/http/json-stream-splitter.ts';

const longest = 1_000_000;
const base64 = (text: string): string => Buffer.from(text).toString('base64');

describe('parsing a 1 MB string', () => {
  it('rejects a string that starts like a duration', () => {
    expect(parseGoDuration(`${'1'.repeat(longest)}x`)).toBeUndefined();
    expect(parseGoDuration('0h'.repeat(longest / 2))).toBeUndefined();
    expect(parseGoDuration('1.5h30m.5s')).toBe(5_400_500 + 1_800_000);
  });

  it('rejects repeated IPv6 groups as an IP address', () => {
    expect(validateIp('1:'.repeat(longest / 2))).toHaveLength(1);
    expect(validateIp('0000:0000:0000:0000:0000:1111:255.255.255.255')).toEqual([]);
  });

  it('finds no certificate in repeated PEM BEGIN lines', () => {
    const heads = '-----BEGIN CERTIFICATE-----\n'.repeat(longest / 28);
    expect([...pemBlocks(heads)]).toEqual([]);
    expect(validateIssuedCertificate(base64(heads))).toContain('at least one CERTIFICATE');
    expect([...pemBlocks(`${heads}AAAA\n-----END CERTIFICATE-----`)]).toHaveLength(1);
  });

  it('rejects repeated brackets as a fieldPath', () => {
    const ctx = new ValidationContext(undefined);
    const fieldPath = `metadata.labels${"['".repeat(longest / 2)}`;
    envVarDownwardRefs.fieldRef({ apiVersion: 'v1', fieldPath }, ctx);
    expect(ctx.errors).toHaveLength(1);
  });

  it('rejects repeated IQN prefixes as an iSCSI name', () => {
    const ctx = new ValidationContext(undefined, 'iscsi');
    const iqn = 'iqn.2001-04.'.repeat(longest / 12);
    iscsiSource('must be valid format')({ targetPortal: 'a', iqn, lun: 0 }, ctx);
    expect(ctx.errors.map(({ field }) => field)).toEqual(['iscsi.iqn']);
  });

  it('rejects an unterminated JSON string of escaped quotes', () => {
    const values = new JsonStreamSplitter(2 * longest);
    values.push(Buffer.from(`1234567890123456 "${'\\"'.repeat(longest / 2)}\\`));
    expect(() => values.end()).toThrow('invalid JSON');
  });

  it('skips whitespace in a JSON array and reports an error that follows it', () => {
    const whitespace = ' \n\r\t'.repeat(longest / 4);
    const duplicates: string[] = [];
    const onDuplicate = (path: string): number => duplicates.push(path);
    expect(parseJson(`[${whitespace}]`, { onDuplicate })).toEqual([]);
    expect(() => parseJson(`[1${whitespace}2]`, { onDuplicate })).toThrow(
      "invalid character '2' after array element",
    );
  });

  it('parses many nested arrays and reports the paths of duplicate keys', () => {
    const many = '[1],'.repeat(longest / 4);
    const duplicatePaths: string[] = [];
    const onDuplicate = (path: string): number => duplicatePaths.push(path);
    const text = `[${many}[{"a":1,"a":2}],[1,{"b":1,"b":2}]]`;
    expect(parseJson(text, { onDuplicate })).toHaveLength(longest / 4 + 2);
    expect(duplicatePaths).toEqual(['[250000][0].a', '[250001][1].b']);
  });

  it('rejects invalid field and label selectors', () => {
    expect(() => parseFieldSelector('!'.repeat(longest))).toThrow('invalid selector');
    expect(() => parseLabelSelector(`a${' '.repeat(60_000)}b`)).toThrow('unable to parse');
  });
});
