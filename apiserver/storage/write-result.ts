// The decision of a write (Outcome) and its result with the response bytes (WriteResult).
import { ApiError } from '../apimachinery/api-error.js';
import type { KubeObject } from '../apimachinery/kube-object.js';
import type { Codec } from './codec.js';
import type { WritePrecondition } from './preconditions.js';

export interface StoredObject {
  readonly object: KubeObject;
  readonly revision: number;
  /** Stored bytes. */
  readonly value: Uint8Array;
  /** The estimated served size, including defaults that are not stored. */
  readonly sizeBytes: number;
}

export type Outcome =
  /** For a deletion, `object` is the last state that the response shows. */
  | {
      readonly type: 'put' | 'delete';
      readonly object: KubeObject;
      readonly preconditions?: readonly WritePrecondition[];
    }
  /** `preconditions` apply if the object is rewritten anyway, to update its storage version. */
  | {
      readonly type: 'unchanged';
      readonly object?: KubeObject;
      readonly preconditions?: readonly WritePrecondition[];
    };

export interface WriteResult {
  readonly type: 'created' | 'updated' | 'deleted' | 'unchanged';
  /** Served bytes. */
  readonly bytes: Uint8Array;
  readonly object: KubeObject;
  readonly revision: number | undefined;
}

/** Describes how the response is serialized. */
interface ResponseEncoding {
  readonly codec: Codec;
  /** Set if the stored bytes are in another version and cannot be served directly. */
  readonly conversion?: unknown;
  readonly cachedBytes?: ((revision: number) => Uint8Array | undefined) | undefined;
}

/** Serializes lazily, because controllers often ignore the response. */
class CommittedResult implements WriteResult {
  readonly type: WriteResult['type'];
  readonly object: KubeObject;
  readonly revision: number;
  readonly #encoding: ResponseEncoding;
  /** The stored bytes, if the response can be derived from them. */
  readonly #value: Uint8Array | undefined;
  #bytes: Uint8Array | undefined;

  constructor(
    encoding: ResponseEncoding,
    { type, object, revision }: Pick<CommittedResult, 'type' | 'object' | 'revision'>,
    value: Uint8Array | undefined,
  ) {
    this.type = type;
    this.object = object;
    this.revision = revision;
    this.#encoding = encoding;
    this.#value = value;
  }

  get bytes(): Uint8Array {
    const { codec, cachedBytes } = this.#encoding;
    const { object, revision } = this;
    return (this.#bytes ??=
      this.#value === undefined
        ? codec.print(object, revision)
        : (cachedBytes?.(revision) ?? codec.finishWritten(this.#value, revision)));
  }

  get decoded(): KubeObject | undefined {
    return this.#value && this.#encoding.codec.asServed(this.object, this.revision);
  }
}

export function committedResult(
  encoding: ResponseEncoding,
  current: StoredObject | undefined,
  {
    outcome,
    value,
  }: { readonly outcome: Exclude<Outcome, { type: 'unchanged' }>; readonly value: Uint8Array },
  revision: number,
): WriteResult {
  const { object } = outcome;
  if (outcome.type === 'delete')
    return new CommittedResult(encoding, { type: 'deleted', object, revision }, undefined);
  const type = current === undefined ? 'created' : 'updated';
  const { codec, conversion } = encoding;
  const isStored = conversion === undefined && !(type === 'created' && codec.completeNew(object));
  return new CommittedResult(encoding, { type, object, revision }, isStored ? value : undefined);
}

export function uncommittedResult(
  { codec, conversion }: ResponseEncoding,
  current: StoredObject | undefined,
  outcome: Outcome,
): WriteResult {
  if (outcome.type === 'unchanged' && current !== undefined && outcome.object === undefined) {
    const { object, revision, value } = current;
    const bytes =
      conversion === undefined ? codec.finish(value, revision) : codec.print(object, revision);
    return { type: 'unchanged', bytes, object, revision };
  }
  const decided = outcome.object ?? current?.object;
  if (decided === undefined) throw new ApiError(500, 'InternalError', 'nothing to show');
  const object = conversion === undefined ? codec.readBack(decided) : decided;
  codec.form.trim?.(object);
  if (current === undefined) codec.completeNew(object);
  const bytes = codec.print(object, current?.revision);
  const revision = current?.revision;
  if (outcome.type === 'delete') return { type: 'deleted', bytes, object, revision };
  return { type: current === undefined ? 'created' : 'updated', bytes, object, revision };
}
