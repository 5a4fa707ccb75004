// Compares two versions of an object as YAML, and keeps the changed lines with their parent keys.
import { isDeepStrictEqual } from 'node:util';
import { diffArrays } from 'diff';
import { isJsonObject, type Json } from '../../apiserver/apimachinery/kube-object.ts';
import { stringifyYaml } from '../../apiserver/apimachinery/yaml/writer.ts';

const contextLines = 2;
const maxLines = 300;
const maxLineLength = 1000;
/** A comparison of more lines than this can take seconds. */
const maxComparedLines = 3000;

/**
 * Returns lines in the format of `ObjectChange.diff`.
 * @param before Undefined for a new object.
 * @param redact It is called after all decoding, which could otherwise reveal a value.
 */
export function yamlDiff(
  before: Json | undefined,
  after: Json,
  redact: (object: Json) => Json,
): string {
  const toLines = (object: Json): string[] =>
    stringifyYaml(redact(toReadable(object)))
      .trimEnd()
      .split('\n');
  const old = before === undefined ? [] : toLines(before);
  const next = toLines(after);
  if (Math.min(old.length, next.length) > maxComparedLines)
    return '@The object is too large to compare.';
  const lines = diffArrays(old, next).flatMap(({ added, removed, value }) => {
    const sign = added ? '+' : removed ? '-' : ' ';
    return value.map((line) => sign + line);
  });
  const kept = withContext(lines).map((line) =>
    line.length > maxLineLength ? `${line.slice(0, maxLineLength)}…` : line,
  );
  if (kept.length === 0)
    return isDeepStrictEqual(toReadable(before ?? {}), toReadable(after))
      ? '@Only managedFields or the last applied configuration changed.'
      : '@Only hidden values changed.';
  const rest =
    kept.length > maxLines ? [`@${kept.length - maxLines} more lines are left out.`] : [];
  return [...kept.slice(0, maxLines), ...rest].join('\n');
}

/** Leaves out the fields that repeat the object, and spreads JSON in annotations over lines. */
function toReadable(object: Json): Json {
  if (!isJsonObject(object) || !isJsonObject(object['metadata'])) return {};
  const { annotations } = object['metadata'];
  const entries = Object.entries(isJsonObject(annotations) ? annotations : {})
    .filter(([key]) => key !== 'kubectl.kubernetes.io/last-applied-configuration')
    .map(([key, value]): [string, Json] => [key, indentJson(value ?? null)]);
  const metadata = {
    ...object['metadata'],
    annotations: entries.length > 0 ? Object.fromEntries(entries) : undefined,
    managedFields: undefined,
    resourceVersion: undefined,
  };
  return { ...object, metadata };
}

function indentJson(value: Json): Json {
  if (typeof value !== 'string' || !value.startsWith('{')) return value;
  try {
    return JSON.stringify(JSON.parse(value), undefined, 2);
  } catch {
    return value;
  }
}

/** The dash of a list item counts as one column, so that the item is a parent of its fields. */
function depthOf(line: string): number {
  const column = line.slice(1).search(/\S|$/);
  return line.startsWith('- ', column + 1) ? column + 1 : column;
}

function withContext(lines: readonly string[]): string[] {
  const isChanged = (line: string): boolean => !line.startsWith(' ');
  const kept: string[] = [];
  // Going backwards, a line is a parent if it is indented less than the last line that was kept.
  let depth = 0;
  for (let index = lines.length - 1; index >= 0; index--) {
    const line = lines[index] ?? '';
    const near = lines.slice(Math.max(0, index - contextLines), index + contextLines + 1);
    if (near.some(isChanged) || depthOf(line) < depth) {
      kept.push(line);
      depth = depthOf(line);
    } else if (kept.length > 0 && kept.at(-1) !== '@…') kept.push('@…');
  }
  if (kept.at(-1) === '@…') kept.pop();
  return kept.reverse();
}
