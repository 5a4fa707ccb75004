// Merges the values of a HelmRelease into one document, so that Helm gets no value of a Secret in its
// arguments, which other users of the machine can read.
// https://fluxcd.io/flux/components/helm/helmreleases/#values
import {
  getBool,
  getObject,
  getObjects,
  getString,
} from '../../../apiserver/apimachinery/field-accessors.ts';
import { ownValue } from '../../../apiserver/apimachinery/json/json.ts';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
} from '../../../apiserver/apimachinery/kube-object.ts';
import { readDocuments } from '../../../apiserver/apimachinery/manifest-reader.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import { parseScalar, parseValuePath, unescapeValue, withValueAt } from '../helm/set-values.ts';
import type { DeliveryContext } from '../model/delivery.ts';
import { isEncrypted } from '../model/encryption.ts';
import { hiddenValueFor } from '../model/hidden-values.ts';
import { readData } from './flux-references.ts';
import { NotRendered } from '../model/not-rendered.ts';

/** Flux cannot read the values. The message quotes none of them. */
export class InvalidValues extends Error {}

function merge(base: JsonObject, overrides: JsonObject): JsonObject {
  const merged = Object.entries(overrides).map(([key, value]) => {
    const old = ownValue(base, key);
    return [key, isJsonObject(old) && isJsonObject(value) ? merge(old, value) : value] as const;
  });
  return { ...base, ...Object.fromEntries(merged) };
}

interface Assignment {
  readonly path: string;
  readonly value: Json;
}

/** Captures a list or a scalar, up to the first comma that is not escaped. */
const firstValue = /^(?:\{((?:\\.|[^}\\])*)\}|((?:\\.|[^,])*)),?/s;

/**
 * Reads `PATH=TEXT` as `helm --set` does, for which a comma starts another assignment. Quotes around
 * the text keep its values strings. @throws InvalidValues
 */
function parseAssignments(targetPath: string, text: string, description: string): Assignment[] {
  const quoted = /^(['"])(.*)\1$/s.exec(text)?.[2];
  const parse = quoted === undefined ? parseScalar : unescapeValue;
  const assignments: Assignment[] = [];
  let rest = `${targetPath}=${quoted ?? text}`;
  while (rest !== '') {
    const [key, path] = /^((?:\\.|[^,=\\])*)=/s.exec(rest) ?? [];
    if (key === undefined || path === undefined)
      throw new InvalidValues(
        `${description} is read as by helm --set, so what follows its comma is a key that has no value; escape the comma as \\,`,
      );
    const [value = '', items, scalar = ''] = firstValue.exec(rest.slice(key.length)) ?? [];
    assignments.push({ path, value: items?.split(/(?<!\\),/).map(parse) ?? parse(scalar) });
    rest = rest.slice(key.length + value.length);
  }
  return assignments;
}

/**
 * A later entry of `valuesFrom` wins, the inline values win over those, and a `targetPath` over all.
 * @throws NotRendered if a required value is missing, or if a whole document is encrypted.
 * @throws InvalidValues
 */
export function readValues(object: KubeObject, context: DeliveryContext): JsonObject {
  let values: JsonObject = {};
  const assignments: Assignment[] = [];
  for (const reference of getObjects(object, 'spec', 'valuesFrom')) {
    const key = getString(reference, 'valuesKey') || 'values.yaml';
    const label = `${getString(reference, 'kind')} "${getString(reference, 'name')}"`;
    const text = ownValue(readData(reference, object, context), key);
    if (text === undefined && getBool(reference, 'optional')) continue;
    if (text === undefined) {
      const message = `${label} has no key "${key}" (valuesFrom)`;
      throw new NotRendered(message, { type: 'missing-key', message });
    }
    const path = getString(reference, 'targetPath');
    const description = `the key "${key}" of ${label}`;
    if (path === '') values = merge(values, parseDocument(text, description));
    else if (isEncrypted(text)) assignments.push({ path, value: hiddenValueFor(key) });
    else if (getBool(reference, 'literal')) assignments.push({ path, value: text });
    else assignments.push(...parseAssignments(path, text, description));
  }
  let result: Json = merge(values, getObject(object, 'spec', 'values') ?? {});
  for (const { path, value } of assignments)
    result = withValueAt(result, parseValuePath(path), value);
  if (!isJsonObject(result)) throw new InvalidValues('a targetPath must start with a key');
  return result;
}

function parseDocument(text: string, description: string): JsonObject {
  if (isEncrypted(text)) throw new NotRendered('it needs values that are encrypted');
  const document = fallBackOnError<Json>(
    '',
    () => readDocuments(Buffer.from(text))[0]?.value ?? {},
  );
  if (isJsonObject(document)) return document;
  throw new InvalidValues(`${description} is not a YAML map of values`);
}
