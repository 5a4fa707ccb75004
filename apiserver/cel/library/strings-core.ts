// The string functions of the CEL standard library.
import { goPattern, PatternError } from '../../schema/regex/re2.ts';
import { overload, type Library, type CelResult } from '../checker/declarations.ts';
import { CelError } from '../interpreter/values.ts';
import { indexOfSubstring } from './substring-search.ts';

export const regexTooExpensive = new CelError('regular expression is too expensive for this input');

export function matches(text: string, pattern: string): CelResult {
  try {
    return goPattern(pattern).matches(text) ?? regexTooExpensive;
  } catch (error) {
    if (error instanceof PatternError) return new CelError(error.message);
    throw error;
  }
}

export const stringCoreLibrary: Library = {
  contains: [
    overload(
      'contains_string',
      'string.(string) -> bool',
      (text: string, search: string) => indexOfSubstring(text, search) >= 0,
    ),
  ],
  endsWith: [
    overload('ends_with_string', 'string.(string) -> bool', (text: string, search: string) =>
      text.endsWith(search),
    ),
  ],
  startsWith: [
    overload('starts_with_string', 'string.(string) -> bool', (text: string, search: string) =>
      text.startsWith(search),
    ),
  ],
  matches: [
    overload('matches', '(string, string) -> bool', matches),
    overload('matches_string', 'string.(string) -> bool', matches),
  ],
};
