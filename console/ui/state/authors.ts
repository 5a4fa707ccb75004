// Records which user wrote each revision, and which watch event made a built-in controller do so.
import type { EventOfType, WatchCause } from '../../events.ts';
import { nameInKey } from '../captions/format.ts';

interface Author {
  readonly user: string;
  /** The written object's key. Its revision may also change others, such as a quota. */
  readonly key?: string;
  readonly request?: string;
  cause?: WatchCause;
}

const maxAuthors = 50_000;
/** A cause is reported right after its write, so it is looked for among this many revisions. */
const maxConcurrentWrites = 200;

export class AuthorIndex {
  readonly #byRevision = new Map<number, Author>();
  #newest = 0;

  get(revision: number): Author | undefined {
    return this.#byRevision.get(revision);
  }

  add(revision: number, author: Author): void {
    this.#byRevision.set(revision, { ...this.get(revision), ...author });
    this.#byRevision.delete(revision - maxAuthors);
    this.#newest = Math.max(this.#newest, revision);
  }

  addCause({ user, name, cause }: EventOfType<'reconciled'>): void {
    const oldest = Math.max(cause.revision, this.#newest - maxConcurrentWrites);
    for (let revision = this.#newest; revision > oldest; revision--) {
      const author = this.get(revision);
      if (author?.user !== user || nameInKey(author.key ?? '') !== name) continue;
      // A write that changed nothing has no revision, and must not replace an earlier cause.
      author.cause ??= cause;
      return;
    }
  }
}
