// Strategy for Secret. Merges `stringData` into `data` and validates the keys that each type
// requires.
import { createMemberReader } from '../../apimachinery/json/member-reader.ts';
import { setKey } from '../../apimachinery/json/util.ts';
import { type JsonObject, jsonKind } from '../../apimachinery/kube-object.ts';
import { redacted } from '../../apimachinery/redacted.ts';
import { column, countCell, withNameAndAge, tableMetadata } from '../columns/cells.ts';
import { maxDataBytes, decodedBytes, frozenWhenImmutable } from './config-map.ts';
import type { Kind } from '../kind.ts';
import { dependingOn } from '../validation/union-validators.ts';
import { defaults, whenEmpty } from '../validation/defaults.ts';
import {
  createValidator,
  createUpdateValidator,
  eachKey,
  type ObjectValidator,
  immutableFields,
} from '../validation/validators.ts';
import { getObject, getString, getStringMap } from '../../apimachinery/field-accessors.ts';
import { configMapKey } from '../validation/value-validators.ts';
import { keyPairWarnings } from '../validation/key-pair.ts';

/** `stringData` is write-only and is never stored. */
function mergeStringData(secret: JsonObject): void {
  const plain = getStringMap(secret, 'stringData');
  if (secret['stringData'] === undefined) return;
  const data: JsonObject = getObject(secret, 'data') ?? {};
  for (const key of Object.keys(plain))
    setKey(data, key, Buffer.from(plain[key] ?? '').toString('base64'));
  if (Object.keys(data).length > 0) secret['data'] = data;
  Reflect.deleteProperty(secret, 'stringData');
}

const requireKeys =
  (...keys: readonly string[]): ObjectValidator =>
  (secret, ctx) => {
    const data = getStringMap(secret, 'data');
    for (const key of keys) if (!Object.hasOwn(data, key)) ctx.required(`data[${key}]`);
  };

const requireJsonObject =
  (key: string): ObjectValidator =>
  (secret, ctx) => {
    const value = getStringMap(secret, 'data')[key];
    if (value === undefined) {
      ctx.required(`data[${key}]`);
      return;
    }
    const error = validateJsonObject(Buffer.from(value, 'base64').toString('utf8'));
    // The decoder's message quotes a character of the value, which a diagnostic must not show.
    if (error !== undefined)
      ctx.invalid(`data[${key}]`, redacted, error, { predicate: 'is not a valid JSON object' });
  };

const serviceAccountNameAnnotation = 'kubernetes.io/service-account.name';

const checkTypeRequirements = dependingOn('type', {
  'kubernetes.io/service-account-token': (secret, ctx) => {
    if (
      (getStringMap(secret, 'metadata', 'annotations')[serviceAccountNameAnnotation] ?? '') === ''
    )
      ctx.required(`metadata.annotations[${serviceAccountNameAnnotation}]`);
  },
  'kubernetes.io/dockercfg': requireJsonObject('.dockercfg'),
  'kubernetes.io/dockerconfigjson': requireJsonObject('.dockerconfigjson'),
  'kubernetes.io/basic-auth': (secret, ctx) => {
    const { username, password } = getStringMap(secret, 'data');
    if (username === undefined && password === undefined)
      requireKeys('username', 'password')(secret, ctx);
  },
  'kubernetes.io/ssh-auth': (secret, ctx) => {
    if ((getStringMap(secret, 'data')['ssh-privatekey'] ?? '') === '')
      ctx.required('data[ssh-privatekey]');
  },
  'kubernetes.io/tls': requireKeys('tls.crt', 'tls.key'),
});

/**
 * Returns an error message in the wording of Go's JSON decoder unless the input is an object or
 * null.
 */
function validateJsonObject(json: string): string | undefined {
  let value: unknown;
  try {
    value = JSON.parse(json);
  } catch {
    const start = json.trimStart();
    if (start === '') return 'unexpected end of JSON input';
    const first = start.charAt(0);
    return '{["-0123456789tfn'.includes(first)
      ? 'invalid character in JSON text'
      : `invalid character '${first}' looking for beginning of value`;
  }
  if (value === null || (typeof value === 'object' && !Array.isArray(value))) return undefined;
  return `json: cannot unmarshal ${jsonKind(value)} into Go value of type map[string]interface {}`;
}

const checkSize: ObjectValidator = (secret, ctx) => {
  const data = getStringMap(secret, 'data');
  let bytes = 0;
  for (const key of Object.keys(data)) bytes += decodedBytes(data[key] ?? '');
  if (bytes > maxDataBytes) ctx.tooLong('data', maxDataBytes);
};

export const secret: Kind = {
  columns: withNameAndAge(
    column('Type', 'Type of the secret.', 'type'),
    column('Data', 'Number of entries.', countCell('data')),
  ),
  readColumnMembers: createMemberReader({ metadata: tableMetadata, type: 'value', data: 'keys' }),
  selectableFields: { type: { whenUnset: '' } },

  applyDefaults: defaults({ type: whenEmpty('Opaque') }, mergeStringData),
  prepareForUpdate: (secret, old) => {
    // An update that omits `type` keeps the existing one.
    if (getString(secret, 'type') === '') secret['type'] = getString(old, 'type');
  },
  validate: createValidator({ data: eachKey(configMapKey) }, checkSize, checkTypeRequirements),
  validateUpdate: createUpdateValidator(immutableFields('type'), frozenWhenImmutable('data')),
  warnings: (secret) =>
    secret['type'] === 'kubernetes.io/tls'
      ? keyPairWarnings(getString(secret, 'data', 'tls.crt'), getString(secret, 'data', 'tls.key'))
      : [],
};
