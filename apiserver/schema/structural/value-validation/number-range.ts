// Decides whether a number fits the type and format of a CRD's field, which Kubernetes checks from
// 1.36 on. It checks the schema's own bounds too, and one that does not fit makes every value invalid.
import { isJsonNumber } from '../../../apimachinery/kube-object.ts';
import type { SchemaNode } from '../../../apimachinery/schema-node.ts';
import type { Release } from '../../../releases/release.ts';
import { numberFormat } from './formats.ts';

/** `format` is a result of `numberFormat`. */
export function fitsType(value: number | bigint, { type }: SchemaNode, format?: string): boolean {
  if (format === 'float') return Number.isFinite(Math.fround(Number(value)));
  if (type !== 'integer') return true;
  if (typeof value === 'bigint' && format !== 'int32') return BigInt.asIntN(64, value) === value;
  if (!Number.isInteger(Number(value))) return false;
  // As a float, each end of the int64 range is rounded to a number outside the range.
  return format === 'int32'
    ? value >= -(2 ** 31) && value < 2 ** 31
    : Math.abs(Number(value)) < 2 ** 63;
}

const boundKeywords = ['multipleOf', 'minimum', 'maximum'] as const;
export type BoundKeyword = (typeof boundKeywords)[number];

/** Go holds every bound as a float, so `maximum: 9223372036854775807` does not fit an int64. */
export function findUnfitBounds(node: SchemaNode, release: Release): BoundKeyword[] {
  if (!release.hasRule(36)) return [];
  const format = numberFormat(node, release);
  return boundKeywords.filter((keyword) => {
    const bound = node[keyword];
    return isJsonNumber(bound) && !fitsType(Number(bound), node, format);
  });
}
