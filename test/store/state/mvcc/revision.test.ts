import { encodeRevisionKey, parseRevisionKey } from '../../../../store/state/mvcc/revision.ts';

describe('a revision key', () => {
  const hex = '00000100000000025f0000000300000004';
  const [main, sub] = [2 ** 40 + 2, 3 * 2 ** 32 + 4];

  it.each([
    [hex, false],
    [`${hex}74`, true],
  ])("has etcd's format: %s", (stored, tombstone) => {
    const key = Buffer.from(stored, 'hex');
    expect(encodeRevisionKey(main, sub, tombstone)).toEqual(key);
    expect(parseRevisionKey(key)).toEqual({ main, sub, tombstone });
  });

  it.each([
    ['length', `${hex}7474`],
    ['separator', hex.replace('5f', '00')],
    ['mark', `${hex}75`],
  ])('with a wrong %s is rejected', (part, stored) => {
    expect(() => parseRevisionKey(Buffer.from(stored, 'hex'))).toThrow(`revision key ${part}`);
  });
});
