// Rejects atomic lists, maps and structs in a policy's ApplyConfiguration, as kube-apiserver does.
// They would replace existing values that the policy's author may not know about.
import { isJsonObject, type Json } from '../../apimachinery/kube-object.ts';
import type { Type } from '../../apimachinery/compiled-type.ts';

/** The maximum number of paths listed in the error. */
const maxReportedPaths = 100;

export function rejectAtomicFields(type: Type, value: Json): void {
  const found: string[] = [];
  for (const path of atomicFieldPaths(type, value, '')) {
    found.push(path);
    if (found.length === maxReportedPaths) break;
  }
  if (found.length > 0)
    throw new Error(
      `invalid ApplyConfiguration: may not mutate atomic arrays, maps or structs: ${found.join(', ')}`,
    );
}

function* atomicFieldPaths({ map, list }: Type, value: Json, path: string): Generator<string> {
  if (Array.isArray(value) && list !== undefined) {
    if (list.kind === 'atomic') yield path;
    for (const [index, item] of value.entries())
      yield* atomicFieldPaths(list.item, item, `${path}[${index}]`);
  } else if (isJsonObject(value) && map !== undefined) {
    if (map.isAtomic) yield path;
    for (const [name, fieldValue] of Object.entries(value)) {
      const type = map.fields.get(name)?.type;
      if (type !== undefined && fieldValue !== undefined)
        yield* atomicFieldPaths(type, fieldValue, `${path}.${name}`);
    }
  }
}
