import { UsageError } from '../../../cluster/flags/config.ts';
import { parsePointInTime } from '../../../cli/history/parse-time.ts';

const now = new Date(2026, 0, 2, 12, 30, 0);
const timeOf = (text: string): Date | undefined => {
  const parsed = parsePointInTime(text, now);
  return parsed.type === 'time' ? parsed.time : undefined;
};

describe('the time argument of frontdesk at', () => {
  it('accepts a revision or "now"', () => {
    expect(parsePointInTime('1234', now)).toEqual({ type: 'revision', revision: 1234 });
    expect(parsePointInTime('now', now)).toEqual({ type: 'now' });
  });

  it('accepts a duration before now', () => {
    expect(timeOf('10m')).toEqual(new Date(2026, 0, 2, 12, 20, 0));
    expect(timeOf('1h30m')).toEqual(new Date(2026, 0, 2, 11, 0, 0));
  });

  it('accepts a time of day, and uses yesterday if it is in the future', () => {
    expect(timeOf('12:05')).toEqual(new Date(2026, 0, 2, 12, 5, 0));
    expect(timeOf('9:05:07')).toEqual(new Date(2026, 0, 2, 9, 5, 7));
    expect(timeOf('14:30')).toEqual(new Date(2026, 0, 1, 14, 30, 0));
  });

  it('accepts an RFC 3339 timestamp', () => {
    expect(timeOf('2026-01-01T00:00:00Z')).toEqual(new Date(Date.UTC(2026, 0, 1)));
  });

  it.each(['', '0', '-5', '-10m', '0s', '25:00', '12:60', '3 o clock', '2026-13-45'])(
    'rejects %j',
    (text) => {
      expect(() => parsePointInTime(text, now)).toThrow(UsageError);
    },
  );
});
