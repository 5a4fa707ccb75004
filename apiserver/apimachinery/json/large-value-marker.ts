// Marks values parsed from a large external response. Measuring such a value later would take as
// long as one step of incremental work on it.
import type { Json } from '../kube-object.ts';

const largeValues = new WeakSet<object>();

export function markLargeValue(value: Json): void {
  if (typeof value === 'object' && value !== null) largeValues.add(value);
}

export const isMarkedLarge = (value: Json): boolean =>
  typeof value === 'object' && value !== null && largeValues.has(value);
