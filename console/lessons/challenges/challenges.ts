// The challenges. A challenge's number is its position in this list.
import { brokenManifest } from './1-broken-manifest.ts';
import { changedValue } from './2-changed-value.ts';
import { concurrentUpdate } from './3-concurrent-update.ts';
import { compactedWatch } from './4-compacted-watch.ts';
import { lostQuorum } from './5-lost-quorum.ts';
import { deletedNamespace } from './6-deleted-namespace.ts';
import { leaderInMinority } from './7-leader-in-minority.ts';
import { sickCluster } from './8-sick-cluster.ts';
import type { Challenge } from './challenge.ts';

export const challenges: readonly Challenge[] = [
  brokenManifest,
  changedValue,
  concurrentUpdate,
  compactedWatch,
  lostQuorum,
  deletedNamespace,
  leaderInMinority,
  sickCluster,
];
