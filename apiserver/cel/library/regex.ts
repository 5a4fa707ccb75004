// The Kubernetes CEL regex library: `find` and `findAll`.
import { goPattern, PatternError } from '../../schema/regex/re2.js';
import { overload, type Library, type Result } from '../checker/declarations.js';
import { Items } from '../interpreter/collections.js';
import { Failure } from '../interpreter/error-value.js';
import { look } from '../interpreter/frame.js';
import { tooDearPattern } from './strings-core.js';

function search(text: string, pattern: string, limit: number): readonly string[] | Failure {
  try {
    return goPattern(pattern).find(text, limit) ?? tooDearPattern;
  } catch (error) {
    if (error instanceof PatternError) return new Failure(`Illegal regex: ${error.message}`);
    throw error;
  }
}

/** The work units charged for an abandoned search, which has used a whole time slice. */
const effortOfDearSearch = 50_000;
const matchesPerLook = 2;

const findAll = (text: string, pattern: string, limit = -1n): Result => {
  const found = search(text, pattern, limit < 0n ? Infinity : Number(limit));
  if (found === tooDearPattern) look(effortOfDearSearch);
  else if (!(found instanceof Failure)) look(found.length / matchesPerLook);
  return found instanceof Failure ? found : new Items(found);
};

const find = (text: string, pattern: string): Result => {
  const found = search(text, pattern, 1);
  return found instanceof Failure ? found : (found[0] ?? '');
};

export const patterns: Library = {
  find: [overload('string_find_string', 'string.(string) -> string', find)],
  findAll: [
    overload('string_find_all_string', 'string.(string) -> list<string>', findAll),
    overload('string_find_all_string_int', 'string.(string, int) -> list<string>', findAll),
  ],
};
