// Looks up the user who wrote a revision, and the change that caused it.
import { nameInKey } from '../captions/format.ts';
import { requesterName, shortUserName } from '../captions/requests.ts';
import type { EventStore } from '../state/event-store.ts';

/** A change to one key. */
export interface KeyRevision {
  readonly key: string;
  readonly revision: number;
}

/** Returns the user who wrote a revision. The name does not depend on what was recorded. */
export function userOf({ authors }: EventStore, revision: number): string | undefined {
  const author = authors.get(revision);
  return author && shortUserName(author.user);
}

/** Like `userOf`, but names a recorded command of the administrator after its client. */
export function writerOf(eventStore: EventStore, revision: number): string | undefined {
  const request = eventStore.requests.get(eventStore.authors.get(revision)?.request ?? '');
  return request ? requesterName(request) : userOf(eventStore, revision);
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
