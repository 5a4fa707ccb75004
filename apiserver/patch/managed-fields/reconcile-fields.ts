// Updates a field set after a schema change, such as a CRD update. If a granular map or list has
// become atomic, every manager that owned part of it now owns all of it. The reverse needs no
// change: the manager keeps the field itself.
import type { Type } from '../../apimachinery/compiled-type.ts';
import {
  childElements,
  childSet,
  copyNode,
  emptySet,
  isEmpty,
  type FieldSet,
  type MutableFieldSet,
} from './field-set.ts';
import { fieldName, isField } from './path-element.ts';

/** Returns `set` itself if nothing changed. */
export function reconcileFields(type: Type, set: FieldSet): FieldSet {
  let changed: MutableFieldSet | undefined;
  for (const element of childElements(set)) {
    const node = childSet(set, element);
    if (isEmpty(node)) continue;
    const inner = isField(element) ? childType(type, fieldName(element)) : type.list?.item;
    if (inner === undefined) continue;
    const reconciled = reconcileNode(inner, node);
    if (reconciled !== node) (changed ??= copyNode(set))[element] = reconciled;
  }
  return changed ?? set;
}

function reconcileNode(type: Type, node: FieldSet): FieldSet {
  const [first] = childElements(node);
  if (first === undefined) return node;
  const isAtomic = isField(first) ? type.map?.isAtomic : type.list?.kind === 'atomic';
  // An empty node is a leaf, so the field itself is in the set.
  return isAtomic === true ? emptySet : reconcileFields(type, node);
}

const childType = ({ map }: Type, name: string): Type | undefined =>
  map?.fields.get(name)?.type ?? map?.valueType;
