// Reads the field errors of the Kubernetes API, and finds the field of the manifest that each one is
// about. The patterns follow the format of apimachinery's field.Error, so they fit any server.
import { stringifyJson } from '../../apiserver/apimachinery/json/json.js';
import { isJsonObject, type Json } from '../../apiserver/apimachinery/kube-object.js';
import {
  formatBadValue,
  type FieldError,
} from '../../apiserver/apimachinery/validation/field-error.js';
import { findPaths, memberAt, parentOf, type FieldPath } from './problem.js';

export interface Violation {
  readonly reason: string;
  readonly path: FieldPath;
  /** The value in the manifest. Undefined if the field is missing or has its default. */
  readonly value: Json | undefined;
  /** Whether the key of a map entry is wrong, and not its value. */
  readonly isAtKey: boolean;
  /** The value as the server quotes it, or an empty string. */
  readonly quoted: string;
  readonly detail: string;
  readonly isCelRule: boolean;
  /** The text of the CEL rule, if it is known. */
  readonly ruleText?: string | undefined;
}

const messageFormat =
  /^[A-Z][a-z ]+(?:: ("(?:[^"\\]|\\.)*"(?:\.{3})?|[{[].*?(?:[}\]]|\.{3})|null|true|false|-?\d[\d.e+]*)(?=: |$))?(?:: (.*))?$/s;

export function toViolation(
  { reason, field, message }: Readonly<Record<keyof FieldError, string>>,
  object: Json,
  { isCelRule = false } = {},
): Violation {
  const [, quoted = '', text = ''] = messageFormat.exec(message) ?? ['', '', message];
  // An error of anyOf, oneOf, allOf or not has its field only in the message.
  const [, junctorField = '', detail = text] =
    (field === '<nil>' ? /^"(.*?)" (must .*)/.exec(text) : null) ?? [];
  const named = resolvePath(
    field === '<nil>' ? junctorField : toManifestField(field, object),
    object,
  );
  const { path, isAtKey } = (isCelRule
    ? undefined
    : findQuotedValue(object, named, quoted, detail)) ?? { path: named, isAtKey: false };
  return {
    reason,
    path,
    value: memberAt(object, path) ?? undefined,
    isAtKey,
    quoted,
    detail,
    isCelRule,
  };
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
 * The server names only the map for a bad label, and some of its paths do not exist in a manifest.
 * The value that it quotes then identifies the field.
 */
function findQuotedValue(
  object: Json,
  named: FieldPath,
  quoted: string,
  detail: string,
): Pick<Violation, 'path' | 'isAtKey'> | undefined {
  // For a strategy of an unknown type, the server quotes the whole strategy.
  const type = [...named, 'type'];
  if (
    quoted.startsWith('{') &&
    detail.startsWith('supported values') &&
    memberAt(object, type) !== undefined
  )
    return { path: type, isAtKey: false };
  if (!/^(?:"[^"]|-?[1-9])/.test(quoted)) return undefined;
  let ancestor = named;
  while (memberAt(object, ancestor) === undefined) ancestor = parentOf(ancestor);
  const scope = memberAt(object, ancestor);
  const isQuoted = (value: Json | undefined): boolean =>
    value !== undefined &&
    typeof value !== 'object' &&
    (formatBadValue(value) === quoted || `"${value}"` === quoted);
  // The errors of a CRD's schema have exact paths, and may quote a length or a type.
  if (detail.includes(' in body ')) return undefined;
  const values = findPaths(scope, ancestor, isQuoted);
  const path = values.find((each) => detail.includes(` ${String(each.at(-1))} `)) ?? values[0];
  if (path !== undefined) return { path, isAtKey: false };
  const [key] = findPaths(
    scope,
    ancestor,
    (_, each) => typeof each.at(-1) === 'string' && isQuoted(each.at(-1)),
  );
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

export const isSelectorMismatch = ({ detail }: Violation): boolean =>
  detail === '`selector` does not match template `labels`';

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
export function findVolumesOf({ reason, path }: Violation): FieldPath | undefined {
  const isMount = ['volumeMounts', 'volumeDevices'].includes(String(path.at(-3)));
  return reason === 'FieldValueNotFound' && isMount ? [...path.slice(0, -5), 'volumes'] : undefined;
}
