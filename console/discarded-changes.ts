// Selects the changes that the diagram of a restore shows as undone.
import type { ConsoleEvent, EventOfType } from './events.ts';
import { isWrittenByCluster } from './key-categories.ts';

/** The diagram has room for this many. */
const maxChanges = 2;

/** Leaves out the cluster's own writes, which would push the user's changes out of view. */
export function listDiscardedChanges(
  recorded: readonly ConsoleEvent[],
  snapshotRevision: number,
): EventOfType<'restored'>['discarded'] {
  return recorded
    .filter((event) => event.type === 'changed')
    .filter(({ revision }) => revision > snapshotRevision)
    .flatMap(({ changes, revision }) => changes.map(({ key, type }) => ({ key, type, revision })))
    .filter(({ key }) => !isWrittenByCluster(key))
    .slice(0, maxChanges);
}
