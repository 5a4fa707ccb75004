// The challenges. A challenge's number is its position in this list.
import { brokenManifest } from './1-broken-manifest.js';
import { changedValue } from './2-changed-value.js';
import { concurrentUpdate } from './3-concurrent-update.js';
import { compactedWatch } from './4-compacted-watch.js';
import { lostQuorum } from './5-lost-quorum.js';
import { deletedNamespace } from './6-deleted-namespace.js';
import { leaderInMinority } from './7-leader-in-minority.js';
import { sickCluster } from './8-sick-cluster.js';
import type { Challenge } from './challenge.js';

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
