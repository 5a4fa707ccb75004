// Formats a changed field on one line: `spec.replicas: 1 → 2`, `+data.color: "red"`, `-data.color`.
import type { ChangedField } from '../../apiserver/apimachinery/json/diff.js';
import { stringifyJson, toJson } from '../../apiserver/apimachinery/json/json.js';

const valueMax = 60;

export function describeField({ path, before, after }: ChangedField): string {
  if (before === undefined) return `+${path}: ${short(after)}`;
  if (after === undefined) return `-${path}`;
  return `${path}: ${short(before)} → ${short(after)}`;
}

function short(value: unknown): string {
  const text = stringifyJson(toJson(value));
  return text.length <= valueMax ? text : `${text.slice(0, valueMax - 1)}…`;
}
