// What requests do in one turn of the event loop. laterTurn: what goes over a large object waits here between its steps, and
// one step is done in a turn, however many requests have such objects. shareTurn: many small ones in one turn would hold
// others up just as long. fillTurn does the same for what is known by its cost. All are as the event loop: one for the process.
import { setImmediate } from 'node:timers';

/** Each pass over more than this is a step. */
export const largeBytes = 64 * 1024;

interface Waiting {
  readonly bytes: number;
  readonly go: () => void;
}
const waiting: Waiting[] = [];

export const laterTurn = (bytes = largeBytes): Promise<void> =>
  new Promise((go) => {
    if (waiting.push({ bytes, go }) === 1) setImmediate(skipTurn);
  });

/** An immediate that is asked for while sockets are read comes in the same turn. */
const skipTurn = (): void => {
  setImmediate(giveTurn);
};

function giveTurn(): void {
  filled = 0;
  let bytes = 0;
  for (let next = waiting[0]; next !== undefined; next = waiting[0]) {
    bytes += next.bytes;
    if (bytes > largeBytes && bytes > next.bytes) break;
    waiting.shift();
    next.go();
  }
  if (waiting.length > 0) setImmediate(giveTurn);
}

let sharedBytes = 0;

/**
 * Before all that is done with so many bytes. Undefined: now, as long as that of this turn is together no more than one
 * large step. Large objects have their own.
 */
export function shareTurn(bytes: number): Promise<void> | undefined {
  if (bytes === 0 || bytes > largeBytes) return undefined;
  if (sharedBytes === 0) setImmediate(endSharing);
  sharedBytes += bytes;
  return sharedBytes > largeBytes ? laterTurn(bytes) : undefined;
}

const endSharing = (): void => {
  sharedBytes = 0;
};

/** How much of this turn is gone. */
let filled = 0;

/** `part` of a turn was used, or is about to be. True: there is none left, for whoever asks. */
export function fillTurn(part: number): boolean {
  if (filled === 0) setImmediate(emptyTurn);
  filled += part;
  return filled > 1;
}

const emptyTurn = (): void => {
  filled = 0;
};

/** As Steps, but before some of them something else than a turn is waited for. */
export type WaitingSteps<T> = Generator<Promise<void> | undefined, T, undefined>;

/** Each in a turn of its own. Rejects with the signal's reason when nobody waits for the result any more. */
export async function inLaterTurns<T>(steps: WaitingSteps<T>, signal?: AbortSignal): Promise<T> {
  for (;;) {
    signal?.throwIfAborted();
    const step = steps.next();
    if (step.done === true) return step.value;
    if (step.value === undefined) fillTurn(1);
    await (step.value ?? laterTurn());
  }
}

/** The first step now: nearly always it is the only one. `waiter`: its signal ends the others. */
export function nowOrInLaterTurns<T>(
  steps: WaitingSteps<T>,
  waiter?: { readonly signal: AbortSignal },
): T | Promise<T> {
  const first = steps.next();
  if (first.done === true) return first.value;
  return (first.value ?? laterTurn()).then(() => inLaterTurns(steps, waiter?.signal));
}
