// Entries in protobuf. They are kept as JSON, so each has to be turned over once; the result is remembered as long as the
// entry lives and there is room: informers of many clients ask for the same objects.
import assert from 'node:assert/strict';
import { parseOwnJson } from '../../apimachinery/json/json.js';
import { isJsonObject, type JsonObject } from '../../apimachinery/kube-object.js';
import type { Steps } from '../../apimachinery/incremental.js';
import { metadataSpans, skipValue, type Span } from '../../apimachinery/json/metadata-offsets.js';
import { inLaterTurns, largeBytes, laterTurn } from '../../../runtime/scheduler/yield.js';
import {
  encodeAs,
  encodeInSteps,
  encodeObject,
  type Encoded,
} from '../../schema/protobuf/encode.js';

/** Of one form, half in each map. */
const keptBytesMax = 64 * 1024 * 1024;

/** How an entry becomes protobuf: two steps, since each takes its time with a large one. */
export interface EntryForm {
  readonly read: (json: Uint8Array) => JsonObject;
  readonly write: (object: JsonObject) => Encoded;
  /** As `write`, in parts; absent: it is never large. */
  readonly writeInSteps?: (object: JsonObject) => Steps<Encoded>;
}

/** By the entries' finished JSON, which nobody changes. */
export class EncodedEntries {
  readonly #form: EntryForm;
  #recent = new WeakMap<Uint8Array, Encoded>();
  #recentBytes = 0;
  /** What was asked for before `recent` began; dropped when that is full. */
  #earlier = new WeakMap<Uint8Array, Encoded>();
  /** Large ones that are being made: hundreds of watches ask for the same at once. */
  readonly #making = new Map<Uint8Array, Promise<Encoded>>();

  constructor(form: EntryForm) {
    this.#form = form;
  }

  get(json: Uint8Array): Encoded {
    const { read, write } = this.#form;
    return this.#recent.get(json) ?? this.#keep(json, this.#earlier.get(json) ?? write(read(json)));
  }

  /** Whether it takes more than a turn. */
  isLong(json: Uint8Array): boolean {
    return json.length > largeBytes && !this.#recent.has(json) && !this.#earlier.has(json);
  }

  /** The same; a large one is read in a turn of the event loop and written in others, once for all who ask meanwhile. */
  async getInTurns(json: Uint8Array): Promise<Encoded> {
    if (!this.isLong(json)) return this.get(json);
    const known = this.#making.get(json);
    if (known !== undefined) return known;
    const making = this.#make(json);
    this.#making.set(json, making);
    try {
      return await making;
    } finally {
      this.#making.delete(json);
    }
  }

  async #make(json: Uint8Array): Promise<Encoded> {
    await laterTurn();
    const { read, write, writeInSteps } = this.#form;
    const object = read(json);
    await laterTurn();
    const encoded = writeInSteps ? await inLaterTurns(writeInSteps(object)) : write(object);
    return this.#keep(json, encoded);
  }

  #keep(json: Uint8Array, encoded: Encoded): Encoded {
    if (this.#recentBytes + encoded.message.length > keptBytesMax / 2) {
      this.#earlier = this.#recent;
      this.#recent = new WeakMap();
      this.#recentBytes = 0;
    }
    this.#recent.set(json, encoded);
    this.#recentBytes += encoded.message.length;
    return encoded;
  }
}

const decoder = new TextDecoder();

const parse = (text: string): JsonObject => parseOwnJson(text) as JsonObject; // as: what is answered is an object

const ownedKey = '"fieldsV1":';

/**
 * An object, or its metadata if `span` says so. Owned fields are half of many objects and stand in protobuf as the JSON text
 * they are, so they are cut out of it, not parsed and printed again.
 */
function read(json: Buffer, [start, end]: Span, managed: Span): JsonObject {
  const texts: string[] = [];
  let rest = '';
  let from = start;
  for (let at = json.indexOf(ownedKey, managed[0]); at >= 0 && at < managed[1];) {
    const valueStart = at + ownedKey.length;
    const valueEnd = skipValue(json, valueStart);
    rest += `${json.toString('utf8', from, valueStart)}0`;
    texts.push(json.toString('utf8', valueStart, valueEnd));
    from = valueEnd;
    at = json.indexOf(ownedKey, from);
  }
  const object = parse(rest + json.toString('utf8', from, end));
  const metadata = isJsonObject(object['metadata']) ? object['metadata'] : object;
  const entries = metadata['managedFields'];
  for (const entry of Array.isArray(entries) ? entries : [])
    if (isJsonObject(entry) && entry['fieldsV1'] === 0) entry['fieldsV1'] = texts.shift();
  return object;
}

const viewOf = (json: Uint8Array): Buffer =>
  Buffer.from(json.buffer, json.byteOffset, json.byteLength);

function readObject(json: Uint8Array): JsonObject {
  const { managedFields } = metadataSpans(json);
  return managedFields === undefined
    ? parse(decoder.decode(json))
    : read(viewOf(json), [0, json.length], managedFields);
}

function writeObject(object: JsonObject): Encoded {
  const encoded = encodeObject(object);
  assert(encoded !== undefined, 'negotiation lets no kind through that has no protobuf');
  return encoded;
}

function* writeObjectInSteps(object: JsonObject): Steps<Encoded> {
  const encoded = yield* encodeInSteps(object);
  assert(encoded !== undefined, 'as above');
  return encoded;
}

export const wholeObjects: EntryForm = {
  read: readObject,
  write: writeObject,
  writeInSteps: writeObjectInSteps,
};

/** The metadata alone; nothing else of the object is parsed. */
export const metadataAlone = (version: 'v1' | 'v1beta1'): EntryForm => ({
  read: (json) => {
    const { metadata, managedFields = [0, 0] } = metadataSpans(json);
    return read(viewOf(json), metadata, managedFields);
  },
  write: (metadata) => ({
    apiVersion: `meta.k8s.io/${version}`,
    kind: 'PartialObjectMetadata',
    message: encodeAs('meta.v1.PartialObjectMetadata', { metadata }),
  }),
});

/** What is no entry: a Status, a page of discovery. */
export const encodeJson = (json: Uint8Array): Encoded => writeObject(parse(decoder.decode(json)));
