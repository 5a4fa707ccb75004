// Parses Go durations (`1m30s`, `500ms`, `0`), as used in flags and the `timeout` parameter.

const unitMs: Readonly<Record<string, number>> = {
  ns: 1e-6,
  us: 1e-3,
  µs: 1e-3,
  ms: 1,
  s: 1000,
  m: 60_000,
  h: 3_600_000,
};

/** CEL expressions parse user-supplied durations, and 1 MB of `1h1h1h` takes half a second. */
const maxDurationLength = 1_000;

/** Returns the duration in milliseconds, or undefined if the string is invalid. */
export function parseGoDuration(value: string): number | undefined {
  if (value.length > maxDurationLength) return undefined;
  if (/^[-+]?0$/.test(value)) return 0;
  if (!/^[-+]?(?:(?:\d+(?:\.\d*)?|\.\d+)(?:ns|us|\u00b5s|ms|s|m|h))+$/.test(value))
    return undefined;
  const sign = value.startsWith('-') ? -1 : 1;
  let total = 0;
  for (const [, number = '', unit = ''] of value.matchAll(
    /(\d+(?:\.\d*)?|\.\d+)(ns|us|\u00b5s|ms|s|m|h)/g,
  )) {
    total += Number(number) * (unitMs[unit] ?? 0);
  }
  return sign * total;
}
