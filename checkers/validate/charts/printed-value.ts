// Finds the chart value that a template line has printed into a field, without running Helm again.
// It starts with all values that equal the field's content, and narrows them down step by step.
import { equalJson } from '../../../apiserver/apimachinery/json/json.js';
import type { Json } from '../../../apiserver/apimachinery/kube-object.js';
import {
  isSamePath,
  isWithin,
  parentOf,
  type FieldPath,
  memberAt,
} from '../../../client/diagnostics/problem.js';
import type { CaseValues, ChartValue } from './case-values.js';
import type { PrintingLine } from './template-outline.js';
import { textOf, type TemplateLine } from './template-text.js';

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
    if (isListItem || readPaths.some((it) => isSamePath(path, it))) return true;
    // `toYaml` copies the key along with its value. Other actions name it, as `{{ .size }}` does.
    return isInserted ? key === field.path.at(-1) : textOf(line).includes(`.${key ?? ''}`);
  };
  const equal = values
    .list()
    .filter((it) => isPrintedAs(it.value, field.content) && hasFittingKey(it))
    .filter((it) => !isInReplacedList(it, values));
  const read = equal.filter(({ path }) => readPaths.some((it) => isWithin(path, it)));
  // An action such as `toYaml $resources` does not show what it reads, so any equal value may fit.
  const candidates = isInserted && read.length === 0 ? equal : read;
  const closest = narrowByParentKeys(candidates, field.path);
  const parents = new Set(closest.map(({ path }) => parentOf(path).join('.')));
  if (parents.size > 1) return undefined;
  // If one list has two equal items, the later one is the duplicate.
  return closest.at(-1);
}

/** Helm replaces a list as a whole, so the further items of a longer default are never printed. */
function isInReplacedList({ path }: ChartValue, values: CaseValues): boolean {
  const listDepth = path.findIndex((key) => typeof key === 'number');
  if (listDepth < 0) return false;
  const list = values.find(path.slice(0, listDepth));
  return memberAt(list?.value, path.slice(listDepth)) === undefined;
}

/** `limits.memory` and `requests.memory` are often equal, so the keys above them decide. */
function narrowByParentKeys(values: ChartValue[], fieldPath: FieldPath): ChartValue[] {
  let remaining = values;
  for (let depth = 2; remaining.length > 1 && depth <= fieldPath.length; depth++)
    remaining = remaining.filter(({ path }) => path.at(-depth) === fieldPath.at(-depth));
  return remaining;
}

/** A template may quote a number, or print a string without quotes. */
const isPrintedAs = (value: Json, printed: Json | undefined): boolean =>
  typeof value === 'object' || typeof printed === 'object'
    ? equalJson(value, printed)
    : String(value) === String(printed);

/** A line such as `{{ toYaml . }}` names no value, and reads that of the `with` or `range` above it. */
function listReadPaths(line: TemplateLine, values: CaseValues): FieldPath[] {
  const { template } = line;
  const own = values.listPathsIn(textOf(line), template);
  if (own.length > 0) return own;
  const opening = template.lines
    .slice(0, line.line)
    .findLast((it) => /\b(?:with|range) .*\.Values\./.test(it));
  return values.listPathsIn(opening ?? '', template);
}
