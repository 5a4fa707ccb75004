// Sorts objects by the field that `--sort-by` names. Quantities are compared by their value.
import type { Json } from '../../apiserver/apimachinery/kube-object.ts';
import { compareQuantities, parseQuantity } from '../../apiserver/apimachinery/quantity.ts';

/** Items without the field come first. Throws if no item has it, which suggests a mistyped path. */
export function sortByField<T>(items: readonly T[], fieldOf: (item: T) => Json | undefined): T[] {
  const entries = items.map((item) => ({ item, field: fieldOf(item) ?? undefined }));
  if (entries.length > 0 && entries.every(({ field }) => field === undefined))
    throw new Error('no object has the field that --sort-by names');
  return entries.sort((a, b) => compareFields(a.field, b.field)).map(({ item }) => item);
}

function compareFields(a: Json | undefined, b: Json | undefined): number {
  if (a === undefined || b === undefined) return Number(b === undefined) - Number(a === undefined);
  if (typeof a === 'object' || typeof b === 'object')
    throw new Error('--sort-by must name a string or a number, not a list or an object');
  const [first, second] = [parseQuantity(a), parseQuantity(b)];
  if (first !== undefined && second !== undefined) return compareQuantities(first, second);
  return Number(a > b) - Number(a < b);
}
