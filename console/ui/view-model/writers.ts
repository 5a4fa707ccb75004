// Looks up the user who wrote a revision, and the change that caused it.
import { nameInKey } from '../captions/format.ts';
import { requesterName, shortUserName } from '../captions/requests.ts';
import type { EventStore } from '../state/event-store.ts';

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
