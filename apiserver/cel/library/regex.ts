// The Kubernetes CEL regex library: `find` and `findAll`.
import { goPattern, PatternError } from '../../schema/regex/re2.ts';
import { overload, type Library, type CelResult } from '../checker/declarations.ts';
import { ArrayList } from '../interpreter/collections.ts';
import { CelError } from '../interpreter/values.ts';
import { chargeTraversal } from '../interpreter/frame.ts';
import { regexTooExpensive } from './strings-core.ts';

function search(text: string, pattern: string, limit: number): readonly string[] | CelError {
  try {
    return goPattern(pattern).find(text, limit) ?? regexTooExpensive;
  } catch (error) {
    if (error instanceof PatternError) return new CelError(`Illegal regex: ${error.message}`);
    throw error;
  }
}

/** The work units charged for an abandoned search, which has used a whole time slice. */
const abandonedSearchWorkUnits = 50_000;
const matchesPerWorkUnit = 2;

const findAll = (text: string, pattern: string, limit = -1n): CelResult => {
  const found = search(text, pattern, limit < 0n ? Infinity : Number(limit));
  if (found === regexTooExpensive) chargeTraversal(abandonedSearchWorkUnits);
  else if (!(found instanceof CelError)) chargeTraversal(found.length / matchesPerWorkUnit);
  return found instanceof CelError ? found : new ArrayList(found);
};

const find = (text: string, pattern: string): CelResult => {
  const found = search(text, pattern, 1);
  return found instanceof CelError ? found : (found[0] ?? '');
};

export const regexLibrary: Library = {
  find: [overload('string_find_string', 'string.(string) -> string', find)],
  findAll: [
    overload('string_find_all_string', 'string.(string) -> list<string>', findAll),
    overload('string_find_all_string_int', 'string.(string, int) -> list<string>', findAll),
  ],
};
