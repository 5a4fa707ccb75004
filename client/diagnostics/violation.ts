// Finds the field of the manifest that an error of the server's rules is about.
import type { Type } from '../../apiserver/apimachinery/compiled-type.ts';
import { stringifyJson } from '../../apiserver/apimachinery/json/json.ts';
import { isJsonObject, type Json } from '../../apiserver/apimachinery/kube-object.ts';
import type { FieldError } from '../../apiserver/apimachinery/validation/field-error.ts';
import { findPaths, memberAt, memberType, parentOf, type FieldPath } from './problem.ts';

export interface Violation {
  readonly error: FieldError;
  readonly path: FieldPath;
  /** The value in the manifest. Undefined if the field is missing or has its default. */
  readonly value: Json | undefined;
  /** Whether the key of a map entry is wrong, and not its value. */
  readonly isAtKey: boolean;
  /** The other fields that the rule depends on. The manifest may omit them. */
  readonly reads: readonly FieldPath[];
}

type Place = Pick<Violation, 'path' | 'isAtKey'>;

/** @param type The type of the object. */
export function toViolation(error: FieldError, object: Json, type: Type): Violation {
  const { path, isAtKey } = findPlace(error, object);
  const reads = (error.reads ?? []).flatMap((field) => resolveInScope(field, path, type));
  return { error, path, value: memberAt(object, path) ?? undefined, isAtKey, reads };
}

function findPlace(error: FieldError, object: Json): Place {
  const { field, manifestField = field, key, isAtKey = false, value } = error;
  // kube-apiserver prints a nil path and an empty one in these ways.
  const isWholeObject = manifestField === '<nil>' || manifestField === '[]';
  const path = isWholeObject ? [] : resolvePath(toManifestField(manifestField, object), object);
  if (key !== undefined && memberAt(object, [...path, key]) !== undefined)
    return { path: [...path, key], isAtKey };
  // The path of a CRD's schema or rule is exact, and its value may be a length or a type.
  const isExact = error.celRule !== undefined || error.manifestField === field;
  if (isExact) return { path, isAtKey: false };
  // For a strategy of an unknown type, the server quotes the whole strategy.
  const type = [...path, 'type'];
  if (error.supported !== undefined && isJsonObject(value) && memberAt(object, type) !== undefined)
    return { path: type, isAtKey: false };
  return findValue(value, object, path) ?? { path, isAtKey: false };
}

/** Finds a field as a variable is found: in the closest struct around `from` that declares it. */
function resolveInScope(field: string, from: FieldPath, root: Type): FieldPath[] {
  const keys = field.split('.');
  let found: FieldPath[] = [];
  let type: Type | undefined = root;
  for (let depth = 0; type !== undefined && depth <= from.length; depth++) {
    if (type.map?.fields.has(keys[0] ?? '') === true) found = [[...from.slice(0, depth), ...keys]];
    type = memberType(type, from[depth] ?? '');
  }
  return found;
}

/** The server validates a converted object, in which these fields have moved. */
function toManifestField(field: string, object: Json): string {
  if (field.endsWith('.resources[storage]')) return field.replace('[storage]', '.requests.storage');
  const kind = memberAt(object, ['kind']);
  if (kind === 'CustomResourceDefinition')
    return field
      .replace(/^spec\.validation\b/, 'spec.versions[0].schema')
      .replace(
        /^spec\.(?=subresources|additionalPrinterColumns|selectableFields)/,
        'spec.versions[0].',
      );
  const key = kind === 'Secret' ? /^data\[(.*)\]$/.exec(field)?.[1] : undefined;
  const isPlain =
    memberAt(object, ['stringData', key ?? '']) !== undefined ||
    memberAt(object, ['data']) === undefined;
  return key !== undefined && isPlain ? `stringData[${key}]` : field;
}

/**
 * Searches for the bad value from the reported field, which may be the list or the map around it,
 * or a default that was copied from it, as `clusterIPs` is from `clusterIP`.
 */
function findValue(wanted: Json | undefined, object: Json, field: FieldPath): Place | undefined {
  // A zero value is what the server reports for any field that is missing.
  if (!wanted || typeof wanted === 'object' || typeof wanted === 'boolean') return undefined;
  const isWanted = (value: Json | undefined): boolean =>
    value !== undefined && typeof value !== 'object' && String(value) === String(wanted);
  if (isWanted(memberAt(object, field))) return { path: field, isAtKey: false };
  if (field.at(-1) === wanted && memberAt(object, field) !== undefined)
    return { path: field, isAtKey: true };
  let ancestor = field;
  while (memberAt(object, ancestor) === undefined) ancestor = parentOf(ancestor);
  const scope = memberAt(object, ancestor);
  const [path] = findPaths(scope, ancestor, isWanted);
  if (path !== undefined) return { path, isAtKey: false };
  const [key] = findPaths(scope, ancestor, (_, each) => each.at(-1) === String(wanted));
  return key && { path: key, isAtKey: true };
}

/** Parses `spec.ports[0].port`, `data[key]`, `labels.a.b/c` or `.spec.containers[name="web"].image`. */
export function resolvePath(text: string, object: Json): FieldPath {
  const path: (string | number)[] = [];
  const steps = [...text.matchAll(/\[([^\]]*)\]|[^.[]+/g)].map(
    ([name, subscript = name]) => subscript,
  );
  while (steps.length > 0) {
    const value = memberAt(object, path);
    // A key may contain dots.
    const last = steps.findIndex(
      (_, end) => isJsonObject(value) && Object.hasOwn(value, steps.slice(0, end + 1).join('.')),
    );
    const step = steps.splice(0, Math.max(last, 0) + 1).join('.');
    if (/^\d+$/.test(step) && !isJsonObject(value)) path.push(Number(step));
    else if (Array.isArray(value) && step.includes('='))
      path.push(value.findIndex((item) => hasKeys(item, step)));
    // Some of the server's paths omit the index of a list.
    else if (Array.isArray(value) && value.length === 1) path.push(0, step);
    else path.push(step);
  }
  return path;
}

/** Tests a list item against `port=80,protocol="TCP"`. A key that the item omits has its default. */
const hasKeys = (item: Json, keys: string): boolean =>
  isJsonObject(item) &&
  keys.split(',').every((pair) => {
    const value = item[pair.replace(/=.*/s, '')];
    return value === undefined || pair.endsWith(`=${stringifyJson(value)}`);
  });

/** Takes the path of a template's labels, and returns the first label of the selector that they lack. */
export function findUnmatchedLabel(
  object: Json,
  labels: FieldPath,
): { inSelector: FieldPath; inTemplate: FieldPath } | undefined {
  const selector = [...labels.slice(0, -3), 'selector'];
  // The selector of a ReplicationController is a plain map.
  const path =
    memberAt(object, ['kind']) === 'ReplicationController'
      ? selector
      : [...selector, 'matchLabels'];
  const wanted = memberAt(object, path);
  if (!isJsonObject(wanted)) return undefined;
  const key = Object.keys(wanted).find(
    (name) => wanted[name] !== memberAt(object, [...labels, name]),
  );
  return key === undefined
    ? undefined
    : { inSelector: [...path, key], inTemplate: [...labels, key] };
}

/** Returns the path of the volumes that a missing one was expected among. */
export const findVolumesOf = ({ error, path }: Violation): FieldPath | undefined =>
  error.origin === 'volume' ? [...path.slice(0, -5), 'volumes'] : undefined;
