// One object in the watch cache. Its served bytes, labels and selectable fields are computed
// lazily, except where that would fragment the memory. The served bytes then replace the stored
// bytes. On a full heap, labels and fields are not kept, because one list with a selector would add
// them for every object.
import { parseTrustedJson } from '../../apimachinery/json/json.ts';
import type { JsonObject, KubeObject, ObjectMeta } from '../../apimachinery/kube-object.ts';
import {
  metadataText,
  textWithoutManagedFields,
} from '../../apimachinery/json/metadata-offsets.ts';
import { parseStored, type Codec } from '../codec.ts';
import { largeObjectBytes } from '../../../runtime/scheduler/yield.ts';
import { withStorageKey } from '../decryption-state.ts';
import { createMemberReader, type MemberReader } from '../../apimachinery/json/member-reader.ts';
import { getStringMap } from '../../apimachinery/field-accessors.ts';
import type { CacheEntry } from './watch-cache-types.ts';
import { copyString } from '../../apimachinery/json/util.ts';
import { openBrace } from '../../apimachinery/json/char-codes.ts';
import type { Memory } from '../../../runtime/memory/memory.ts';

/** How the entries of one served kind are read. */
export interface EntryReader {
  readonly codec: Codec;
  readonly memory: Memory;
  /** Length of the store prefix, `/registry/pods/`. */
  readonly prefixLength: number;
  readonly isNamespaced: boolean;
  readonly selectableFields: Readonly<Record<string, (object: JsonObject) => string>>;
  readonly fieldReaders?: Readonly<Record<string, MemberReader>> | undefined;
}

/** With at most this many labels, thousands of selectors can run in one event-loop iteration. */
const fewLabels = 32;

const readLabels = createMemberReader({ metadata: { labels: 'value' } });
const readMetadata: MemberReader = (json) => ({ metadata: parseTrustedJson(metadataText(json)) });
const readWithoutManagedFields: MemberReader = (json) =>
  // Safe because the served bytes are a serialized object.
  parseTrustedJson(textWithoutManagedFields(json)) as JsonObject;

export class StoredEntry implements CacheEntry {
  readonly key: string;
  readonly revision: number;
  /** See `ListedEntry.decoded`. It is set only while the entry's event is delivered. */
  decoded: KubeObject | undefined;
  /** True once this server has written the object again, until that write's event replaces it. */
  isSuperseded = false;
  readonly #reader: EntryReader;
  /** Writes add the zero values, so a value that arrived in a watch event is not checked for them. */
  #mayLackZeros: boolean;
  /** The stored bytes, released once the served bytes are computed. */
  #value: Uint8Array | undefined;
  #served: Uint8Array | undefined;
  #cachedLabels: Readonly<Record<string, string>> | undefined;
  #hasManyLabels: boolean | undefined;
  #shared: WeakRef<KubeObject> | undefined;
  #cachedFields: Readonly<Record<string, string>> | undefined;

  constructor(
    reader: EntryReader,
    key: string,
    revision: number,
    value: Uint8Array,
    isRecent = false,
  ) {
    this.#mayLackZeros = !isRecent && reader.codec.mayLackZeros(value);
    this.#reader = reader;
    this.key = key;
    this.revision = revision;
    this.#value = value;
  }

  get bytes(): Uint8Array {
    if (this.#mayLackZeros) {
      const { sparseBytes } = this;
      this.#served = this.#decode((codec) => codec.withZeros(sparseBytes, this.revision));
      this.#mayLackZeros = false;
    }
    return this.sparseBytes;
  }

  /** See `ListedEntry.sparseBytes`. */
  get sparseBytes(): Uint8Array {
    return this.#served ?? this.#computeServedBytes();
  }

  /** The served bytes, if they have been computed. */
  get computedBytes(): Uint8Array | undefined {
    return this.#mayLackZeros ? undefined : this.#served;
  }

  /** Bytes that `Codec.decode` turns into the stored object, if the entry still has any. */
  get decodableBytes(): Uint8Array | undefined {
    return this.#value ?? (this.#reader.codec.decodesServedBytes ? this.#served : undefined);
  }

  /** The size of the served bytes, or of the stored bytes until those are computed. */
  get sizeBytes(): number {
    return (this.#served ?? this.#value)?.length ?? 0;
  }

  /** The object's JSON, in stored or served form. Use it to search a large object cheaply. */
  get text(): Uint8Array {
    const bytes = this.#served ?? this.#value;
    const isLargeJson =
      bytes !== undefined && this.sizeBytes > largeObjectBytes && bytes[0] === openBrace;
    return isLargeJson ? bytes : this.sparseBytes;
  }

  /** Read-only, and possibly without managedFields. Use `copyString` to retain a value. */
  get metadata(): ObjectMeta {
    if (this.decoded !== undefined) return this.decoded.metadata;
    // Safe because every object has metadata.
    return this.#readPart(readMetadata, this.text)['metadata'] as ObjectMeta;
  }

  get labels(): Readonly<Record<string, string>> {
    if (this.#cachedLabels !== undefined) return this.#cachedLabels;
    const labels = getStringMap(this.#readPart(readLabels), 'metadata', 'labels');
    if (!this.#reader.memory.isAtLeast('full')) this.#cachedLabels = labels;
    return labels;
  }

  /** It uses `decoded`, so that a watcher with only a field selector causes no label scan. */
  get hasManyLabels(): boolean {
    this.#hasManyLabels ??=
      Object.keys(this.decoded?.metadata.labels ?? this.labels).length > fewLabels;
    return this.#hasManyLabels;
  }

  field(path: string): string {
    if (path === 'metadata.name') return this.name;
    if (path === 'metadata.namespace') return this.namespace ?? '';
    const cached = this.#cachedFields?.[path];
    if (cached !== undefined) return cached;
    const fields = this.#readFields(path);
    if (!this.#reader.memory.isAtLeast('full'))
      this.#cachedFields = Object.assign(fields, this.#cachedFields);
    return fields[path] ?? '';
  }

  /** `namespace/name`, or `name`. */
  get path(): string {
    return this.key.slice(this.#reader.prefixLength);
  }

  get namespace(): string | undefined {
    return this.#reader.isNamespaced ? namespaceOf(this.path) : undefined;
  }

  get name(): string {
    const { path } = this;
    return this.#reader.isNamespaced ? path.slice(path.indexOf('/') + 1) : path;
  }

  /**
   * Returns a weakly cached object that the caller must not mutate. Sharing it avoids parsing a
   * megabyte-sized CRD once for each of its many readers.
   */
  read(): KubeObject {
    const known = this.#shared?.deref();
    if (known !== undefined) return known;
    const object = this.parse();
    this.#shared = new WeakRef(object);
    return object;
  }

  /** Returns an object that has at least the members that `read` selects. It must not be mutated. */
  readMembers(read: MemberReader): KubeObject {
    // Safe because a member reader always selects the metadata.
    return this.decoded ?? (this.#readPart(read) as KubeObject);
  }

  /** Returns a fresh copy, which the caller may mutate. */
  parse(): KubeObject {
    const value = this.#mayLackZeros ? this.decodableBytes : this.#value;
    return this.#decode((codec) =>
      value === undefined ? parseStored(this.bytes) : codec.decode(value, this.revision),
    );
  }

  /**
   * Served bytes are slightly too long for the gaps that stored bytes leave. A list that converts
   * all entries at once therefore adds about 30% to their memory, whereas the next write reuses the
   * gap of an entry that is converted at its own write.
   */
  convertIfMemoryIsTight(): void {
    if (this.#reader.memory.isAtLeast('tight')) this.#tryConvert();
  }

  /**
   * Converts an entry that was just loaded, unless that needs the parser. Its stored bytes then
   * become garbage at once, and those of the next page reuse their memory.
   */
  convertIfCheap(): void {
    if (this.#value !== undefined && this.#reader.codec.isSplicedOnRead(this.#value))
      this.#tryConvert();
  }

  #tryConvert(): void {
    if (this.#served !== undefined) return;
    try {
      this.#computeServedBytes();
    } catch {
      // The entry keeps its stored bytes, and a read of it reports the error.
    }
  }

  #computeServedBytes(): Uint8Array {
    const value = this.#value ?? new Uint8Array();
    this.#served = this.#decode((codec) => codec.toSparseBytes(value, this.revision));
    this.#value = undefined;
    this.#reader.memory.onCopy?.(value.length);
    return this.#served;
  }

  /** Reads the field at `path`, and all others if they cannot be read without the whole object. */
  #readFields(path: string): Record<string, string> {
    const { selectableFields, fieldReaders } = this.#reader;
    const readField = fieldReaders?.[path];
    const object = this.decoded ?? this.#readPart(readField ?? readWithoutManagedFields);
    const fields: Record<string, string> = {};
    for (const name of readField === undefined ? Object.keys(selectableFields) : [path])
      fields[name] = copyString(selectableFields[name]?.(object) ?? '');
    return fields;
  }

  #readPart(read: MemberReader, json = this.sparseBytes): JsonObject {
    try {
      return read(json);
    } catch {
      // The parser accepts any whitespace, and its error names the storage key.
      return this.parse();
    }
  }

  /** Adds the storage key to the error of an unreadable value. */
  #decode<T>(decode: (codec: Codec) => T): T {
    try {
      return decode(this.#reader.codec);
    } catch (error) {
      throw withStorageKey(error, this.key);
    }
  }
}

export function namespaceOf(path: string): string {
  const slash = path.indexOf('/');
  return slash < 0 ? '' : path.slice(0, slash);
}
