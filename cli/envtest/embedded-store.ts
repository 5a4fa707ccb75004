// The protocol between the two stand-ins of `envtest-assets --embedded-store`.
//
// The etcd stand-in starts as a placeholder, which has no store. The first API server claims it, and
// keeps the data in its own memory. The store file in etcd's data directory is empty from the claim
// on, and holds a snapshot once the API server has stopped. The next client makes the placeholder
// start the full etcd from that snapshot. While the API server runs, the placeholder forwards clients
// to it. After it was killed, they get an error, because they would otherwise find an empty store.
// For the same reason, `member` is a plain file from the claim until the restore: any other etcd then
// fails to start on the directory.
import { statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** The scripts set this variable for both stand-ins. */
export const embeddedStoreVariable = 'FRONTDESK_ENVTEST_EMBEDDED_STORE';

/**
 * The target of the API server's POST. A placeholder responds with 200 and its data directory, or
 * with 409 if it is claimed. The claim's connection stays open until either process stops.
 */
export const claimPath = '/frontdesk/claim-embedded-store';

/**
 * The placeholder writes this to the claim's connection for its first client, because few suites
 * have one. The API server then serves the etcd API on 127.0.0.1, and writes back the port.
 */
export const listenRequest = 'listen';

/** The placeholder must not start before the variables have been compared with etcd's flags. */
export const hasEtcdVariables = (env: NodeJS.ProcessEnv): boolean =>
  Object.keys(env).some((name) => name.startsWith('ETCD_'));

export const claimedMessage =
  'the data of this etcd is in the memory of a kube-apiserver that is running or was killed. ' +
  'To share it, run frontdesk envtest-assets without --embedded-store';

/** Matches the URLs on which a placeholder listens, and captures the host and the port. */
export const loopbackUrl = /^http:\/\/(127\.0\.0\.1|localhost):([1-9]\d*)$/;

export const memberPathIn = (dataDir: string): string => join(dataDir, 'member');

export function blockOtherEtcds(dataDir: string): void {
  const note = 'Only the etcd of frontdesk envtest-assets can open the data of this directory.\n';
  writeFileSync(memberPathIn(dataDir), note, { mode: 0o600 });
}

export const storeFileIn = (dataDir: string): string => join(dataDir, 'embedded-store.db');

export function storeFileState(dataDir: string): 'absent' | 'claimed' | 'saved' {
  const size = statSync(storeFileIn(dataDir), { throwIfNoEntry: false })?.size;
  if (size === undefined) return 'absent';
  return size === 0 ? 'claimed' : 'saved';
}
