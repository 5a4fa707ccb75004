// Strategy for ConfigMap. Validates keys, the 1 MiB size limit and the `immutable` field.
import type { KubeObject } from '../../apimachinery/kube-object.js';
import { column, countOf, withNameAndAge } from '../columns/cells.js';
import type { Kind } from '../kind.js';
import { against, againstOld, type Rule } from '../validation/validators.js';
import { flag, sameMeaning, textMap } from '../validation/field-accessors.js';
import { configMapKey } from '../validation/value-validators.js';

export const dataBytesMax = 1024 * 1024;

/** Returns the decoded length of valid base64 without decoding it. */
export function decodedBytes(value: string): number {
  const padding = value.endsWith('==') ? 2 : value.endsWith('=') ? 1 : 0;
  return Math.floor((value.length * 3) / 4) - padding;
}

const checkData: Rule = (object, at) => {
  const binary = textMap(object, 'binaryData');
  let bytes = 0;
  const data = textMap(object, 'data');
  for (const key of Object.keys(data)) {
    at.check(`data[${key}]`, key, configMapKey);
    if (Object.hasOwn(binary, key))
      at.invalid(`data[${key}]`, key, 'duplicate of key present in binaryData');
    bytes += Buffer.byteLength(data[key] ?? '');
  }
  for (const key of Object.keys(binary)) {
    at.check(`binaryData[${key}]`, key, configMapKey);
    bytes += decodedBytes(binary[key] ?? '');
  }
  if (bytes > dataBytesMax) at.tooLong('', dataBytesMax);
};

/** Forbids changes to these fields, and to `immutable` itself, once `immutable` is true. */
export const keptWhenImmutable =
  (...fields: readonly string[]): Rule<KubeObject> =>
  (object, at) => {
    const why = 'field is immutable when `immutable` is set';
    if (!flag(at.scope, 'immutable')) return;
    if (!flag(object, 'immutable')) at.forbidden('immutable', why);
    for (const field of fields)
      if (!sameMeaning(object[field], at.scope[field])) at.forbidden(field, why);
  };

export const configMap: Kind = {
  shortNames: ['cm'],
  columns: withNameAndAge(
    column(
      'Data',
      'Number of entries.',
      (item) => countOf('data')(item) + countOf('binaryData')(item),
    ),
  ),

  validate: against(checkData),
  validateUpdate: againstOld(keptWhenImmutable('data', 'binaryData')),
};
