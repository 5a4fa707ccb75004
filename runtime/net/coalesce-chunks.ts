// Very small chunks: of a body of HTTP/1, in frames of HTTP/2, or records of TLS. Node takes some 5 µs and 200 bytes for each, however
// short it is: a client that sent one byte a chunk kept everybody waiting with a megabyte a second, and filled the memory.
import type { Readable } from 'node:stream';
import { setImmediate } from 'node:timers';

/** So many of a turn pass as they come: an ordinary request has no more, and would be dearer if it came later in the turn. */
const asTheyComeMax = 8;

/** More of them at once have to wait for their turn. */
const atOnceMax = 500;

/** From now on of many chunks that arrive together most are one, and of streams with very many one is read in a turn. */
export function joinChunks(stream: Readable): void {
  const push = stream.push.bind(stream);
  let arrived: Buffer[] = [];
  /** Chunks that they were. */
  let count = 0;
  let passed = { turn: -1, count: 0 };
  const pass = (): void => {
    const [first] = arrived;
    if (first === undefined) return;
    const all = arrived.length === 1 ? first : Buffer.concat(arrived);
    arrived = [];
    count = 0;
    push(all);
  };
  const passLater = (): void => {
    if (count < atOnceMax) pass();
    else inTurn(pass);
  };
  stream.push = (chunk: Buffer | '' | null): boolean => {
    if (chunk === '') return push(''); // there is nothing yet
    if (chunk === null) {
      pass();
      return push(null);
    }
    const now = turn();
    if (passed.turn !== now) passed = { turn: now, count: 0 };
    if (count === 0 && passed.count < asTheyComeMax) {
      passed.count++;
      return push(chunk);
    }
    // What was read from the connection comes to its end, whatever push says: 10,000 chunks of some 200 bytes each, until their turn comes.
    if (arrived.push(chunk) === atOnceMax) arrived = [Buffer.concat(arrived)];
    // Not in the next tick: each chunk has one of its own.
    if (++count === 1) setImmediate(passLater);
    return stream.readableLength < stream.readableHighWaterMark && count < atOnceMax;
  };
}

let turns = 0;
let isCounting = false;

/** The number of this turn of the event loop. */
function turn(): number {
  if (!isCounting) {
    isCounting = true;
    setImmediate(() => {
      isCounting = false;
      turns++;
    });
  }
  return turns;
}

const waiting: (() => void)[] = [];

/** One task a turn. */
export function inTurn(task: () => void): void {
  if (waiting.push(task) === 1) setImmediate(runFirst);
}

function runFirst(): void {
  const task = waiting.shift();
  if (waiting.length > 0) setImmediate(runFirst);
  task?.();
}
