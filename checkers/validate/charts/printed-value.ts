// Finds the chart value that a template line has printed into a field, without running Helm again.
// For example, the output has `resources.limits.memory: 1.2Gi`, from the line
// `{{- toYaml .Values.resources | nindent 12 }}`. The search narrows the values down in steps:
//
// 1. It takes the values that equal the content, `1.2Gi`, and have a fitting key, here `memory`.
// 2. It keeps those at or below a path that the line reads, here `resources`. For an action such as
//    `toYaml`, this step is skipped if it would leave no value.
// 3. If several remain, the keys above them decide: `limits.memory` fits, and `requests.memory`
//    does not.
import { equalJson } from '../../../apiserver/apimachinery/json/json.ts';
import type { Json } from '../../../apiserver/apimachinery/kube-object.ts';
import {
  isSamePath,
  isWithin,
  parentOf,
  type FieldPath,
  memberAt,
} from '../../../client/diagnostics/problem.ts';
import type { CaseValues, ChartValue } from './case-values.ts';
import type { PrintingLine } from './template-outline.ts';
import { textOf, type TemplateLine } from './template-text.ts';

/** A field of Helm's output. */
interface PrintedField {
  readonly path: FieldPath;
  readonly content: Json | undefined;
}

/** Returns undefined if no value fits, or if unrelated values fit equally well. */
export function findPrintedValue(
  field: PrintedField,
  { line, isInserted }: PrintingLine,
  values: CaseValues,
): ChartValue | undefined {
  const readPaths = listReadPaths(line, values);
  const hasFittingKey = ({ path }: ChartValue): boolean => {
    const key = path.at(-1);
    const isListItem = typeof key === 'number';
    // A list item has no key to compare. A value that the line names in full fits under any key.
    if (isListItem || readPaths.some((it) => isSamePath(path, it))) return true;
    // An action that inserts whole lines, such as `toYaml`, copies the key along with its value.
    // Any other action must name the key, as `{{ .size }}` does.
    return isInserted ? key === field.path.at(-1) : textOf(line).includes(`.${key ?? ''}`);
  };
  const equalValues = values
    .list()
    .filter((it) => isPrintedAs(it.value, field.content) && hasFittingKey(it))
    .filter((it) => !isInReplacedList(it, values));
  const readValues = equalValues.filter(({ path }) => readPaths.some((it) => isWithin(path, it)));
  // An action such as `toYaml $resources` does not show what it reads, so any equal value may fit.
  const candidates = isInserted && readValues.length === 0 ? equalValues : readValues;
  const closest = narrowByParentKeys(candidates, field.path);
  const parents = new Set(closest.map(({ path }) => parentOf(path).join('.')));
  if (parents.size > 1) return undefined;
  // Several values with one parent are usually equal list items, and the last is the duplicate.
  return closest.at(-1);
}

/**
 * Whether a value is in a list that another values file has replaced. Helm does not merge lists, so
 * if the default `env` has three items and the user's has one, the default's `env[2]` is never
 * printed.
 */
function isInReplacedList({ path }: ChartValue, values: CaseValues): boolean {
  const listDepth = path.findIndex((key) => typeof key === 'number');
  if (listDepth < 0) return false;
  const list = values.find(path.slice(0, listDepth));
  return memberAt(list?.value, path.slice(listDepth)) === undefined;
}

/**
 * Keeps the values whose parent key equals the field's parent key. While several values remain, it
 * does the same with the next key above.
 */
function narrowByParentKeys(values: ChartValue[], fieldPath: FieldPath): ChartValue[] {
  let remaining = values;
  for (let depth = 2; remaining.length > 1 && depth <= fieldPath.length; depth++)
    remaining = remaining.filter(({ path }) => path.at(-depth) === fieldPath.at(-depth));
  return remaining;
}

/** Compares scalars as text, because a template may print the number 80 as "80", or the reverse. */
const isPrintedAs = (value: Json, printed: Json | undefined): boolean =>
  typeof value === 'object' || typeof printed === 'object'
    ? equalJson(value, printed)
    : String(value) === String(printed);

/**
 * Returns the paths below `.Values` that a line reads. A line such as `{{ toYaml . }}` names none,
 * and reads the value of the nearest `with` or `range` above it.
 */
function listReadPaths(line: TemplateLine, values: CaseValues): FieldPath[] {
  const { template } = line;
  const namedPaths = values.listPathsIn(textOf(line), template);
  if (namedPaths.length > 0) return namedPaths;
  const blockStart = template.lines
    .slice(0, line.line)
    .findLast((it) => /\b(?:with|range) .*\.Values\./.test(it));
  return values.listPathsIn(blockStart ?? '', template);
}
