import { createHash } from 'node:crypto';
import * as fc from 'fast-check';
import {
  bytesSavedBy,
  compressValue,
  decompressValue,
  readOutline,
} from '../../../store/backend/compressed-value.ts';
import { decodeKeyValue, encodeKeyValue } from '../../../store/state/codec.ts';

const fields = { key: Buffer.from('k'), createRevision: 2, modRevision: 5, version: 3, lease: 7n };
const recordOf = (value) => encodeKeyValue({ ...fields, value: Buffer.from(value) });
const noise = (bytes) => createHash('shake128', { outputLength: bytes }).digest();
const record = recordOf('text '.repeat(2000));
const stored = Buffer.from(compressValue('key', record));

it('any record is restored exactly, and never grows', async () => {
  const values = fc.tuple(fc.uint8Array({ minLength: 1 }), fc.nat(70_000), fc.nat(70_000));
  await fc.assert(
    fc.asyncProperty(values, async ([pattern, patternBytes, noiseBytes]) => {
      const original = recordOf(
        Buffer.concat([Buffer.alloc(patternBytes, pattern), noise(noiseBytes)]),
      );
      const compressed = compressValue('key', original);
      expect(Buffer.compare(decompressValue('key', compressed), original)).toBe(0);
      expect(compressed.length).toBeLessThanOrEqual(original.length);
      expect(compressed.length + bytesSavedBy('key', compressed)).toBe(original.length);
    }),
    { numRuns: 40 },
  );
});

it.each([
  ['a small record', 'key', recordOf('x'.repeat(4000))],
  ['random bytes', 'key', recordOf(noise(10_000))],
  ['base64 of random bytes', 'key', recordOf(noise(100_000).toString('base64'))],
  ['a record that is no KeyValue', 'key', Buffer.alloc(10_000, 10)],
  ['a value of another bucket', 'authRoles', record],
])('%s is stored as it is', (_, bucket, value) => {
  expect(compressValue(bucket, value)).toBe(value);
});

it('the outline has every field but the value, and the size of the record', () => {
  expect(stored.length).toBeLessThan(100);
  const { value, recordBytes } = readOutline(stored);
  expect(Buffer.from(value)).toEqual(recordOf(''));
  expect(recordBytes).toBe(record.length);
});

it('each flipped bit is reported as damage, or makes the value undecodable', () => {
  const magicBytes = 4;
  for (let bit = 0; bit < stored.length * 8; bit++) {
    const damaged = Buffer.from(stored);
    damaged[bit >> 3] ^= 1 << (bit & 7);
    const result = decompressValue('key', damaged);
    if (bit >> 3 >= magicBytes) expect(result).toBe('damaged');
    else expect(() => decodeKeyValue(result)).toThrow('unknown field');
  }
});

it('a value that was cut short is reported as damage', () => {
  expect(decompressValue('key', stored.subarray(0, -1))).toBe('damaged');
});
