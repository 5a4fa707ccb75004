// Validation ratcheting for built-in kinds. An update ignores existing errors that Kubernetes
// tolerates (see kinds/validation/ratcheting.ts) and errors in fields the endpoint cannot change.
import { maxFieldErrors, type FieldError } from '../apimachinery/validation/field-error.ts';
import { equalJson } from '../apimachinery/json/json.ts';
import { isJsonObject, type Json, type KubeObject } from '../apimachinery/kube-object.ts';
import {
  terminatingRatchet,
  commonRatchets,
  type Ratchet,
  fallbackRatchet,
} from '../kinds/validation/ratcheting.ts';
import type { WriteContext } from './write-context.ts';
import type { Incremental } from '../apimachinery/incremental.ts';

/** Validates an object. It is called on the old object only if the update has errors. */
export type FindErrors = (object: KubeObject) => readonly FieldError[];

export class Ratcheting {
  readonly #write: WriteContext;
  readonly #next: KubeObject;
  readonly #old: KubeObject;
  readonly #find: FindErrors;
  /** Caches, by field path, whether the field is unchanged. */
  readonly #unchangedByPath = new Map<string, boolean>();
  readonly #oldErrorCounts = new Map<Ratchet, Map<string, number>>();
  #oldErrors: readonly FieldError[] | undefined;

  constructor(write: WriteContext, next: KubeObject, old: KubeObject, find: FindErrors) {
    this.#write = write;
    this.#next = next;
    this.#old = old;
    this.#find = find;
  }

  /** Returns the errors that are not ratcheted. */
  *filter(errors: readonly FieldError[]): Incremental<readonly FieldError[]> {
    const { resource, request } = this.#write;
    // The content is unchanged, and a schema that has become stricter must not block a deletion.
    if (request.keepsStoredFields === true)
      return errors.filter(({ field }) => field.startsWith('metadata.'));
    if (errors.length === 0 || resource.isCustom === true) return errors;
    // The list was truncated, so further errors may be unreported.
    if (errors.length >= maxFieldErrors) return errors;
    // Subresource errors, such as resizing a static Pod, also apply to terminating objects.
    const isTerminating =
      request.subresource === undefined && this.#old.metadata.deletionTimestamp !== undefined;
    const ratchets = [
      ...(resource.strategy.ratchets ?? []),
      ...commonRatchets,
      ...(isTerminating ? [terminatingRatchet] : []),
    ];
    const counted: FieldError[] = [];
    for (const error of errors) {
      if (this.#isOutsideEndpoint(error)) continue;
      const fitting = ratchets.filter((each) => concerns(each, error));
      // A status write can repair such a status, so it never leaves an object stuck.
      const needsFallback = fitting.length === 0 && !specDependentStatus.test(error.field);
      if (needsFallback && concerns(fallbackRatchet, error)) fitting.push(fallbackRatchet);
      if (
        this.#oldErrors === undefined &&
        fitting.some(({ toleratedIf }) => toleratedIf !== 'untouched')
      ) {
        yield;
        this.#oldErrors = this.#find(this.#old);
      }
      if (!fitting.some((ratchet) => this.#isTolerated(ratchet, error))) counted.push(error);
    }
    return counted;
  }

  /** The main endpoint cannot change the status, and /status cannot change the spec. */
  #isOutsideEndpoint({ field }: FieldError): boolean {
    const { request, resource } = this.#write;
    const isInStatus = /^status\b/.test(field);
    if (request.subresource === 'status') return !isInStatus && !field.startsWith('metadata');
    if (request.subresource !== undefined || resource.subresources['status'] === undefined)
      return false;
    return isInStatus && !specDependentStatus.test(field);
  }

  #isTolerated(ratchet: Ratchet, error: FieldError): boolean {
    if (ratchet.toleratedIf !== 'untouched') {
      const [known, key] = [this.#countOldErrors(ratchet), errorKey(ratchet, error)];
      const times = known.get(key) ?? 0;
      // Each old error then excuses only one new error.
      if (ratchet.toleratedIf === 'sameErrorCount') known.set(key, times - 1);
      return times > 0;
    }
    // The pattern's first group is the path of the part that must be unchanged.
    const [, part = ''] = ratchet.field.exec(error.field) ?? [];
    const isSame =
      this.#unchangedByPath.get(part) ??
      equalJson(valueAt(this.#next, part), valueAt(this.#old, part));
    this.#unchangedByPath.set(part, isSame);
    return isSame;
  }

  /** Counts the old object's errors per key. Cached, because both objects may have 1,000 errors. */
  #countOldErrors(ratchet: Ratchet): Map<string, number> {
    const known = this.#oldErrorCounts.get(ratchet);
    if (known !== undefined) return known;
    const { oldErrorField } = ratchet;
    const found = (this.#oldErrors ?? []).filter((error) =>
      oldErrorField === undefined ? concerns(ratchet, error) : oldErrorField.test(error.field),
    );
    const counts = new Map<string, number>();
    for (const key of found.map((error) => errorKey(ratchet, error)))
      counts.set(key, (counts.get(key) ?? 0) + 1);
    this.#oldErrorCounts.set(ratchet, counts);
    return counts;
  }
}

/** Status fields that are validated against the spec, so a spec change is responsible for them. */
const specDependentStatus = /^status\.storedVersions\b/;

const concerns = ({ field, message }: Ratchet, error: FieldError): boolean =>
  field.test(error.field) && (message === undefined || message.test(error.message));

/** Returns the key under which errors are ratcheted together. */
function errorKey(
  { toleratedIf, oldErrorField }: Ratchet,
  { field, reason, message }: FieldError,
): string {
  if (toleratedIf === 'sameValue') return message;
  const anyItem = field.replaceAll(/\[\d+\]/g, '[]');
  if (toleratedIf === 'sameErrorCount') return `${anyItem} ${message}`;
  return oldErrorField === undefined ? `${reason} ${anyItem}` : '';
}

/** Looks up a path such as `spec.tls[0].secretName` or `metadata.annotations[example.com/a]`. */
function valueAt(object: KubeObject, path: string): Json | undefined {
  let value: Json | undefined = object;
  for (const [, member = '', key = ''] of path.matchAll(/([^.[\]]+)|\[([^\]]*)\]/g)) {
    const step: string = member || key;
    if (Array.isArray(value)) value = value[Number(step)];
    else value = isJsonObject(value) && Object.hasOwn(value, step) ? value[step] : undefined;
  }
  return value;
}
