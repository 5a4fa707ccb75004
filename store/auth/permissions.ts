// Merges the permissions of a user's roles into sorted read and write ranges. The ranges neither
// overlap nor touch, so a request is allowed exactly when a single range contains all of it.
import type { KeyRange } from '../kv.ts';
import type { KeyPermission } from '../member-api.ts';
import { compareKeys, toStringRange, laterEnd, type StringRange } from '../backend/sorted-map.ts';

export type Access = 'read' | 'write';

export interface MergedPermissions {
  readonly read: readonly StringRange[];
  readonly write: readonly StringRange[];
}

export function mergePermissions(permissions: readonly KeyPermission[]): MergedPermissions {
  const rangesFor = (access: Access): readonly StringRange[] =>
    mergeRanges(
      permissions
        // Old etcd versions stored permissions with an empty key. They grant nothing.
        .filter(({ type, key }) => key.length > 0 && (type === access || type === 'readwrite'))
        .map(({ key, end }) => toStringRange(key, end)),
    );
  return { read: rangesFor('read'), write: rangesFor('write') };
}

/** An empty range (one whose end is not after its key) is never allowed. */
export function isAllowed(
  permissions: MergedPermissions,
  access: Access,
  range: KeyRange,
): boolean {
  const { start, end } = toStringRange(range.key, range.end);
  if (end !== undefined && end <= start) return false;
  const ranges = permissions[access];
  let low = 0;
  let high = ranges.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const found = ranges[middle];
    if (found !== undefined && found.start <= start) low = middle + 1;
    else high = middle;
  }
  const last = ranges[low - 1];
  if (last === undefined) return false;
  return last.end === undefined || (end !== undefined && end <= last.end);
}

function mergeRanges(ranges: readonly StringRange[]): readonly StringRange[] {
  const merged: StringRange[] = [];
  for (const range of ranges.toSorted((a, b) => compareKeys(a.start, b.start))) {
    if (range.end !== undefined && range.end <= range.start) continue;
    const last = merged.at(-1);
    if (last === undefined || (last.end !== undefined && last.end < range.start)) {
      merged.push(range);
    } else {
      merged[merged.length - 1] = { start: last.start, end: laterEnd(last.end, range.end) };
    }
  }
  return merged;
}
