// Records which user wrote each revision, and which watch event made a built-in controller do so.
import type { EventOfType, WatchCause } from '../../events.js';
import { nameInKey } from '../captions/format.js';
import type { EventStore } from './event-store.js';
import { requesterName, shortUserName } from '../captions/requests.js';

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

/** A change to one key. */
export interface KeyRevision {
  readonly key: string;
  readonly revision: number;
}

/** Returns the display name of the user who wrote a revision, if it is known. */
export function writerOf({ authors, requests }: EventStore, revision: number): string | undefined {
  const author = authors.get(revision);
  const request = requests.get(author?.request ?? '');
  return request ? requesterName(request) : author && shortUserName(author.user);
}

/** Returns the change that a built-in controller responded to by writing this revision. */
export function causeOf(eventStore: EventStore, revision: number): KeyRevision | undefined {
  const cause = eventStore.authors.get(revision)?.cause;
  if (cause === undefined) return undefined;
  const changes = eventStore.revisions.get(cause.revision)?.changes ?? [];
  const key = changes.find((change) => nameInKey(change.key) === cause.name)?.key;
  if (key === undefined) return undefined;
  if (!cause.isDeletion) return { key, revision: cause.revision };
  // The cause of a deletion names the object's last write, so the deletion is the next state.
  const deletion = eventStore.key(key)?.states.find((state) => state.revision > cause.revision);
  return deletion && { key, revision: deletion.revision };
}
