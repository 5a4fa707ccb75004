// The string functions of the CEL standard library.
import { goPattern, PatternError } from '../../schema/regex/re2.js';
import { overload, type Library, type Result } from '../checker/declarations.js';
import { Failure } from '../interpreter/error-value.js';
import { firstPlace } from './substring-search.js';

export const tooDearPattern = new Failure('regular expression is too expensive for this input');

export function matches(text: string, pattern: string): Result {
  try {
    return goPattern(pattern).matches(text) ?? tooDearPattern;
  } catch (error) {
    if (error instanceof PatternError) return new Failure(error.message);
    throw error;
  }
}

export const texts: Library = {
  contains: [
    overload(
      'contains_string',
      'string.(string) -> bool',
      (text: string, part: string) => firstPlace(text, part) >= 0,
    ),
  ],
  endsWith: [
    overload('ends_with_string', 'string.(string) -> bool', (text: string, part: string) =>
      text.endsWith(part),
    ),
  ],
  startsWith: [
    overload('starts_with_string', 'string.(string) -> bool', (text: string, part: string) =>
      text.startsWith(part),
    ),
  ],
  matches: [
    overload('matches', '(string, string) -> bool', matches),
    overload('matches_string', 'string.(string) -> bool', matches),
  ],
};
