// The part of a client that differs between the in-process client and the one over HTTPS.
import type { Json } from '../apimachinery/kube-object.ts';
import type {
  CallOptions,
  ObjectList,
  Stored,
  WatchEvent,
} from '../apimachinery/local-client-types.ts';
import type { Target } from './target.ts';

/** One API request. */
export interface Call extends CallOptions {
  readonly verb:
    | 'get'
    | 'list'
    | 'watch'
    | 'create'
    | 'update'
    | 'patch'
    | 'delete'
    | 'deletecollection';
  readonly target: Target;
  readonly query: URLSearchParams;
  /** A copy of the caller's value, which the backend may keep. */
  readonly body: Json | undefined;
  /** Set for a patch. */
  readonly contentType: string | undefined;
}

/** Each method sends one call, and rejects with an ApiError if the server rejects it. */
export interface ClientBackend {
  /** The namespace of an object that names none. */
  readonly defaultNamespace: string;
  /** The field manager of a write that names none. */
  readonly fieldManager: string;
  requestObject<T>(call: Call): Promise<T>;
  requestList<T>(call: Call): Promise<ObjectList<T>>;
  /** Resolves to the object if it still exists. */
  delete<T>(call: Call): Promise<Stored<T> | undefined>;
  /** Ends without an error when the call's signal aborts. */
  watch<T>(call: Call): AsyncIterable<WatchEvent<T>>;
  /** Runs all attempts of one `change`. */
  withChangeSteps<T>(target: Target, work: (steps: ChangeSteps) => Promise<T>): Promise<T>;
}

/** The steps of a read-modify-write loop, in which a backend keeps competing writers apart. */
export interface ChangeSteps {
  /** `original` returns a new copy of the object as it was read. */
  read<T>(call: Call): Promise<{ object: Stored<T>; original: () => Stored<T> }>;
  /** Waits for the result of the caller's callback. */
  awaitCallback(result: unknown): Promise<unknown>;
  write<T>(call: Call): Promise<T>;
  /** Resolves when the next attempt may start. */
  waitAfterConflict(attempt: number): Promise<unknown>;
}
