// Tests RFC 3339 parsing and formatting, and Go-compatible error messages.
import {
  formatMicroTime,
  formatTime,
  isRfc3339,
  parseTime,
  timeError,
} from '../../../apiserver/apimachinery/time.ts';

describe('times', () => {
  it('prints seconds and microseconds in UTC', () => {
    const ms = Date.UTC(2026, 0, 2, 3, 4, 5, 678);
    expect(formatTime(ms)).toBe('2026-01-02T03:04:05Z');
    expect(formatMicroTime(ms)).toBe('2026-01-02T03:04:05.678000Z');
  });

  it.each([
    ['2026-01-02T03:04:05Z', '2026-01-02T03:04:05Z'],
    ['2026-01-02T03:04:05.999Z', '2026-01-02T03:04:05Z'],
    ['2026-01-02T03:04:05+02:00', '2026-01-02T01:04:05Z'],
    ['2024-02-29T23:59:59-01:30', '2024-03-01T01:29:59Z'],
  ])('reads %s', (text, utc) => {
    expect(formatTime(parseTime(text)!)).toBe(utc);
  });

  it('isRfc3339 accepts exactly the strings that parseTime parses', () => {
    for (const month of ['00', '01', '02', '04', '12', '13'])
      for (const day of ['00', '01', '28', '29', '30', '31', '32'])
        for (const clock of ['00:00:00', '23:59:59', '24:00:00', '12:60:00', '12:00:60', '1:00:00'])
          for (const zone of ['Z', '.5Z', '+01:00', '']) {
            const text = `2026-${month}-${day}T${clock}${zone}`;
            expect([text, isRfc3339(text)]).toEqual([text, parseTime(text) !== undefined]);
          }
  });

  it('keeps microseconds through reading and printing', () => {
    const text = '2026-01-02T03:04:05.123456Z';
    expect(formatMicroTime(parseTime(text)!)).toBe(text);
  });

  it.each([
    ['x', 'parsing time "x" as "2006-01-02T15:04:05Z07:00": cannot parse "x" as "2006"'],
    [
      '2026-01-02',
      'parsing time "2026-01-02" as "2006-01-02T15:04:05Z07:00": cannot parse "" as "T"',
    ],
    ['2026-13-02T03:04:05Z', 'parsing time "2026-13-02T03:04:05Z": month out of range'],
    ['2026-02-30T03:04:05Z', 'parsing time "2026-02-30T03:04:05Z": day out of range'],
    ['2026-01-02T25:04:05Z', 'parsing time "2026-01-02T25:04:05Z": hour out of range'],
    [
      '2026-01-02T03:04:05',
      'parsing time "2026-01-02T03:04:05" as "2006-01-02T15:04:05Z07:00": cannot parse "" as "Z07:00"',
    ],
    ['2026-01-02T03:04:05Zx', 'parsing time "2026-01-02T03:04:05Zx": extra text: "x"'],
    ['', 'parsing time "" as "2006-01-02T15:04:05Z07:00": cannot parse "" as "2006"'],
  ])("reports Go's error message for %p", (text, message) => {
    expect(timeError(text)).toBe(message);
  });

  it('requires exactly six fractional digits in a MicroTime', () => {
    expect(timeError('2026-01-02T03:04:05.000000Z', 'microTime')).toBeUndefined();
    expect(timeError('2026-01-02T03:04:05Z', 'microTime')).toContain(
      'cannot parse "Z" as ".000000"',
    );
  });
});

it.each(['0000', '1969', '2026', '2108', '2110', '9999'])(
  'does not round the last instant of %s into the next year',
  (year) => {
    for (const fraction of ['9999', '99997', '999999', '999999999']) {
      const ms = parseTime(`${year}-12-31T23:59:59.${fraction}Z`) ?? 0;
      expect(formatTime(ms)).toBe(`${year}-12-31T23:59:59Z`);
      expect(formatMicroTime(ms)).toMatch(new RegExp(`^${year}-12-31T23:59:59\\.999\\d{3}Z$`));
    }
  },
);
