// Ranks a chart's values by how likely each is to have caused an error in Helm's output.
// chart-placement.ts then tests the first few by rendering the chart again.
//
// For example, the line `type: {{ .Values.service.type }}` has printed the invalid
// `spec.type: Clusterip`. The value `service.type: Clusterip` ranks first: it has the same content,
// the line reads it, and its last key is that of the field. A value whose content does not resemble
// the field's is never a suspect.
import { isEmpty } from '../../../apiserver/apimachinery/field-accessors.ts';
import { equalJson } from '../../../apiserver/apimachinery/json/json.ts';
import { isJsonObject, type Json } from '../../../apiserver/apimachinery/kube-object.ts';
import {
  isWithin,
  memberAt,
  needsQuotes,
  type FieldPath,
  type Problem,
} from '../../../client/diagnostics/problem.ts';
import { mayBreakName } from '../deployed/delivery-causes.ts';
import type { ChartValue } from './case-values.ts';
import { listValuePaths } from './template-text.ts';

/**
 * The points that a value scores for each sign that it is the cause. `countSharedKeys` adds more.
 */
const points = {
  equalContent: 6,
  /** The field contains the value, which is not valid in a name: `My_App` in `My_App-db`. */
  invalidPartOfString: 3,
  /** The value is a map, and the field has every key of that map. */
  partOfMap: 2,
  /** The line reads the value or one of its ancestors, as in `.Values.image`. */
  readByLine: 4,
  /** The value's key occurs in the line, or is also the key of the field. */
  relatedKey: 2,
};

/**
 * Whether a field is empty, or looks as if a template had printed an empty value into it. Examples
 * are the image `:1.0`, the name `web-`, and Go's `<nil>` and `<no value>`.
 */
export const looksEmpty = (value: Json | undefined): boolean =>
  isEmpty(value ?? null) ||
  (typeof value === 'string' && /^[-:/.]|[-:/.]$|<nil>|<no value>/.test(value));

/** The template line that has printed the faulty field. */
interface FaultyLine {
  readonly text: string;
  /** Whether an action such as `toYaml` has printed the key too, and not only its value. */
  readonly isInserted: boolean;
}

/**
 * Returns the values that resemble the faulty field, the closest first.
 * @param object The rendered object that has the `problem`.
 */
export function listSuspects(
  object: Json | undefined,
  problem: Problem,
  values: readonly ChartValue[],
  { text: lineText, isInserted }: FaultyLine,
): ChartValue[] {
  // `fieldPath` leads to the faulty field, or to its nearest existing ancestor if the field is
  // missing.
  const lastExistingIndex = problem.path.findLastIndex(
    (_, end) => memberAt(object, problem.path.slice(0, end + 1)) !== undefined,
  );
  const fieldPath = problem.path.slice(0, lastExistingIndex + 1);
  const content = memberAt(object, fieldPath);
  // No value is at fault if the template has misspelled the key, or has left out `quote`. Neither
  // applies to a field that an action such as `toYaml` has inserted.
  const hasMisspelledKey =
    problem.code === 'unknown-field' && lineText.includes(`${String(fieldPath.at(-1))}:`);
  if (!isInserted && (hasMisspelledKey || needsQuotes(problem))) return [];

  const scoreOf = ({ path, value }: ChartValue): number => {
    const resemblance = resemblanceOf(value, content, problem);
    if (resemblance === 0) return 0;
    const lastKey = path.findLast((key) => typeof key === 'string') ?? '';
    const sharedKeyCount = countSharedKeys(path, fieldPath);
    const hasRelatedKey = lineText.includes(`.${lastKey}`) || sharedKeyCount > 0;
    // A chart has many empty values, so empty content alone does not make one a suspect.
    if (looksEmpty(content) && !hasRelatedKey) return 0;
    const isReadByLine = listValuePaths(lineText).some((readPath) => isWithin(path, readPath));
    return (
      resemblance +
      sharedKeyCount +
      (hasRelatedKey ? points.relatedKey : 0) +
      (isReadByLine ? points.readByLine : 0)
    );
  };
  const scored = values
    .map((value) => ({ value, score: scoreOf(value) }))
    .filter(({ score }) => score > 0);
  return scored.sort((a, b) => b.score - a.score).map(({ value }) => value);
}

/** Scores how likely it is that a value has become the content of the faulty field. */
function resemblanceOf(value: Json, content: Json | undefined, { code }: Problem): number {
  if (equalJson(value, content)) return points.equalContent;
  // Helm may have merged a map with that of the defaults.
  if (isJsonObject(value) && isJsonObject(content))
    return Object.keys(value).length > 0 && Object.keys(value).every((key) => key in content)
      ? points.partOfMap
      : 0;
  // An empty string that is printed without quotes becomes a null in YAML.
  if (typeof value === 'object' || typeof content === 'object')
    return value === '' && content === null ? points.equalContent : 0;
  const text = String(value);
  // A number or a boolean is not blamed for a wrong type. If 80 is printed as "80", the template's
  // `quote` is at fault.
  if (text === String(content))
    return code === 'wrong-type' && typeof value !== 'string' ? 0 : points.equalContent;
  return text !== '' && String(content).includes(text) && mayBreakName(text)
    ? points.invalidPartOfString
    : 0;
}

/**
 * Counts the keys that two paths share at their ends. Any two list indexes count as equal, so
 * `extraEnv[0].name` and `env[2].name` share two keys.
 */
function countSharedKeys(a: FieldPath, b: FieldPath): number {
  const isSameKey = (x: unknown, y: unknown): boolean =>
    x === y || (typeof x === 'number' && typeof y === 'number');
  const count = a.toReversed().findIndex((key, index) => !isSameKey(key, b.at(-1 - index)));
  return count < 0 ? a.length : count;
}
