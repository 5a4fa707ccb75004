// Strategy for ConfigMap. Validates keys, the 1 MiB size limit and the `immutable` field.
import { createMemberReader } from '../../apimachinery/json/member-reader.ts';
import type { KubeObject } from '../../apimachinery/kube-object.ts';
import { column, countCell, withNameAndAge, tableMetadata } from '../columns/cells.ts';
import type { Kind } from '../kind.ts';
import {
  createValidator,
  createUpdateValidator,
  type ObjectValidator,
} from '../validation/validators.ts';
import { getBool, getStringMap, decodedEqual } from '../../apimachinery/field-accessors.ts';
import { configMapKey } from '../validation/value-validators.ts';
import { wasSentEmpty } from '../../schema/empty-collections.ts';

export const maxDataBytes = 1024 * 1024;

/** Returns the decoded length of valid base64 without decoding it. */
export function decodedBytes(value: string): number {
  const padding = value.endsWith('==') ? 2 : value.endsWith('=') ? 1 : 0;
  return Math.floor((value.length * 3) / 4) - padding;
}

const checkData: ObjectValidator = (object, ctx) => {
  const binary = getStringMap(object, 'binaryData');
  let bytes = 0;
  const data = getStringMap(object, 'data');
  for (const key of Object.keys(data)) {
    ctx.check(`data[${key}]`, key, configMapKey);
    if (Object.hasOwn(binary, key))
      ctx.invalid(`data[${key}]`, key, 'duplicate of key present in binaryData');
    bytes += Buffer.byteLength(data[key] ?? '');
  }
  for (const key of Object.keys(binary)) {
    ctx.check(`binaryData[${key}]`, key, configMapKey);
    bytes += decodedBytes(binary[key] ?? '');
  }
  if (bytes > maxDataBytes) ctx.tooLong('[]', maxDataBytes);
};

/** Forbids changes to these fields, and to `immutable` itself, once `immutable` is true. */
export const frozenWhenImmutable =
  (...fields: readonly string[]): ObjectValidator<KubeObject> =>
  (object, ctx) => {
    const detail = 'field is immutable when `immutable` is set';
    if (!getBool(ctx.old, 'immutable')) return;
    if (!getBool(object, 'immutable')) ctx.forbidden('immutable', detail);
    // Go's defaults give every ConfigMap a `data` map. Any other empty map differs from an unset one.
    const isNewEmptyMap = (field: string): boolean =>
      wasSentEmpty(object, field) && !(field === 'data' && object['kind'] === 'ConfigMap');
    for (const field of fields)
      if (isNewEmptyMap(field) || !decodedEqual(object[field], ctx.old[field]))
        ctx.forbidden(field, detail);
  };

export const configMap: Kind = {
  shortNames: ['cm'],
  columns: withNameAndAge(
    column(
      'Data',
      'Number of entries.',
      (item) => countCell('data')(item) + countCell('binaryData')(item),
    ),
  ),
  readColumnMembers: createMemberReader({
    metadata: tableMetadata,
    data: 'keys',
    binaryData: 'keys',
  }),

  validate: createValidator(checkData),
  validateUpdate: createUpdateValidator(frozenWhenImmutable('data', 'binaryData')),
};
