// Validation ratcheting for built-in kinds. An update ignores existing errors that Kubernetes
// tolerates (see kinds/validation/ratcheting.ts) and errors in fields the endpoint cannot change.
import { violationsMax, type FieldError } from '../apimachinery/validation/field-error.js';
import { equalJson } from '../apimachinery/json/json.js';
import { isJsonObject, type Json, type KubeObject } from '../apimachinery/kube-object.js';
import { leaving, ratchetsOf, type Ratchet } from '../kinds/validation/ratcheting.js';
import type { WriteCall } from './rest-deps.js';

/** Validates an object. It is called on the old object only if the update has errors. */
export type FindErrors = (object: KubeObject) => readonly FieldError[];

export class Ratcheting {
  readonly #write: WriteCall;
  readonly #next: KubeObject;
  readonly #old: KubeObject;
  readonly #find: FindErrors;
  /** Caches, by field path, whether the field is unchanged. */
  readonly #parts = new Map<string, boolean>();
  readonly #sorts = new Map<Ratchet, Map<string, number>>();
  #before: readonly FieldError[] | undefined;

  constructor(write: WriteCall, next: KubeObject, old: KubeObject, find: FindErrors) {
    this.#write = write;
    this.#next = next;
    this.#old = old;
    this.#find = find;
  }

  /** Returns the errors that are not ratcheted. */
  async settle(errors: readonly FieldError[]): Promise<readonly FieldError[]> {
    const { resource, call, turns } = this.#write;
    if (errors.length === 0 || resource.isCustom === true) return errors;
    // The list was truncated, so further errors may be unreported.
    if (errors.length >= violationsMax) return errors;
    // Subresource errors, such as resizing a static Pod, also apply to terminating objects.
    const isLeaving =
      call.subresource === undefined && this.#old.metadata.deletionTimestamp !== undefined;
    const ratchets = [...ratchetsOf(resource.kind), ...(isLeaving ? [leaving] : [])];
    const counted: FieldError[] = [];
    for (const error of errors) {
      if (this.#isElsewhere(error)) continue;
      const fitting = ratchets.filter((each) => concerns(each, error));
      if (this.#before === undefined && fitting.some(({ stays }) => stays !== 'untouched')) {
        await turns.next();
        this.#before = this.#find(this.#old);
      }
      if (!fitting.some((ratchet) => this.#stays(ratchet, error))) counted.push(error);
    }
    return counted;
  }

  /** The main endpoint cannot change the status, and /status cannot change the spec. */
  #isElsewhere({ field }: FieldError): boolean {
    const { call, resource } = this.#write;
    const isInStatus = /^status\b/.test(field);
    if (call.subresource === 'status') return !isInStatus && !field.startsWith('metadata');
    if (call.subresource !== undefined || resource.subresources['status'] === undefined)
      return false;
    return isInStatus && !restingOnSpec.test(field);
  }

  #stays(ratchet: Ratchet, error: FieldError): boolean {
    if (ratchet.stays !== 'untouched') {
      const [known, sort] = [this.#knownTo(ratchet), sortOf(ratchet, error)];
      const times = known.get(sort) ?? 0;
      if (ratchet.stays === 'as often') known.set(sort, times - 1);
      return times > 0;
    }
    const [, part = ''] = ratchet.field.exec(error.field) ?? [];
    const isSame =
      this.#parts.get(part) ?? equalJson(valueAt(this.#next, part), valueAt(this.#old, part));
    this.#parts.set(part, isSame);
    return isSame;
  }

  /** Counts the old object's errors per key. Cached, because both objects may have 1,000 errors. */
  #knownTo(ratchet: Ratchet): Map<string, number> {
    const known = this.#sorts.get(ratchet);
    if (known !== undefined) return known;
    const { because } = ratchet;
    const found = (this.#before ?? []).filter((error) =>
      because === undefined ? concerns(ratchet, error) : because.test(error.field),
    );
    const sorts = new Map<string, number>();
    for (const sort of found.map((error) => sortOf(ratchet, error)))
      sorts.set(sort, (sorts.get(sort) ?? 0) + 1);
    this.#sorts.set(ratchet, sorts);
    return sorts;
  }
}

/** Status fields that are validated against the spec, so a spec change is responsible for them. */
const restingOnSpec = /^status\.storedVersions\b/;

const concerns = ({ field, message }: Ratchet, error: FieldError): boolean =>
  field.test(error.field) && (message === undefined || message.test(error.message));

/** Returns the key under which errors are ratcheted together. */
function sortOf({ stays, because }: Ratchet, { field, reason, message }: FieldError): string {
  if (stays === 'kept') return message;
  const anyItem = field.replaceAll(/\[\d+\]/g, '[]');
  if (stays === 'as often') return `${anyItem} ${message}`;
  return because === undefined ? `${reason} ${anyItem}` : '';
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
