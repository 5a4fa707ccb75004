// Marks values parsed from a large external response. Measuring such a value later would take as
// long as one step of incremental work on it.
import type { Json } from '../kube-object.js';

const fromLongAnswers = new WeakSet<object>();

export function noteLongAnswer(value: Json): void {
  if (typeof value === 'object' && value !== null) fromLongAnswers.add(value);
}

export const isFromLongAnswer = (value: Json): boolean =>
  typeof value === 'object' && value !== null && fromLongAnswers.has(value);
