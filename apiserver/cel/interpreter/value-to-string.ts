// Converts CEL values to strings.
import { runtimeTypeName } from '../checker/types.ts';
import { durationToString, timestampToString } from './time-parsing.ts';
import { Duration, Timestamp, TypeValue, Uint, type CelValue } from './values.ts';

export function valueToString(value: CelValue): string {
  if (value instanceof Uint) return String(value.value);
  if (value instanceof Timestamp) return timestampToString(value);
  if (value instanceof Duration) return durationToString(value);
  if (value instanceof TypeValue) return runtimeTypeName(value.type);
  if (value instanceof Uint8Array) return Buffer.from(value).toString();
  return typeof value === 'object' ? '' : String(value);
}

/** Formats a double as Go does: `1e+06`, `-Inf`. */
export function doubleToString(value: number): string {
  if (Number.isNaN(value)) return 'NaN';
  if (!Number.isFinite(value)) return value > 0 ? '+Inf' : '-Inf';
  if (Object.is(value, -0)) return '-0';
  const [digits = '', exponent = ''] = value.toExponential().split('e');
  if (Number(exponent) >= -4 && Number(exponent) < 6) return String(value);
  return `${digits}e${exponent.replace(/^([+-])(\d)$/, '$10$2')}`;
}
