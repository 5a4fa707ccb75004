// Typed calls between the page and its workers. Unlike plain messages, a call rejects when the
// other side is gone, and a StoreError keeps its code.
import { errorMessage } from '../../runtime/text/error-message.ts';
import { StoreError, type StoreErrorCode } from '../../store/errors.ts';

/** The first parameter of a method that streams. The method resolves when the stream ends. */
export interface Sink<Item> {
  readonly push: (item: Item) => void;
  /** Aborts when the caller wants no more items. */
  readonly signal: AbortSignal;
}

export type ChannelMessage =
  | { type: 'notify'; method: string; args: unknown[] }
  | { type: 'call' | 'stream'; id: number; method: string; args: unknown[] }
  | { type: 'item' | 'result'; id: number; value: unknown }
  | { type: 'error'; id: number; message: string; code: StoreErrorCode | undefined }
  | { type: 'cancel'; id: number };

interface PendingCall {
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: unknown) => void;
  readonly push: ((item: unknown) => void) | undefined;
}

type Methods<Api> = { readonly [Name in keyof Api]: (...args: never[]) => unknown };

export class Channel<Remote extends Methods<Remote>> {
  readonly #post: (message: ChannelMessage) => void;
  readonly #local: Readonly<Record<string, (...args: unknown[]) => unknown>>;
  readonly #pending = new Map<number, PendingCall>();
  /** The streams that this side is producing. */
  readonly #producing = new Map<number, AbortController>();
  #nextId = 0;
  #closedWith: Error | undefined;

  /** @param local The functions that the other side can call. */
  constructor(post: (message: ChannelMessage) => void, local: object) {
    this.#post = post;
    // Safe because the other side's type parameter describes these functions.
    this.#local = local as Record<string, (...args: unknown[]) => unknown>;
  }

  /** Calls a method without waiting for its result. */
  notify<Name extends keyof Remote & string>(
    method: Name,
    ...args: Parameters<Remote[Name]>
  ): void {
    this.#send({ type: 'notify', method, args });
  }

  call<Name extends keyof Remote & string>(
    method: Name,
    ...args: Parameters<Remote[Name]>
  ): Promise<Awaited<ReturnType<Remote[Name]>>> {
    const result = this.#start({ type: 'call', id: this.#nextId++, method, args });
    // Safe because the value is the result of that method.
    return result as Promise<Awaited<ReturnType<Remote[Name]>>>;
  }

  /** Calls a method whose first parameter is a Sink. Rejects at once when the sink's signal aborts. */
  async stream<Name extends keyof Remote & string>(
    method: Name,
    ...parameters: Parameters<Remote[Name]>
  ): Promise<void> {
    // Safe because the method streams.
    const [{ push, signal }, ...args] = parameters as unknown as [Sink<unknown>, ...unknown[]];
    signal.throwIfAborted();
    const id = this.#nextId++;
    const cancel = (): void => {
      this.#send({ type: 'cancel', id });
      this.#take(id)?.reject(signal.reason);
    };
    signal.addEventListener('abort', cancel);
    try {
      await this.#start({ type: 'stream', id, method, args }, push);
    } finally {
      signal.removeEventListener('abort', cancel);
    }
  }

  /** Pass each message from the other side to this method. */
  receive(message: ChannelMessage): void {
    if (this.#closedWith) return;
    switch (message.type) {
      case 'notify':
        this.#local[message.method]?.(...message.args);
        return;
      case 'call':
      case 'stream':
        void this.#serve(message);
        return;
      case 'cancel':
        this.#producing.get(message.id)?.abort();
        return;
      case 'item':
        this.#pending.get(message.id)?.push?.(message.value);
        return;
      case 'result':
        this.#take(message.id)?.resolve(message.value);
        return;
      case 'error':
        this.#take(message.id)?.reject(
          message.code === undefined ? new Error(message.message) : new StoreError(message.code),
        );
    }
  }

  /** Rejects all pending and later calls with `error`. */
  close(error: Error): void {
    this.#closedWith = error;
    for (const id of this.#pending.keys()) this.#take(id)?.reject(error);
    for (const controller of this.#producing.values()) controller.abort();
  }

  #start(message: ChannelMessage & { id: number }, push?: PendingCall['push']): Promise<unknown> {
    if (this.#closedWith) return Promise.reject(this.#closedWith);
    return new Promise((resolve, reject) => {
      this.#pending.set(message.id, { resolve, reject, push });
      this.#send(message);
    });
  }

  #take(id: number): PendingCall | undefined {
    const call = this.#pending.get(id);
    this.#pending.delete(id);
    return call;
  }

  async #serve({ type, id, method, args }: ChannelMessage & { type: 'call' | 'stream' }) {
    if (type === 'stream') {
      const controller = new AbortController();
      this.#producing.set(id, controller);
      const push = (value: unknown): void => {
        this.#send({ type: 'item', id, value });
      };
      args.unshift({ push, signal: controller.signal });
    }
    try {
      this.#send({ type: 'result', id, value: await this.#local[method]?.(...args) });
    } catch (error) {
      const code = error instanceof StoreError ? error.code : undefined;
      this.#send({ type: 'error', id, message: errorMessage(error), code });
    } finally {
      this.#producing.delete(id);
    }
  }

  #send(message: ChannelMessage): void {
    // Safe because the copy has the same shape.
    if (!this.#closedWith) this.#post(copyViews(message) as ChannelMessage);
  }
}

/** A message would otherwise carry the whole buffer of each view, which the receiver then retains. */
function copyViews(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (value instanceof Uint8Array)
    return value.length === value.buffer.byteLength ? value : new Uint8Array(value);
  if (Array.isArray(value)) return value.map(copyViews);
  if (Object.getPrototypeOf(value) !== Object.prototype) return value;
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, copyViews(item)]));
}

/** Starts a stream and yields its items. It ends the stream when the caller stops iterating. */
export async function* iterate<Item>(
  start: (sink: Sink<Item>) => Promise<void>,
  signal: AbortSignal,
): AsyncGenerator<Item, void> {
  const stop = new AbortController();
  const queue: Item[] = [];
  const state = { hasEnded: false, wake: (): void => undefined };
  const push = (item: Item): void => {
    queue.push(item);
    state.wake();
  };
  const streaming = start({ push, signal: AbortSignal.any([signal, stop.signal]) });
  const onEnd = (): void => {
    state.hasEnded = true;
    state.wake();
  };
  streaming.then(onEnd, onEnd);
  try {
    while (queue.length > 0 || !state.hasEnded) {
      if (queue.length === 0) await new Promise<void>((resolve) => (state.wake = resolve));
      yield* queue.splice(0);
    }
    await streaming;
  } finally {
    stop.abort();
  }
}
