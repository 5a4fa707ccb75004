// Lists the fields that differ between two values, by path: `spec.containers[main].image`.

export interface ChangedField {
  readonly path: string;
  /** Undefined if the field was added. */
  readonly before: unknown;
  /** Undefined if the field was removed. */
  readonly after: unknown;
}

/** Returns at most `max` changes, in the new value's field order, followed by removed fields. */
export function changedFields(before: unknown, after: unknown, max: number): ChangedField[] {
  const changes: ChangedField[] = [];
  compare('', before, after);
  return changes;

  function compare(path: string, old: unknown, current: unknown): void {
    if (changes.length >= max || old === current) return;
    const oldMembers = membersOf(old);
    const members = membersOf(current);
    if (oldMembers === undefined || members === undefined || oldMembers.isList !== members.isList) {
      changes.push({ path, before: old, after: current });
      return;
    }
    const names = new Set([...members.values.keys(), ...oldMembers.values.keys()]);
    for (const name of names) {
      const memberPath = members.isList ? `${path}[${name}]` : joinPath(path, name);
      compare(memberPath, oldMembers.values.get(name), members.values.get(name));
    }
  }
}

export interface Members {
  readonly isList: boolean;
  readonly values: ReadonlyMap<string, unknown>;
}

/** Returns undefined for a scalar. List items are keyed by name if all have one, else by index. */
export function membersOf(value: unknown): Members | undefined {
  if (typeof value !== 'object' || value === null) return undefined;
  if (!Array.isArray(value)) return { isList: false, values: new Map(Object.entries(value)) };
  const named = new Map(value.map((item: unknown) => [nameOf(item) ?? '', item]));
  const isNamed = named.size === value.length && !named.has('');
  const values = isNamed
    ? named
    : new Map(value.map((item: unknown, index) => [String(index), item]));
  return { isList: true, values };
}

function nameOf(item: unknown): string | undefined {
  if (typeof item !== 'object' || item === null || !('name' in item)) return undefined;
  return typeof item.name === 'string' ? item.name : undefined;
}

/** Appends a key to a path. A key with dots, such as a label key, goes in brackets. */
export const joinPath = (path: string, name: string): string => {
  if (!/^[\w-]+$/.test(name)) return `${path}[${JSON.stringify(name)}]`;
  return path === '' ? name : `${path}.${name}`;
};
