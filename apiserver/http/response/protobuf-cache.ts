// Caches the protobuf encoding of entries, which are stored as JSON. The informers of many clients
// request the same objects, so an encoding is retained while its entry is alive. While memory is
// short, the cache stops growing but evicts nothing, so that a list that does not fit keeps its hits.
import assert from 'node:assert/strict';
import { decodeUtf8 } from '../../../runtime/text/utf8.ts';
import type { Status } from '../../apimachinery/api-error.ts';
import { parseTrustedJson } from '../../apimachinery/json/json.ts';
import { isJsonObject, type JsonObject } from '../../apimachinery/kube-object.ts';
import { metadataSpans, skipValue, type Span } from '../../apimachinery/json/metadata-offsets.ts';
import { largeObjectBytes, yieldToEventLoop } from '../../../runtime/scheduler/yield.ts';
import { encodeAs, encodeObject, type Encoded } from '../../schema/protobuf/encode.ts';
import { transcodeAs, transcodeObject } from '../../schema/protobuf/transcode.ts';
import { partialMetadata } from './partial-metadata.ts';
import { Reclaimable, type Memory } from '../../../runtime/memory/memory.ts';
import { asBuffer } from '../../../runtime/collections/as-buffer.ts';

const maxOverflowBytes = 8 * 1024 * 1024;

export interface EntryEncoder {
  /** Converts an entry in one step. Returns undefined if its JSON needs the parser. */
  readonly transcode: (json: Uint8Array) => Encoded | undefined;
  /** `read` and `write` give the same result in two steps, between which a large object yields. */
  readonly read: (json: Uint8Array, decoded?: JsonObject) => JsonObject;
  readonly write: (object: JsonObject) => Encoded;
}

/** A cache keyed by the identity of an entry's serialized JSON, which is immutable. */
export class ProtobufCache {
  readonly #encoder: EntryEncoder;
  readonly #memory: Memory;
  readonly #encodings = new Reclaimable(() => new WeakMap<Uint8Array, Encoded>());
  /** The latest large encodings while memory is short, because each is slow to repeat. */
  #overflow = new WeakMap<Uint8Array, Encoded>();
  #overflowBytes = 0;
  /** Large encodings in progress. Hundreds of watches may request the same one at once. */
  readonly #pending = new Map<Uint8Array, Promise<Encoded>>();

  constructor(encoder: EntryEncoder, memory: Memory) {
    this.#memory = memory;
    this.#encoder = encoder;
  }

  get(json: Uint8Array): Encoded {
    const cached = this.#find(json);
    if (cached !== undefined) return cached;
    const { transcode, read, write } = this.#encoder;
    return this.#store(json, transcode(json) ?? write(read(json)));
  }

  /**
   * Returns true if the entry is large and not cached, so that it should be encoded incrementally.
   */
  isExpensive(json: Uint8Array): boolean {
    return json.length > largeObjectBytes && this.#find(json) === undefined;
  }

  /**
   * Like `get`, but encodes a large entry incrementally and only once for concurrent callers.
   * `decoded` is the object that was just written, which saves parsing it.
   */
  async getIncrementally(json: Uint8Array, decoded?: JsonObject): Promise<Encoded> {
    if (!this.isExpensive(json)) return this.get(json);
    const pending = this.#pending.get(json);
    if (pending !== undefined) return pending;
    const encoding = this.#encode(json, decoded);
    this.#pending.set(json, encoding);
    try {
      return await encoding;
    } finally {
      this.#pending.delete(json);
    }
  }

  async #encode(json: Uint8Array, decoded: JsonObject | undefined): Promise<Encoded> {
    await yieldToEventLoop();
    const { read, write } = this.#encoder;
    const object = read(json, decoded);
    await yieldToEventLoop();
    return this.#store(json, write(object));
  }

  #find(json: Uint8Array): Encoded | undefined {
    return this.#encodings.peek(this.#memory)?.get(json) ?? this.#overflow.get(json);
  }

  #store(json: Uint8Array, encoded: Encoded): Encoded {
    const memory = this.#memory;
    memory.onCopy?.(json.length);
    if (!memory.isAtLeast('short')) this.#encodings.getOrCreate(memory).set(json, encoded);
    else if (json.length > largeObjectBytes) {
      if (this.#overflowBytes + encoded.message.length > maxOverflowBytes) {
        this.#overflow = new WeakMap();
        this.#overflowBytes = 0;
      }
      this.#overflow.set(json, encoded);
      this.#overflowBytes += encoded.message.length;
    }
    return encoded;
  }
}

// Safe because every response body is a JSON object.
const parse = (json: string): JsonObject => parseTrustedJson(json) as JsonObject;

const fieldsV1Key = '"fieldsV1":';

/**
 * Parses the given span: an object or its metadata. The fieldsV1 values make up half of many
 * objects and are embedded in protobuf as JSON, so they are sliced out instead of being parsed and
 * serialized again.
 */
function parseSpan(json: Buffer, [start, end]: Span, managedSpan: Span): JsonObject {
  // In the text that is parsed, a 0 takes the place of each fieldsV1 value.
  const rawFields: string[] = [];
  let skeleton = '';
  let copiedUntil = start;
  for (
    let keyStart = json.indexOf(fieldsV1Key, managedSpan[0]);
    keyStart >= 0 && keyStart < managedSpan[1];
  ) {
    const valueStart = keyStart + fieldsV1Key.length;
    const valueEnd = skipValue(json, valueStart);
    skeleton += `${json.toString('utf8', copiedUntil, valueStart)}0`;
    rawFields.push(json.toString('utf8', valueStart, valueEnd));
    copiedUntil = valueEnd;
    keyStart = json.indexOf(fieldsV1Key, copiedUntil);
  }
  const object = parse(skeleton + json.toString('utf8', copiedUntil, end));
  const metadata = isJsonObject(object['metadata']) ? object['metadata'] : object;
  const entries = metadata['managedFields'];
  for (const entry of Array.isArray(entries) ? entries : [])
    if (isJsonObject(entry) && entry['fieldsV1'] === 0) entry['fieldsV1'] = rawFields.shift();
  return object;
}

function readObject(json: Uint8Array): JsonObject {
  const { managedFields } = metadataSpans(json);
  return managedFields === undefined
    ? parse(decodeUtf8(json))
    : parseSpan(asBuffer(json), [0, json.length], managedFields);
}

function writeObject(object: JsonObject): Encoded {
  const encoded = encodeObject(object);
  assert(encoded !== undefined, 'protobuf is negotiated only for kinds that support it');
  return encoded;
}

export const fullObjectEncoder: EntryEncoder = {
  transcode: transcodeObject,
  read: (json, decoded) => decoded ?? readObject(json),
  write: writeObject,
};

/** Encodes PartialObjectMetadata without parsing the rest of the object. */
export const metadataEncoder = (version: 'v1' | 'v1beta1'): EntryEncoder => ({
  transcode: (json) => {
    const message = transcodeAs('meta.v1.PartialObjectMetadata', partialMetadata(json, version));
    return (
      message && { apiVersion: `meta.k8s.io/${version}`, kind: 'PartialObjectMetadata', message }
    );
  },
  read: (json) => {
    const { metadata, managedFields = [0, 0] } = metadataSpans(json);
    return parseSpan(asBuffer(json), metadata, managedFields);
  },
  write: (metadata) => ({
    apiVersion: `meta.k8s.io/${version}`,
    kind: 'PartialObjectMetadata',
    message: encodeAs('meta.v1.PartialObjectMetadata', { metadata }),
  }),
});

/** Encodes an object that is not a stored entry, such as a discovery document. */
export const encodeJson = (json: Uint8Array): Encoded => writeObject(parse(decodeUtf8(json)));

export const encodeStatus = (status: Status): Encoded =>
  // Safe because a Status is plain JSON with readonly fields.
  writeObject(status as unknown as JsonObject);
