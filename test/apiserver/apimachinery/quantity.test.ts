// Tests resource quantities: exact arithmetic, and Go-compatible formatting and errors.
import * as fc from 'fast-check';
import {
  addQuantities,
  canonicalQuantity,
  compareQuantities,
  formatQuantity,
  parseQuantity,
  quantityError,
  quantityMilliValue,
  quantityValue,
  subtractQuantities,
} from '../../../apiserver/apimachinery/quantity.ts';

const q = (text: string) => parseQuantity(text)!;

describe('quantities', () => {
  it.each([
    ['1000m', '1'],
    ['0.5', '500m'],
    ['1024Mi', '1Gi'],
    ['1.5Gi', '1536Mi'],
    ['0.6Gi', '644245094400m'],
    ['512Ki', '512Ki'],
    ['1000Ki', '1000Ki'],
    ['1000', '1k'],
    ['1500', '1500'],
    ['1e3', '1e3'],
    ['12e6', '12e6'],
    ['1500e3', '1500e3'],
    ['0', '0'],
    ['0Gi', '0'],
    ['-1', '-1'],
    ['+1.', '1'],
    ['.5', '500m'],
    ['0.5Ki', '512'],
    ['1023', '1023'],
    ['1E', '1E'],
    ['100n', '100n'],
    ['0.1n', '1n'],
    ['100000000000000000000', '9223372036854775807'],
  ])('prints %s as %s', (text, canonical) => {
    expect(canonicalQuantity(text)).toBe(canonical);
  });

  it('accepts numbers as well as strings', () => {
    expect(canonicalQuantity(2)).toBe('2');
    expect(canonicalQuantity(0.25)).toBe('250m');
    expect(canonicalQuantity(12345678901234567n)).toBe('12345678901234567');
  });

  it.each(['', 'abc', '1.2.3', '1 Gi', '--1', 'Gi', '.', {}, true])('rejects %p', (value) => {
    expect(quantityError(value)).toBe(
      "quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'",
    );
  });

  it('rejects an unknown suffix with a specific message', () => {
    expect(quantityError('1GiGi')).toBe("unable to parse quantity's suffix");
    expect(quantityError('1e999999')).toBe("unable to parse quantity's suffix");
  });

  it('compares, adds and subtracts exactly', () => {
    expect(compareQuantities(q('1Gi'), q('1G'))).toBe(1);
    expect(compareQuantities(q('1'), q('1000m'))).toBe(0);
    expect(formatQuantity(addQuantities(q('100m'), q('950m')))).toBe('1050m');
    expect(formatQuantity(subtractQuantities(q('1Gi'), q('512Mi')))).toBe('512Mi');
    expect(quantityValue(q('1100m'))).toBe(2n);
    expect(quantityMilliValue(q('0.0001'))).toBe(1n);
    expect(quantityValue(q('-1100m'))).toBe(-1n);
  });

  it('round-trips through formatting and parsing', async () => {
    const suffixes = ['', 'n', 'u', 'm', 'k', 'M', 'G', 'Ki', 'Mi', 'Gi', 'e3', 'E-2'];
    await fc.assert(
      fc.property(
        fc.nat(10 ** 7),
        fc.nat(999),
        fc.constantFrom(...suffixes),
        (whole, part, suffix) => {
          const parsed = q(`${whole}.${part}${suffix}`);
          const again = q(formatQuantity(parsed));
          if (parsed.format === 'BinarySI') {
            // Binary quantities are whole bytes. One that is not a multiple of 1024 has no suffix
            // and parses back as decimal, as in Go.
            expect(quantityValue(again)).toBe(quantityValue(parsed));
          } else {
            expect(again.nano).toBe(parsed.nano);
            expect(formatQuantity(again)).toBe(formatQuantity(parsed));
          }
        },
      ),
      { numRuns: 500 },
    );
  });
});
