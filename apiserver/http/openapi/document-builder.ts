// Builds large documents incrementally, yielding to the event loop in between. With a few large
// CRDs, the OpenAPI document is 20 MB and takes half a second to serialize.
import { createHash } from 'node:crypto';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { stringifyJson } from '../../apimachinery/json/json.ts';
import { CachedDocument } from '../response/cached-document.ts';

/** About 2 ms of serialization, or 15 ms in a process that has just started. */
const maxBytesPerIteration = 64 * 1024;

/** Copying bytes is charged at this fraction (1/n) of the cost of serializing them. */
const copiesPerWrite = 8;

/**
 * Counts the bytes produced in this event-loop iteration, and yields when the budget is used up.
 */
export class ByteBudget {
  #spentBytes = 0;

  spend(bytes: number): Promise<void> | undefined {
    this.#spentBytes += bytes;
    if (this.#spentBytes < maxBytesPerIteration) return undefined;
    this.#spentBytes = 0;
    return nextTurn();
  }
}

/**
 * Calls `evict` if a cached promise rejects. Current waiters see the error, and the next request
 * retries.
 */
export function evictOnFailure<T>(pending: Promise<T>, evict: () => void): Promise<T> {
  pending.catch(evict);
  return pending;
}

export class DocumentBuilder {
  readonly #budget: ByteBudget;
  readonly #pieces: Uint8Array[] = [];
  readonly #hash = createHash('sha512');

  constructor(budget: ByteBudget) {
    this.#budget = budget;
  }

  async add(piece: string | Uint8Array): Promise<void> {
    const bytes = typeof piece === 'string' ? Buffer.from(piece) : piece;
    this.#pieces.push(bytes);
    this.#hash.update(bytes);
    await this.#budget.spend(bytes.length);
  }

  /**
   * Appends the comma-separated properties of a JSON object. String values are taken as serialized
   * JSON.
   */
  async addProperties(
    entries: Iterable<readonly [name: string, value: object | string]>,
  ): Promise<void> {
    let comma = '';
    for (const [name, value] of entries) {
      const json = typeof value === 'string' ? value : stringifyJson(value);
      await this.add(`${comma}${JSON.stringify(name)}:${json}`);
      comma = ',';
    }
  }

  async finish(contentType: string): Promise<CachedDocument> {
    const bytes = Buffer.allocUnsafe(this.#pieces.reduce((sum, { length }) => sum + length, 0));
    let offset = 0;
    for (const piece of this.#pieces) {
      bytes.set(piece, offset);
      offset += piece.length;
      await this.#budget.spend(piece.length / copiesPerWrite);
    }
    return new CachedDocument(bytes, contentType, this.#hash.digest('hex').toUpperCase());
  }
}
