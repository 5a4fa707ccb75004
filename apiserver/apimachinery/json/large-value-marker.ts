// What came in a long answer of somebody else: to find out how large such an object is takes as long as a step of work on it.
import type { Json } from '../kube-object.js';

const fromLongAnswers = new WeakSet<object>();

export function noteLongAnswer(value: Json): void {
  if (typeof value === 'object' && value !== null) fromLongAnswers.add(value);
}

export const isFromLongAnswer = (value: Json): boolean =>
  typeof value === 'object' && value !== null && fromLongAnswers.has(value);
