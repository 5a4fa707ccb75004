// Finds out whether an error of the server or of Helm is about the substitute of an unknown value.
import { isJsonObject, type Json } from '../../../../../apiserver/apimachinery/kube-object.ts';
import type { FieldPath } from '../../../../../apiserver/apimachinery/yaml/source-map.ts';
import { hasHiddenValue } from '../../../../repository/model/hidden-values.ts';
import { splitComplaints, withoutObject } from '../../../rules/shared/complaints.ts';
import { escapeRegExp } from '../../../../../runtime/text/escape-regexp.ts';

/**
 * Whether an error has the field's whole path, in one of the notations of the server and of Helm:
 * `spec.ports[0].port:`, `.spec.ports[name="a"].port:`, `ServicePort.spec.ports.port` or `'/image/tag'`.
 */
function namesField(error: string, path: FieldPath): boolean {
  const segments = path.map((segment, index) => {
    if (typeof segment === 'number')
      return String.raw`(\[${segment}\]|[./]${segment}|\[\w+=[^\]]*\])?`;
    return (index === 0 ? '' : '[./]') + escapeRegExp(segment);
  });
  const field = segments.join('');
  const withRoot = String.raw`(\.?[A-Z]\w*)?[./]${field}(?=[:'"> ]|$)`;
  return new RegExp(String.raw`(?<![\w./\]-])(${withRoot}|${field}:)`).test(error);
}

/** Whether each complaint of an error quotes a substitute, or names a field that holds one. */
export const isAboutHiddenValue = (error: string, hiddenFields: readonly FieldPath[]): boolean =>
  splitComplaints(error)
    .map(withoutObject)
    .every((it) => hasHiddenValue(it) || hiddenFields.some((path) => namesField(it, path)));

/** Removes the substitutes that `error` is about, or all of them if it is undefined. */
export function withoutHiddenFields(
  value: Json | undefined,
  error?: string,
  path: FieldPath = [],
): Json | undefined {
  if (typeof value === 'string' && hasHiddenValue(value))
    return error === undefined || error.includes(value) || namesField(error, path)
      ? undefined
      : value;
  if (Array.isArray(value))
    return value
      .map((it, index) => withoutHiddenFields(it, error, [...path, index]))
      .filter((it) => it !== undefined);
  if (!isJsonObject(value)) return value;
  const entries = Object.entries(value).map(
    ([key, it]) => [key, withoutHiddenFields(it, error, [...path, key])] as const,
  );
  return Object.fromEntries(entries.filter(([, it]) => it !== undefined));
}
