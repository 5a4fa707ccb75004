// Selects the changes that the diagram of a restore shows as undone.
import type { ConsoleEvent, EventOfType } from './events.js';

/** The diagram has room for this many. */
const maxChanges = 2;

/** The cluster writes these keys on its own, and they would push the user's changes out of view. */
const backgroundKeys: readonly RegExp[] = [
  /^\/registry\/(?:events|leases)\//,
  // A member that stops or starts changes its own records, and the addresses of the API servers.
  /^\/registry\/\./,
  /\/endpoint(?:slice)?s\/default\/kubernetes(?:-ipv[46]-\d+)?$/,
];

export function listDiscardedChanges(
  recorded: readonly ConsoleEvent[],
  snapshotRevision: number,
): EventOfType<'restored'>['discarded'] {
  return recorded
    .filter((event) => event.type === 'changed')
    .filter(({ revision }) => revision > snapshotRevision)
    .flatMap(({ changes, revision }) => changes.map(({ key, type }) => ({ key, type, revision })))
    .filter(({ key }) => !backgroundKeys.some((pattern) => pattern.test(key)))
    .slice(0, maxChanges);
}
