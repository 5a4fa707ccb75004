// Rows for flags of the programs that this one stands in for, and that have no effect here: most are accepted; those that would
// protect something or are to find something are refused rather than taken and not kept.
import type { Flag } from '../apiserver/flags/parser/parse.js';

/** `value` as in Flag: what stands for it in --help; '' = a switch. */
export const unused = (value: string, help = 'accepted and not used'): Flag<string> => ({
  value,
  fallback: undefined,
  help,
  parse: (text) => text,
});

export const refused = (value: string): Flag<string> => ({
  value,
  fallback: undefined,
  help: 'not implemented: refused unless empty or false',
  // A later empty value must not hide an earlier one that asks for the feature.
  isRepeated: value !== '',
  parse: (text) => {
    if (text.split(',').some((item) => item !== '' && item !== 'false'))
      throw new Error('not implemented');
    return text;
  },
});

/** One with a few values, some of which ask for no more than what is done anyway. */
export const onlyOf = (...accepted: readonly string[]): Flag<string> => ({
  value: 'VALUE',
  fallback: undefined,
  help: `accepted: ${accepted.join(', ')}; others are not implemented`,
  parse: (text) => {
    if (!accepted.includes(text)) throw new Error('not implemented');
    return text;
  },
});
