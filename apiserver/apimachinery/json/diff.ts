// Which fields differ between two values of a key, as paths a reader knows: `spec.containers[main].image`.

export interface ChangedField {
  readonly path: string;
  /** Undefined: was not there. */
  readonly before: unknown;
  /** Undefined: is gone. */
  readonly after: unknown;
}

/** At most `max` of them, in the order of the new value's members, then what is gone. */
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
      const below = members.isList ? `${path}[${name}]` : joined(path, name);
      compare(below, oldMembers.values.get(name), members.values.get(name));
    }
  }
}

export interface Members {
  readonly isList: boolean;
  readonly values: ReadonlyMap<string, unknown>;
}

/** Undefined for what has none. Items of a list go by their names where all have one, else by their places. */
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

/** A key with dots in it, such as a label's, stands in brackets. */
const joined = (path: string, name: string): string => {
  if (!/^[\w-]+$/.test(name)) return `${path}[${JSON.stringify(name)}]`;
  return path === '' ? name : `${path}.${name}`;
};
