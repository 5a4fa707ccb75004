// A `FieldPath` names a field of an object, such as `status.conditions[Ready].reason` or
// `metadata.labels["example.com/tier"]`. A list item is identified by its name or type, and the
// items that have neither share the path `list[*]`. normalize/flatten.ts builds the paths, and this
// file answers every question about one. A question about an undefined path, which a difference in
// a whole object has, is answered with false.

/** The brand exists only in the type. */
export type FieldPath = string & { readonly brand: 'FieldPath' };

/** The caller asserts that the text is in the notation above. */
export const toFieldPath = (text: string): FieldPath => text as FieldPath;

/** In a list of fields, this stands for the existence of the object itself. */
export const wholeObject = toFieldPath('*');

/**
 * A list of unnamed items gets one more path, with this suffix, whose values are the whole items.
 * The paths `list[*].a` and `list[*].b` do not show which values belong together, so by them alone,
 * `[{a: 1, b: 1}, {a: 2, b: 2}]` would equal `[{a: 1, b: 2}, {a: 2, b: 1}]`.
 */
export const wholeItemsSuffix = '[*] as a whole';

/** The key of a list item that has neither a name nor a type, as in `spec.tolerations[*]`. */
export const unnamedItem = '*';

const matches =
  (pattern: RegExp) =>
  (path: FieldPath | undefined): boolean =>
    path !== undefined && pattern.test(path);

export const isStatusPath = matches(/^status(?:$|[.[])/);
/** The fields by which a status conventionally reports success or failure. */
export const isOutcomePath = matches(
  /^status\.(?:phase|state|status|ready|conditions\[[^\]]+\]\.status)$/,
);
export const isMetadataPath = matches(/^metadata\./);
/** These two match the object's own metadata, and not that of a template in it. */
export const isOwnLabel = matches(/^metadata\.labels/);
export const isOwnAnnotation = matches(/^metadata\.annotations/);
export const isAnnotation = matches(/metadata\.annotations\b/);
export const isLabelOrAnnotation = matches(/(?:^|\.)metadata\.(?:labels|annotations)\b/);
export const isUnnamedItem = matches(/\[\*\]$/);
/** The API server sets these times in every object. */
export const isServerTime = matches(/^metadata\.(?:creation|deletion)Timestamp$/);

/**
 * Matches a Secret's `data`, and annotations such as `last-applied-configuration`, in which tools
 * such as kubectl and kopf keep a copy of the whole Secret.
 */
export const mayHoldSecretValues = matches(/^data\b|^metadata\.annotations\b.*(?:last-|original)/);

export const isWholeItems = (path: FieldPath): boolean => path.endsWith(wholeItemsSuffix);

/** Returns `spec.rules` for `spec.rules[*] as a whole` or `… in order`. Other paths stay the same. */
export const listOf = (path: FieldPath): FieldPath => toFieldPath(path.replace(/\[\*\] .*/, ''));

export const isInList = (path: FieldPath | undefined, list: FieldPath): boolean =>
  path?.startsWith(`${list}[`) === true;

export const isInside = (path: FieldPath, parent: FieldPath): boolean =>
  path.startsWith(`${parent}.`) || isInList(path, parent);

/** Returns `spec.ports.port` for `spec.ports[http].port`. */
export const withoutItemNames = (path: FieldPath): string => path.replace(/\[.*?\]/g, '');

/** Returns `status.conditions[Ready]` for a field of that condition, and otherwise undefined. */
export function conditionOf(path: FieldPath | undefined): FieldPath | undefined {
  const [condition] = /^status\.conditions\[[^\]]+\](?=\.)/.exec(path ?? '') ?? [];
  return condition === undefined ? undefined : toFieldPath(condition);
}
