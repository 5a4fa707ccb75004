// The protocol between the two stand-ins of `envtest-assets --embedded-store`.
//
// The etcd stand-in starts as a placeholder, which has no store. The first API server claims it, and
// keeps the data in its own memory. The store file in etcd's data directory is empty from the claim
// on, and holds a snapshot once the API server has stopped. The next client makes the placeholder
// start the full etcd from that snapshot. While the file is empty, clients get an error, because they
// would otherwise find an empty store.
import { statSync } from 'node:fs';
import { join } from 'node:path';

/** The scripts set this variable for both stand-ins. */
export const embeddedStoreVariable = 'FRONTDESK_ENVTEST_EMBEDDED_STORE';

/**
 * The target of the API server's POST. A placeholder responds with 200 and its data directory, or
 * with 409 if it is claimed. The claim's connection stays open until either process stops.
 */
export const claimPath = '/frontdesk/claim-embedded-store';

export const claimedMessage =
  'the data of this etcd is in the memory of a kube-apiserver that is running or was killed. ' +
  'To share it, run frontdesk envtest-assets without --embedded-store';

export const storeFileIn = (dataDir: string): string => join(dataDir, 'embedded-store.db');

export function storeFileState(dataDir: string): 'absent' | 'claimed' | 'saved' {
  const size = statSync(storeFileIn(dataDir), { throwIfNoEntry: false })?.size;
  if (size === undefined) return 'absent';
  return size === 0 ? 'claimed' : 'saved';
}
