// Reads the durations that the test controls take: milliseconds, or strings as in the flags.
import { parseGoDuration } from '../../apiserver/apimachinery/duration.ts';
import { formatOptionValue } from '../../runtime/options/option-validation.ts';
import { didYouMean } from '../../runtime/text/suggest.ts';
import { ClusterError } from '../cluster-error.ts';

/** Returns undefined unless the value is a duration of zero or more. */
export function toMs(value: unknown): number | undefined {
  const ms = typeof value === 'string' ? parseGoDuration(value) : value;
  return typeof ms === 'number' && Number.isFinite(ms) && ms >= 0 ? ms : undefined;
}

/** Validates options that are all durations, and fills in the defaults. */
export function readDurations<K extends string>(
  method: string,
  options: unknown,
  defaults: Record<K, number>,
): Record<K, number> {
  if (typeof options !== 'object' || options === null)
    throw new ClusterError(
      `${method}() expects an options object, not ${formatOptionValue(options)}`,
    );
  const durations: Record<string, number> = {};
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined) continue;
    if (!Object.hasOwn(defaults, name)) {
      const advice = didYouMean(`${name}Ms`, Object.keys(defaults));
      throw new ClusterError(`${method}() does not take the option "${name}"${advice}`);
    }
    const ms = toMs(value);
    if (ms === undefined)
      throw new ClusterError(
        `${name} must be milliseconds, not ${formatOptionValue(value)} (or a duration such as "30s")`,
      );
    durations[name] = ms;
  }
  return { ...defaults, ...durations };
}
