import { parseDurationFormat } from '../../../../../apiserver/schema/structural/value-validation/duration-format.ts';

it.each([
  ['1.5h', 5_400],
  ['5 days', 432_000],
  ['P1D', 86_400],
  ['1d 2h', 93_600],
  ['1 week, 2 minutes and 3 seconds', 604_923],
])('parseDurationFormat reads "%s" as %d seconds', (text, seconds) => {
  expect(Number(parseDurationFormat(text))).toBe(seconds * 1e9);
});
