// Formats a changed field on one line: `spec.replicas: 1 → 2`, `+data.color: "red"`, `-data.color`.
import type { ChangedField } from '../../apiserver/apimachinery/json/diff.ts';
import { stringifyJson, toJson } from '../../apiserver/apimachinery/json/json.ts';

const maxValueLength = 60;

export function describeField({ path, before, after }: ChangedField): string {
  if (before === undefined) return `+${path}: ${abbreviate(after)}`;
  if (after === undefined) return `-${path}`;
  return `${path}: ${abbreviate(before)} → ${abbreviate(after)}`;
}

function abbreviate(value: unknown): string {
  const text = stringifyJson(toJson(value));
  return text.length <= maxValueLength ? text : `${text.slice(0, maxValueLength - 1)}…`;
}
