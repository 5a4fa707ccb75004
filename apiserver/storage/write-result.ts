// What comes of a write: what was decided (Outcome), what is answered (Written), and its bytes.
import { ApiError } from '../apimachinery/api-error.js';
import type { KubeObject } from '../apimachinery/kube-object.js';
import type { Codec } from './codec.js';
import type { Guard } from './preconditions.js';

export interface StoredObject {
  readonly object: KubeObject;
  readonly revision: number;
  /** Stored bytes. */
  readonly value: Uint8Array;
  /** Of the object, whose defaults may not be stored. */
  readonly sizeBytes: number;
}

export type Outcome =
  /** `object` of a deletion: what the reply shows as the last state. */
  | {
      readonly type: 'put' | 'delete';
      readonly object: KubeObject;
      readonly guards?: readonly Guard[];
    }
  /** `guards`: it is written all the same when it lies there in another version. */
  | {
      readonly type: 'unchanged';
      readonly object?: KubeObject;
      readonly guards?: readonly Guard[];
    };

export interface Written {
  readonly type: 'created' | 'updated' | 'deleted' | 'unchanged';
  /** Served bytes. */
  readonly bytes: Uint8Array;
  readonly object: KubeObject;
  readonly revision: number | undefined;
}

/** How it is printed. */
interface Printed {
  readonly codec: Codec;
  /** What is stored is no text of this version. */
  readonly conversion?: unknown;
}

export function written(
  { codec, conversion }: Printed,
  current: StoredObject | undefined,
  {
    outcome,
    value,
  }: { readonly outcome: Exclude<Outcome, { type: 'unchanged' }>; readonly value: Uint8Array },
  revision: number,
): Written {
  const { object } = outcome;
  if (outcome.type === 'delete') {
    // Printed when it is asked for: controllers delete many objects and look at none.
    const print = (): Uint8Array => codec.print(object, revision);
    return {
      type: 'deleted',
      get bytes() {
        return print();
      },
      object,
      revision,
    };
  }
  const type = current === undefined ? 'created' : 'updated';
  const isStored = conversion === undefined && !(type === 'created' && codec.completeNew(object));
  const bytes = isStored ? codec.finishWritten(value, revision) : codec.print(object, revision);
  return { type, bytes, object, revision };
}

export function withoutWriting(
  { codec, conversion }: Printed,
  current: StoredObject | undefined,
  outcome: Outcome,
): Written {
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
