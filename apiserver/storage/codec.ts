// Converts between objects, stored bytes and served bytes. For a ConfigMap at revision 7:
//
//   stored  {"kind":"ConfigMap","apiVersion":"v1","metadata":{"name":"a"},"data":{}}
//   served  {"kind":"ConfigMap","apiVersion":"v1","metadata":{"resourceVersion":"7","name":"a"},"data":{}}
//
// Both begin with the same head, up to `"metadata":{`. A typical read therefore only splices the
// resourceVersion in, and neither parses nor serializes. A value is parsed only if it needs one of
// the conversions in ObjectForm, or if another server wrote it.
//
//   encode          object       -> stored bytes    when a write commits
//   toServedBytes   stored bytes -> served bytes    for a read; the cache calls its two steps,
//                                                   toSparseBytes and withZeros
//   decode          stored bytes -> object          before an update
//   print           object       -> served bytes    for a response that was never stored
import { printMembers } from '../apimachinery/json/go-json.ts';
import { encodeUtf8, decodeUtf8 } from '../../runtime/text/utf8.ts';
import { concatUnpooled, encodeUnpooled } from '../../runtime/memory/unpooled.ts';
import { isJsonObject, type JsonObject, type KubeObject } from '../apimachinery/kube-object.ts';
import { parseTrustedJson, setKey, stringifyJson } from '../apimachinery/json/json.ts';
import { metadataSpans, textWithoutManagedFields } from '../apimachinery/json/metadata-offsets.ts';
import { getInternedJson } from '../apimachinery/json/interned.ts';
import { decodeStoredProtobuf, isProtobuf } from './stored-protobuf.ts';
import { hasOmittedDefaults, trackOmittedDefaults } from '../schema/structural/coerce-stored.ts';
import type { StorageHooks } from './storage-hooks.ts';
import { retryDecryption, unreadable } from './decryption-state.ts';
import { closeBrace, newline, quote } from '../apimachinery/json/char-codes.ts';

/** Describes a kind's stored and served representations. */
export interface ObjectForm extends StorageHooks {
  readonly apiVersion: string;
  readonly kind: string;
  readonly storedApiVersion: string;
  readonly storedKind: string;
}

export class Codec {
  readonly form: ObjectForm;
  readonly #storedHead: Buffer;
  readonly #servedHead: Buffer;
  readonly #isSameForm: boolean;
  /**
   * The objects whose transactions are in flight, by the identity of their stored bytes. ObjectWrite
   * adds and removes them, and WatchCache.apply looks them up so that it need not parse the event.
   * The lookup misses, and the cache parses, if a layer between the two copies the bytes, as an
   * external etcd and encryption do.
   */
  readonly committing = new Map<Uint8Array, KubeObject>();

  constructor(form: ObjectForm) {
    this.form = form;
    this.#storedHead = Buffer.from(headOf(form.storedKind, form.storedApiVersion));
    this.#servedHead = Buffer.from(headOf(form.kind, form.apiVersion));
    this.#isSameForm = form.conversion === undefined && this.#storedHead.equals(this.#servedHead);
  }

  /**
   * True if served bytes differ from stored ones only in ways that `decode` does not mind. If a CRD
   * has several versions, they no longer say whose defaults apply.
   */
  get decodesServedBytes(): boolean {
    return this.#isSameForm && this.form.pruneOtherVersions === undefined;
  }

  /** Returns the offset of the first metadata field in served bytes. */
  metadataStart(bytes: Uint8Array): number {
    return this.isServedForm(bytes)
      ? this.#servedHead.length
      : metadataSpans(bytes).metadata[0] + 1;
  }

  /** Only where `isConvertedByWebhook` is set may served bytes be of another version. */
  isServedForm(bytes: Uint8Array): boolean {
    return this.form.isConvertedByWebhook !== true || startsWith(bytes, this.#servedHead);
  }

  /**
   * Returns false if the value is not in the storage version, so that a no-op update rewrites it.
   */
  isStoredForm(value: Uint8Array): boolean {
    if (startsWith(value, this.#storedHead)) return true;
    return isProtobuf(value) && parseStored(value).apiVersion === this.form.storedApiVersion;
  }

  encode(object: KubeObject): Uint8Array {
    const { conversion, pruneOtherVersions, storedKind, storedApiVersion } = this.form;
    // The `toStored` of a custom resource prunes to the storage version's schema itself.
    if (conversion === undefined) pruneOtherVersions?.(object);
    const stored = conversion?.toStored(object) ?? object;
    return encodeUnpooled(this.#serialize(stored, storedKind, storedApiVersion, undefined));
  }

  /** `storedBytes` limits the defaults that are added to a custom resource. */
  decode(value: Uint8Array, revision: number, storedBytes = value.length): KubeObject {
    const stored = this.#upgraded(parseStored(value));
    const object = this.#isSameForm ? stored : this.#fromStored(stored, storedBytes);
    this.form.pruneAndDefault?.(object, storedBytes);
    this.form.fillZeros?.(object);
    object.metadata.resourceVersion = String(revision);
    return object;
  }

  /** Encodes and decodes an object, because the storage version may lack some of its fields. */
  roundTrip(object: KubeObject): KubeObject {
    if (this.#isSameForm) return object;
    const read = this.decode(this.encode(object), 0);
    delete read.metadata.resourceVersion;
    return read;
  }

  /**
   * Returns what the served bytes of a written object would parse to, or undefined if a read
   * changes the object. The result shares its values with `object` and must not be mutated.
   */
  toServedObject(object: KubeObject, revision: number): KubeObject | undefined {
    const { kind, apiVersion, pruneAndDefault, conversion } = this.form;
    const isVerbatim =
      this.#isSameForm && pruneAndDefault === undefined && conversion === undefined;
    return isVerbatim ? ordered(object, kind, apiVersion, revision) : undefined;
  }

  /** Adds read-time defaults to a new object in place. Returns whether it changed the object. */
  completeNew(object: KubeObject, storedBytes: number): boolean {
    return (
      this.form.hasStatusDefault === true &&
      this.form.pruneAndDefault?.(object, storedBytes) === true
    );
  }

  /** Parses the value only if a read might change it, and prints it again only if it did change. */
  toServedBytes(value: Uint8Array, revision: number): Uint8Array {
    const bytes = this.toSparseBytes(value, revision);
    return this.mayLackZeros(value) ? this.withZeros(bytes, revision) : bytes;
  }

  /** Like `toServedBytes`, but does not look for missing zero values. */
  toSparseBytes(value: Uint8Array, revision: number): Uint8Array {
    const { pruneAndDefault, printMember } = this.form;
    if (pruneAndDefault !== undefined) {
      const stored = parseStored(value);
      if (pruneAndDefault(stored, value.length) || hasOmittedDefaults(stored))
        return this.print(stored, revision);
    } else if (printMember !== undefined) return this.print(this.decode(value, revision), revision);
    return this.spliceResourceVersion(value, revision);
  }

  /** Returns true if `toSparseBytes` only has to add the resourceVersion to this value. */
  isSplicedOnRead(value: Uint8Array): boolean {
    const { pruneAndDefault, printMember } = this.form;
    const isVerbatim = pruneAndDefault === undefined && printMember === undefined;
    return isVerbatim && this.#canSplice(value);
  }

  #canSplice(value: Uint8Array): boolean {
    const head = this.#servedHead;
    // kube-apiserver ends its JSON with a newline, which must not get into a watch event.
    const isCompact = value[head.length] !== closeBrace && value[value.length - 1] === closeBrace;
    return this.#isSameForm && isCompact && startsWith(value, head);
  }

  /** A value in any other form than the served one is decoded, which adds the zero values. */
  mayLackZeros(value: Uint8Array): boolean {
    return (
      this.form.fillZeros !== undefined && this.#isSameForm && startsWith(value, this.#servedHead)
    );
  }

  /** Completes the result of `toSparseBytes`. Returns the same bytes if they lack nothing. */
  withZeros(bytes: Uint8Array, revision: number): Uint8Array {
    return lacksZeros(bytes, this.form)
      ? this.print(this.decode(bytes, revision), revision)
      : bytes;
  }

  /** Like `toServedBytes`, for a value that needs no repair, such as one that was just encoded. */
  spliceResourceVersion(value: Uint8Array, revision: number): Uint8Array {
    if (!this.#canSplice(value)) return this.print(this.decode(value, revision), revision);
    const head = this.#servedHead;
    const version = `"resourceVersion":"${revision}",`;
    // Avoid Node's buffer pool, because these long-lived bytes would retain a whole slab.
    const length = value.length + version.length;
    const bytes = Buffer.allocUnsafeSlow(length + 1);
    bytes.set(head, 0);
    bytes.write(version, head.length, 'latin1');
    bytes.set(value.subarray(head.length), head.length + version.length);
    // Reserve the trailing newline that a response ends with (see http/response/json-body.ts).
    bytes[length] = newline;
    return bytes.subarray(0, length);
  }

  print(object: KubeObject, revision: number | undefined): Uint8Array {
    const { kind, apiVersion, isConvertedByWebhook = false } = this.form;
    const text = this.#serialize(
      object,
      kind,
      isConvertedByWebhook ? object.apiVersion : apiVersion,
      revision,
    );
    // The watch cache retains the result, so it must not be a slice of Node's buffer pool.
    return trackOmittedDefaults(object, encodeUtf8(text));
  }

  /** Replaces the resourceVersion of served bytes. A DELETED event has the deletion's revision. */
  withResourceVersion(bytes: Uint8Array, revision: number): Uint8Array {
    const at = this.metadataStart(bytes);
    const label = '"resourceVersion":"';
    const view = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    const end = view.indexOf(quote, at + label.length);
    return concatUnpooled([
      view.subarray(0, at),
      Buffer.from(label + String(revision)),
      view.subarray(end),
    ]);
  }

  #serialize(
    object: KubeObject,
    kind: string,
    apiVersion: string,
    revision: number | undefined,
  ): string {
    const { printMember } = this.form;
    if (printMember === undefined) return serialize(ordered(object, kind, apiVersion, revision));
    const head = { kind, apiVersion, metadata: object.metadata };
    const unclosedHead = serialize(ordered(head, kind, apiVersion, revision)).slice(0, -1);
    return `${[unclosedHead, ...printMembers(object, printMember, head)].join(',')}}`;
  }

  #upgraded(stored: KubeObject): KubeObject {
    const { upgrade, storedApiVersion: apiVersion } = this.form;
    if (upgrade === undefined || stored.apiVersion === apiVersion) return stored;
    return { ...upgrade(stored), apiVersion };
  }

  #fromStored(stored: KubeObject, storedBytes: number): KubeObject {
    const object = this.form.conversion?.fromStored(stored, storedBytes) ?? stored;
    object.kind = this.form.kind;
    if (this.form.isConvertedByWebhook !== true) object.apiVersion = this.form.apiVersion;
    return object;
  }
}

/** Leaves out managedFields, which have no zero values and take most of the time to parse. */
function lacksZeros(value: Uint8Array, { fillZeros }: ObjectForm): boolean {
  try {
    // Safe because the value begins with the head of an object.
    return fillZeros?.(parseTrustedJson(textWithoutManagedFields(value)) as KubeObject) === true;
  } catch {
    // The caller parses the whole value, and reports the error.
    return true;
  }
}

export function parseStored(stored: Uint8Array): KubeObject {
  const value = retryDecryption(stored);
  try {
    const object = isProtobuf(value)
      ? decodeStoredProtobuf(value)
      : parseTrustedJson(decodeUtf8(value));
    if (!isJsonObject(object) || !isJsonObject(object['metadata']))
      throw new Error('the value is not a Kubernetes object');
    return object as KubeObject; // Safe because it has metadata.
  } catch (error) {
    throw unreadable(value, error);
  }
}

/**
 * Serializes the result of `ordered`, which it may modify. A new object's managedFields are half
 * its size and usually interned.
 */
function serialize(object: KubeObject): string {
  const { metadata } = object;
  const entry = metadata.managedFields?.length === 1 ? metadata.managedFields[0] : undefined;
  const fields = entry?.fieldsV1 === undefined ? undefined : getInternedJson(entry.fieldsV1);
  if (fields === undefined) return stringifyJson(object);
  const placeholder = { ...entry };
  placeholder.fieldsV1 = {};
  metadata.managedFields = [placeholder];
  const text = stringifyJson(object);
  // The first match is the right one: metadata comes first, and quotes in strings are escaped.
  const gap = '"fieldsV1":{}';
  const at = text.indexOf(gap) + gap.length - 2;
  return text.slice(0, at) + fields + text.slice(at + 2);
}

const headOf = (kind: string, apiVersion: string): string =>
  `{"kind":${JSON.stringify(kind)},"apiVersion":${JSON.stringify(apiVersion)},"metadata":{`;

/** Returns a shallow copy with Go's field order, the given type and the given resourceVersion. */
function ordered(
  object: KubeObject,
  kind: string,
  apiVersion: string,
  revision: number | undefined,
): KubeObject {
  const source = object.metadata;
  // Naming every field gives all results one shape. Undefined fields are not serialized.
  const metadata: JsonObject = {
    resourceVersion: revision === undefined ? undefined : String(revision),
    name: source.name,
    generateName: source.generateName,
    namespace: source.namespace,
    uid: source.uid,
    generation: source.generation,
    creationTimestamp: source.creationTimestamp,
    deletionTimestamp: source.deletionTimestamp,
    deletionGracePeriodSeconds: source.deletionGracePeriodSeconds,
    labels: source.labels,
    annotations: source.annotations,
    ownerReferences: source.ownerReferences,
    finalizers: source.finalizers,
    managedFields: source.managedFields,
  };
  const result: KubeObject = { kind, apiVersion, metadata };
  copyOtherFields(source, metadata);
  copyOtherFields(object, result);
  return result;
}

function copyOtherFields(from: JsonObject, to: JsonObject): void {
  for (const name in from) {
    const value = from[name];
    if (value !== undefined && !Object.hasOwn(to, name)) setKey(to, name, value);
  }
}

function startsWith(bytes: Uint8Array, head: Uint8Array): boolean {
  if (bytes.length < head.length) return false;
  for (let i = 0; i < head.length; i++) if (bytes[i] !== head[i]) return false;
  return true;
}
