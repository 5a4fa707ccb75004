// Keeps the values of a Secret out of `describe` and `diff`. The values of its annotations are
// hidden too, because kubectl and other tools copy whole manifests into them.
import { getObject } from '../../apiserver/apimachinery/field-accessors.ts';
import { equalJson, ownValue } from '../../apiserver/apimachinery/json/json.ts';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
} from '../../apiserver/apimachinery/kube-object.ts';
import { ManifestError } from '../../apiserver/apimachinery/manifest-reader.ts';
import { DiagnosedError, diagnosticsOf } from '../../client/manifests/diagnosed-error.ts';

export const hiddenValue = '***';

export const isSecret = ({ apiVersion, kind }: KubeObject): boolean =>
  apiVersion === 'v1' && kind === 'Secret';

/**
 * Hides the values of one side of a diff. As in kubectl, a value that differs from that of the
 * `other` side gets the name of its `side`, so that the diff still shows the change.
 */
export function maskSecret(
  secret: KubeObject,
  other: KubeObject | undefined,
  side: 'before' | 'after',
): JsonObject {
  const mask = (values: Json | undefined, others: JsonObject = {}): Json | undefined => {
    if (!isJsonObject(values)) return values === undefined ? undefined : hiddenValue;
    const entries = Object.entries(values).map(([key, value]): [string, string] => {
      const otherValue = ownValue(others, key);
      const isChanged = otherValue !== undefined && !equalJson(otherValue, value);
      return [key, isChanged ? `${hiddenValue} (${side})` : hiddenValue];
    });
    return Object.fromEntries(entries);
  };
  const annotations = mask(secret.metadata.annotations, other?.metadata.annotations);
  return {
    ...secret,
    metadata: { ...secret.metadata, annotations },
    data: mask(secret['data'], getObject(other, 'data')),
    stringData: mask(secret['stringData']),
  };
}

/** YAML reads an unquoted value that starts with `*` as an alias, which its error then quotes. */
const quotedAlias = /(?<=unknown anchor ')\S*(?=' referenced)/;

/** Hides the value in the syntax error of a file that may hold a Secret. */
export function maskError(error: unknown): unknown {
  if (!(error instanceof ManifestError)) return error;
  return new DiagnosedError(error.message.replace(quotedAlias, hiddenValue), diagnosticsOf(error), {
    line: error.line,
  });
}
