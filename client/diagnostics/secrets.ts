// Decides what a diagnostic may show of a document with a Secret. It reads the text, because the
// document may not parse, or may have lost its kind through a mistake.
import type { FieldPath } from '../../apiserver/apimachinery/yaml/source-map.ts';

const secretKind = /\bkind\W{1,40}Secret(?:s|List)?\b/i;
const dataKey = /(?:^|[{,])[ \t"']*data["']?[ \t]*:/m;

export const mentionsSecret = (text: string): boolean => secretKind.test(text);

/** @param isInSecretFile Whether another document of the file may be a Secret. */
export function holdsSecret(text: string, isInSecretFile: () => boolean): boolean {
  if (/\bstringData\b/i.test(text)) return true;
  if (/\bsecretGenerator\b/i.test(text) && /\bliterals\b/i.test(text)) return true;
  const kinds = [...text.matchAll(/^kind:[ "']*(\w+)/gm)].map(([, kind = '']) => kind);
  if (kinds.some((kind) => /^secrets?$/i.test(kind))) return true;
  const isOneObject = kinds.length > 0 && !kinds.some((kind) => kind.endsWith('List'));
  // In another object, `kind: Secret` without data is only a reference.
  if (mentionsSecret(text)) return !isOneObject || dataKey.test(text);
  // The kind may be misspelled.
  if ((isOneObject ? /^data:/m : dataKey).test(text)) return !/\bkind\W+ConfigMap/i.test(text);
  // A stray `---`, such as that of an unindented PEM block, cuts a Secret in two.
  return !/\bkind\W*:/.test(text) && isInSecretFile();
}

/** An annotation is not public, because kubectl keeps a copy of the whole object in one. */
export const isPublicField = (path: FieldPath): boolean =>
  /^(?:apiVersion|kind|type|immutable|metadata\.(?:name|namespace|labels\..*))$/.test(
    path.join('.'),
  );

/** A malformed key may be part of a value, as in `{password:hunter2}` or `{password: a,b!}`. */
export const maskMalformedKey = (key: string): string =>
  /^[\w./-]*$/.test(key) ? key : `${/^[\w.-]+:/.exec(key)?.[0] ?? ''}...`;
