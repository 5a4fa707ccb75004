// Definitions for etcd and kube-apiserver flags that frontdesk does not implement. Most are
// ignored. Flags that affect security or discovery are rejected instead.
import type { Flag } from '../runtime/options/flag-parser.ts';

/** Defines an ignored flag. `value` is its placeholder in --help, or '' for a boolean flag. */
export const ignoredFlag = (value: string, help = 'Accepted and not used.'): Flag<string> => ({
  value,
  default: undefined,
  help,
  parse: (text) => text,
});

export const rejectedFlag = (value: string): Flag<string> => ({
  value,
  default: undefined,
  help: 'Not implemented. Any value other than empty or false is an error.',
  // A later empty value must not hide an earlier one that asks for the feature.
  isRepeated: value !== '',
  parse: (text) => {
    if (text.split(',').some((item) => item !== '' && item !== 'false'))
      throw new Error('not implemented');
    return text;
  },
});

/** Defines a flag that accepts only the values that match frontdesk's fixed behavior. */
export const restrictedFlag = (...accepted: readonly string[]): Flag<string> => ({
  value: 'VALUE',
  default: undefined,
  help: `Accepted values: ${accepted.join(', ')}. Others are not implemented.`,
  parse: (text) => {
    if (!accepted.includes(text)) throw new Error('not implemented');
    return text;
  },
});
