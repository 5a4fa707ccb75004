// A variable or a chart's value may come from a Secret, and end up in a field that a message quotes.
import { getStringMap } from '../../apiserver/apimachinery/field-accessors.js';
import {
  stringOrEmpty,
  type Json,
  type JsonObject,
} from '../../apiserver/apimachinery/kube-object.js';
import type { FieldPath } from '../../apiserver/apimachinery/yaml/source-map.js';
import type { Diagnostic } from '../../client/diagnostics/diagnostic.js';
import { findPaths, memberAt } from '../../client/diagnostics/problem.js';
import { foldName } from '../../client/diagnostics/wording.js';
import { Redactor } from '../../console/report/redactor.js';
import { listDescendants, parseFields } from '../repository/source-files.js';

/** A shorter value would be a part of many ordinary words. */
const minSecretLength = 6;

export const isCredentialKey = (key: string): boolean =>
  /pass|secret$|token|key$|credential/i.test(key);

/** Returns a Secret with the values whose keys suggest a credential, such as `adminPassword`. */
export function credentialsOf(values: Json[]): JsonObject {
  const isCredential = (value: Json | undefined, path: FieldPath): boolean =>
    typeof value === 'string' && isCredentialKey(String(path.at(-1)));
  const entries = findPaths(values, [], isCredential).map(
    (path) => [path.join('.'), stringOrEmpty(memberAt(values, path))] as const,
  );
  return { metadata: { name: 'values' }, stringData: Object.fromEntries(entries) };
}

/** Returns a function that hides the values of the Secrets in a text. */
export function createRedactor(secrets: readonly JsonObject[]): (text: string) => string {
  const redactor = new Redactor(secrets.flatMap(listValues).map(toSecret));
  return (text) => redactor.text(text).replaceAll(/\[Secret [^\]]*\]/g, '<hidden>');
}

export function redactDiagnostic(
  diagnostic: Diagnostic,
  secrets: readonly JsonObject[],
): Diagnostic {
  if (secrets.length === 0) return diagnostic;
  const redact = createRedactor(secrets);
  const { message, hint, field, object, fixes, ...rest } = diagnostic;
  const name = object && {
    ...object,
    name: redact(object.name),
    namespace: object.namespace && redact(object.namespace),
  };
  // A correction repeats the value in another form, such as `db-pass` for `Db_Pass`.
  const folded = secrets
    .flatMap(listValues)
    .map(foldName)
    .filter(({ length }) => length >= minSecretLength);
  const mayReveal = (text: string): boolean =>
    redact(message) !== message || folded.some((value) => foldName(text).includes(value));
  const safeFixes = fixes?.filter(({ title }) => !mayReveal(title)) ?? [];
  return {
    ...rest,
    message: redact(message),
    hint: hint === undefined || mayReveal(hint) ? undefined : redact(hint),
    field: field && redact(field),
    object: name,
    ...(safeFixes.length > 0 && { fixes: safeFixes }),
  };
}

/** A key may hold a whole values file, whose strings are then secret one by one. */
function listValues(secret: JsonObject): string[] {
  const texts = [
    ...Object.values(getStringMap(secret, 'data')).map((it) =>
      Buffer.from(it, 'base64').toString(),
    ),
    ...Object.values(getStringMap(secret, 'stringData')),
  ];
  const nested = texts.flatMap((text) => parseFields('', text)).flatMap(listDescendants);
  return [...texts, ...nested.map(({ value }) => stringOrEmpty(value))];
}

const toSecret = (text: string): JsonObject => ({
  data: { value: Buffer.from(text).toString('base64') },
});
