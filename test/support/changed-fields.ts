// Compares two settings objects, to show that an option sets its own field and no other.
import { isDeepStrictEqual } from 'node:util';

const isRecord = (value): boolean => value?.constructor === Object;

/** Returns each value of `after` that differs from `before`, by its dotted path. */
export function changedFields(before, after, path: string[] = []): Record<string, unknown> {
  if (isDeepStrictEqual(before, after)) return {};
  if (!isRecord(before) || !isRecord(after)) return { [path.join('.')]: after };
  const changes = Object.keys({ ...before, ...after }).map((key) =>
    changedFields(before[key], after[key], [...path, key]),
  );
  return Object.assign({}, ...changes);
}
