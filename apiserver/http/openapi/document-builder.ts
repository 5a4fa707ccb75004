// Documents that are too long for one turn of the event loop: with a few large definitions OpenAPI is 20 MB, which take
// half a second to write. They are gathered piece by piece, and others are served in between.
import { createHash } from 'node:crypto';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { CachedDocument } from '../response/cached-document.js';

/** 2 ms of writing, or 15 in a process that has just started. */
const turnBytesMax = 64 * 1024;

/** Copying into fresh memory is cheaper than writing, not free. */
const copiesPerWrite = 8;

/** Counts what was done in this turn of the event loop, in bytes of the document, and ends the turn when it is enough. */
export class Pace {
  #spentBytes = 0;

  spend(bytes: number): Promise<void> | undefined {
    this.#spentBytes += bytes;
    if (this.#spentBytes < turnBytesMax) return undefined;
    this.#spentBytes = 0;
    return nextTurn();
  }
}

/** What is kept while it is being made, for all who ask meanwhile: a failure is theirs, and the next to ask tries again. */
export function unlessFailed<T>(made: Promise<T>, forget: () => void): Promise<T> {
  made.catch(forget);
  return made;
}

export class DocumentBuilder {
  readonly #pace: Pace;
  readonly #pieces: Uint8Array[] = [];
  readonly #hash = createHash('sha512');

  constructor(pace: Pace) {
    this.#pace = pace;
  }

  async add(piece: string | Uint8Array): Promise<void> {
    const bytes = typeof piece === 'string' ? Buffer.from(piece) : piece;
    this.#pieces.push(bytes);
    this.#hash.update(bytes);
    await this.#pace.spend(bytes.length);
  }

  /** The members of a JSON object, with commas. Values are printed unless they are text already. */
  async members(entries: Iterable<readonly [name: string, value: object | string]>): Promise<void> {
    let comma = '';
    for (const [name, value] of entries) {
      const json = typeof value === 'string' ? value : JSON.stringify(value);
      await this.add(`${comma}${JSON.stringify(name)}:${json}`);
      comma = ',';
    }
  }

  async finish(contentType: string): Promise<CachedDocument> {
    const bytes = Buffer.allocUnsafe(this.#pieces.reduce((sum, { length }) => sum + length, 0));
    let at = 0;
    for (const piece of this.#pieces) {
      bytes.set(piece, at);
      at += piece.length;
      await this.#pace.spend(piece.length / copiesPerWrite);
    }
    return new CachedDocument(bytes, contentType, this.#hash.digest('hex').toUpperCase());
  }
}
