// Strategy for Secret. Merges `stringData` into `data` and validates the keys that each type
// requires.
import { setKey } from '../../apimachinery/json/keys.js';
import type { JsonObject } from '../../apimachinery/kube-object.js';
import { redacted } from '../../apimachinery/redacted.js';
import { column, countOf, withNameAndAge } from '../columns/cells.js';
import { dataBytesMax, decodedBytes, keptWhenImmutable } from './config-map.js';
import type { Kind } from '../kind.js';
import { dependingOn } from '../validation/union-validators.js';
import { defaults, whenEmpty } from '../validation/defaults.js';
import { against, againstOld, keys, type Rule, unchanged } from '../validation/validators.js';
import { child, text, textMap } from '../validation/field-accessors.js';
import { configMapKey } from '../validation/value-validators.js';

/** `stringData` is write-only and is never stored. */
function mergeStringData(secret: JsonObject): void {
  const plain = textMap(secret, 'stringData');
  if (secret['stringData'] === undefined) return;
  const data: JsonObject = child(secret, 'data') ?? {};
  for (const key of Object.keys(plain))
    setKey(data, key, Buffer.from(plain[key] ?? '').toString('base64'));
  if (Object.keys(data).length > 0) secret['data'] = data;
  Reflect.deleteProperty(secret, 'stringData');
}

const needs =
  (...keys: readonly string[]): Rule =>
  (secret, at) => {
    const data = textMap(secret, 'data');
    for (const key of keys) if (!Object.hasOwn(data, key)) at.required(`data[${key}]`);
  };

const needsObject =
  (key: string): Rule =>
  (secret, at) => {
    const value = textMap(secret, 'data')[key];
    if (value === undefined) {
      at.required(`data[${key}]`);
      return;
    }
    const why = notAnObject(Buffer.from(value, 'base64').toString('utf8'));
    if (why !== undefined) at.invalid(`data[${key}]`, redacted, why);
  };

const accountName = 'kubernetes.io/service-account.name';

const hasWhatItsTypeNeeds = dependingOn('type', {
  'kubernetes.io/service-account-token': (secret, at) => {
    if ((textMap(secret, 'metadata', 'annotations')[accountName] ?? '') === '')
      at.required(`metadata.annotations[${accountName}]`);
  },
  'kubernetes.io/dockercfg': needsObject('.dockercfg'),
  'kubernetes.io/dockerconfigjson': needsObject('.dockerconfigjson'),
  'kubernetes.io/basic-auth': (secret, at) => {
    const { username, password } = textMap(secret, 'data');
    if (username === undefined && password === undefined) needs('username', 'password')(secret, at);
  },
  'kubernetes.io/ssh-auth': (secret, at) => {
    if ((textMap(secret, 'data')['ssh-privatekey'] ?? '') === '')
      at.required('data[ssh-privatekey]');
  },
  'kubernetes.io/tls': needs('tls.crt', 'tls.key'),
});

/**
 * Returns an error message in the wording of Go's JSON decoder unless the input is an object or
 * null.
 */
function notAnObject(json: string): string | undefined {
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
  const found = Array.isArray(value) ? 'array' : typeof value === 'boolean' ? 'bool' : typeof value;
  return `json: cannot unmarshal ${found} into Go value of type map[string]interface {}`;
}

const checkSize: Rule = (secret, at) => {
  const data = textMap(secret, 'data');
  let bytes = 0;
  for (const key of Object.keys(data)) bytes += decodedBytes(data[key] ?? '');
  if (bytes > dataBytesMax) at.tooLong('data', dataBytesMax);
};

export const secret: Kind = {
  columns: withNameAndAge(
    column('Type', 'Type of the secret.', 'type'),
    column('Data', 'Number of entries.', countOf('data')),
  ),
  selectableFields: { type: '' },

  applyDefaults: defaults({ type: whenEmpty('Opaque') }, mergeStringData),
  prepareForUpdate: (secret, old) => {
    // An update that omits `type` keeps the existing one.
    if (text(secret, 'type') === '') secret['type'] = text(old, 'type');
  },
  validate: against({ data: keys(configMapKey) }, checkSize, hasWhatItsTypeNeeds),
  validateUpdate: againstOld(unchanged('type'), keptWhenImmutable('data')),
};
