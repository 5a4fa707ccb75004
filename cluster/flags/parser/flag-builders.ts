// Builds the definitions of the most common kinds of flag.
import type { Flag } from '../../../runtime/options/flag-parser.ts';
import { boolean, nonEmpty } from './value-parsers.ts';

/** Defines a flag that takes no value and is off by default. */
export const switchFlag = (help: string): Flag<boolean> => ({
  value: '',
  default: 'false',
  help,
  parse: boolean,
});

/** Defines a flag for a non-empty string without a default. `value` is its placeholder in --help. */
export const textFlag = (value: string, help: string): Flag<string> => ({
  value,
  default: undefined,
  help,
  parse: nonEmpty,
});

export const fileFlag = (help: string): Flag<string> => textFlag('FILE', help);

/** Defines a flag for a comma-separated list. If the flag is repeated, its lists are joined. */
export function listFlag<T>(parse: Flag<T>['parse'], help: string, defaultList?: string): Flag<T> {
  return { value: 'LIST', isRepeated: true, default: defaultList, help, parse };
}
