import { exists, isAbsent, isInSnapshot } from './conditions.ts';
import type { Lesson, Observation } from './lesson.ts';
import { links } from './links.ts';
import { became, created, deleted, reported, request, responded } from './results.ts';

const treasure = 'configmaps/treasure';

const isTreasureRestored: Observation = ({ cluster }) => {
  const { version, createRevision } = cluster.objectOf(treasure);
  return version > 0 && createRevision <= cluster.snapshotRevision;
};

export const backupAndRestore: Lesson = {
  title: 'Backup and restore',
  minutes: 4,
  focus: 'store',
  goal: 'Recover a deleted object from a backup.',
  introduction: `Replication protects against a failed machine, but not against a mistake, because every member applies the mistaken write. For that you need a backup. etcd calls it a [snapshot](${links.recovery}): a file with the whole store at one revision.`,
  needs: 'members',
  steps: [
    {
      instruction: 'Create an object that you would not want to lose.',
      command: 'kubectl create configmap treasure --from-literal=gold=100',
      requires: [isAbsent(treasure)],
      result: [created(treasure)],
      explanation: 'The write is replicated to the members.',
    },
    {
      instruction: 'Save a snapshot.',
      command: 'frontdesk snapshot save backup.db',
      requires: [exists(treasure)],
      result: [reported('snapshot')],
      explanation: 'The file contains the whole store as it is now, in etcd’s snapshot format.',
      etcdctl: {
        purpose: 'On a real cluster, you will use etcdctl for this. It also works with frontdesk:',
        command: 'etcdctl snapshot save backup.db',
      },
    },
    {
      instruction: 'Now delete the object, as if by mistake.',
      command: 'kubectl delete configmap treasure',
      requires: [exists(treasure), isInSnapshot(treasure, 'after')],
      result: [deleted(treasure)],
      explanation: 'The deletion is replicated like any other write.',
    },
    {
      instruction:
        'Restore the snapshot. All members stop, rebuild their data from the file, and restart. This takes several seconds.',
      prediction: {
        question: 'What happens to the Raft log?',
        choices: ['It continues, with the restore as its next entry.', 'It starts again.'],
        answer: 1,
      },
      command: 'frontdesk learn restore backup.db',
      requires: [isAbsent(treasure), isInSnapshot(treasure, 'before')],
      result: [became('down'), reported('restored'), isTreasureRestored],
      explanation:
        'The cluster runs with the data from the snapshot, so the deletion is undone. The Raft log and its term start again from low numbers, because the restored members form a new cluster. `frontdesk learn restore` also makes the revision jump ahead, so that clients never see a number reused for different data. `etcdutl` does that only on request.',
    },
    {
      instruction: 'Check that the object is back.',
      command: 'kubectl get configmap treasure -o yaml',
      requires: [exists(treasure)],
      result: [responded(200, request('get', treasure))],
      explanation: 'It is back. Any write that was made after the snapshot is lost.',
    },
  ],
  recap:
    'A restore returns the whole store to the time of the snapshot. Take snapshots regularly, and test that you can restore them.',
  realCluster: `You save a snapshot with \`etcdctl snapshot save\`. To [restore it](${links.recovery}), you stop the API servers and etcd, run \`etcdutl snapshot restore\` for each member, and start them again. The revision jumps ahead only if you pass \`--bump-revision\` and \`--mark-compacted\`. With frontdesk, you run \`frontdesk recover --data-dir=DIR --from=backup.db --recovery-key=FILE\` on one stopped member, and the others join it.`,
  cleanup: 'kubectl delete configmap treasure --ignore-not-found; rm -f backup.db',
};
