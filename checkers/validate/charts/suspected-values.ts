// Ranks a chart's values by how likely each is to have caused an error in Helm's output.
// chart-placement.ts then tests the first few by rendering the chart again.
import { isEmpty } from '../../../apiserver/apimachinery/field-accessors.js';
import { equalJson } from '../../../apiserver/apimachinery/json/json.js';
import { isJsonObject, type Json } from '../../../apiserver/apimachinery/kube-object.js';
import {
  isWithin,
  memberAt,
  needsQuotes,
  type FieldPath,
  type Problem,
} from '../../../client/diagnostics/problem.js';
import { mayBreakName } from '../deployed/delivery-causes.js';
import type { ChartValue } from './case-values.js';
import { listValuePaths } from './template-text.js';

/** A value scores points for its content and for its name, and one for each key shared with the field. */
const points = {
  equalContent: 6,
  invalidPartOfString: 3,
  partOfMap: 2,
  /** The line reads the value or one of its ancestors, as in `.Values.image`. */
  readByLine: 4,
  /** The value's key occurs in the line, or is also the key of the field. */
  relatedKey: 2,
};

/** Matches what a template makes of an empty value, such as `:1.0` for an image. */
export const looksEmpty = (value: Json | undefined): boolean =>
  isEmpty(value ?? null) ||
  (typeof value === 'string' && /^[-:/.]|[-:/.]$|<nil>|<no value>/.test(value));

/** Returns the values that resemble the faulty field, the closest first. */
export function listSuspects(
  object: Json | undefined,
  problem: Problem,
  values: readonly ChartValue[],
  { text, isInserted }: { text: string; isInserted: boolean },
): ChartValue[] {
  // For a missing field, the values are compared with the map that lacks it.
  const depth = problem.path.findLastIndex(
    (_, end) => memberAt(object, problem.path.slice(0, end + 1)) !== undefined,
  );
  const path = problem.path.slice(0, depth + 1);
  const built = memberAt(object, path);
  // No value is at fault if the template has misspelled the key, or has left out `quote`.
  const isKeyInTemplate =
    problem.code === 'unknown-field' && text.includes(`${String(path.at(-1))}:`);
  if (!isInserted && (isKeyInTemplate || needsQuotes(problem))) return [];
  const scoreOf = (it: ChartValue): number => {
    const key = it.path.findLast((each) => typeof each === 'string') ?? '';
    const resemblance = resemblanceOf(it.value, built, problem);
    const isRelated = text.includes(`.${key}`) || countSharedKeys(it.path, path) > 0;
    if (resemblance === 0 || (looksEmpty(built) && !isRelated)) return 0;
    const isNamed = listValuePaths(text).some((named) => isWithin(it.path, named));
    return (
      resemblance +
      countSharedKeys(it.path, path) +
      (isRelated ? points.relatedKey : 0) +
      (isNamed ? points.readByLine : 0)
    );
  };
  const scored = values
    .map((value) => ({ value, score: scoreOf(value) }))
    .filter(({ score }) => score > 0);
  return scored.sort((a, b) => b.score - a.score).map(({ value }) => value);
}

/** Scores how likely it is that a value has become the content of the faulty field. */
function resemblanceOf(value: Json, built: Json | undefined, { code }: Problem): number {
  if (equalJson(value, built)) return points.equalContent;
  // Helm may have merged a map with that of the defaults.
  if (isJsonObject(value) && isJsonObject(built))
    return Object.keys(value).length > 0 && Object.keys(value).every((key) => key in built)
      ? points.partOfMap
      : 0;
  if (typeof value === 'object' || typeof built === 'object')
    return value === '' && built === null ? points.equalContent : 0;
  const text = String(value);
  // If a number or a boolean has become a string of the wrong type, the template has quoted it.
  if (text === String(built))
    return code === 'wrong-type' && typeof value !== 'string' ? 0 : points.equalContent;
  return text !== '' && String(built).includes(text) && mayBreakName(text)
    ? points.invalidPartOfString
    : 0;
}

/** Counts the last keys that two paths share. Any two indexes count as equal. */
function countSharedKeys(a: FieldPath, b: FieldPath): number {
  const isSame = (x: unknown, y: unknown): boolean =>
    x === y || (typeof x === 'number' && typeof y === 'number');
  const count = a.toReversed().findIndex((key, index) => !isSame(key, b.at(-1 - index)));
  return count < 0 ? a.length : count;
}
