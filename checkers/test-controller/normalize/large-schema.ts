// A CRD that embeds a Pod template has tens of thousands of fields. Many controllers write to their
// CRDs, to inject a CA, and comparing those fields after each step would take most of a sweep's time.
import { createHash } from 'node:crypto';
import { stringifyJson } from '../../../apiserver/apimachinery/json/json.ts';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { isIgnored, type IgnoreRule } from '../model/scenario.ts';
import { withSortedKeys } from '../../../apiserver/apimachinery/validation/field-error.ts';

const maxSmallSchemaLength = 20_000;
const digests = new WeakMap<JsonObject, string | undefined>();

/** Returns the value that stands for a large schema, such as `schema 3fa2c1d0e9b4`, or undefined for a small one. */
export function digestLargeSchema(schema: JsonObject): string | undefined {
  if (!digests.has(schema)) {
    // A client that updates the CRD may send the keys in another order.
    const text = stringifyJson(withSortedKeys(schema));
    const digest = createHash('sha256').update(text).digest('hex').slice(0, 12);
    digests.set(schema, text.length > maxSmallSchemaLength ? `"schema ${digest}"` : undefined);
  }
  return digests.get(schema);
}

const versionsPath = 'spec.versions[';

/** Whether a rule may ignore a part of a CRD's schema, which one value for all of it would prevent. */
export const mayIgnorePartOfSchema = (
  rules: readonly IgnoreRule[],
  object: Parameters<typeof isIgnored>[1],
): boolean =>
  rules.some(({ field = '', ...objectRule }) => {
    const [prefix = ''] = field.split('*');
    const mayMatch =
      prefix.startsWith(versionsPath) || (field.includes('*') && versionsPath.startsWith(prefix));
    return mayMatch && isIgnored([objectRule], object);
  });
