// Rejects atomic lists, maps and structs in a policy's ApplyConfiguration, as kube-apiserver does.
// They would replace existing values that the policy's author may not know about.
import { isJsonObject, type Json } from '../../apimachinery/kube-object.js';
import type { Type } from '../../apimachinery/compiled-type.js';

/** The maximum number of paths listed in the error. */
const shownMax = 100;

export function refuseAtomicParts(type: Type, value: Json): void {
  const found: string[] = [];
  for (const path of atomicParts(type, value, '')) if (found.push(path) === shownMax) break;
  if (found.length > 0)
    throw new Error(
      `invalid ApplyConfiguration: may not mutate atomic arrays, maps or structs: ${found.join(', ')}`,
    );
}

function* atomicParts({ map, list }: Type, value: Json, path: string): Generator<string> {
  if (Array.isArray(value) && list !== undefined) {
    if (list.kind === 'atomic') yield path;
    for (const [index, item] of value.entries())
      yield* atomicParts(list.item, item, `${path}[${index}]`);
  } else if (isJsonObject(value) && map !== undefined) {
    if (map.isAtomic) yield path;
    for (const [name, member] of Object.entries(value)) {
      const type = map.fields.get(name)?.type;
      if (type !== undefined && member !== undefined)
        yield* atomicParts(type, member, `${path}.${name}`);
    }
  }
}
