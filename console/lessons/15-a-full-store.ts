import { exists, hasHistory, isAbsent, isCompacted, isDefragmented } from './conditions.ts';
import type { Lesson } from './lesson.ts';
import { links } from './links.ts';
import {
  created,
  defragmented,
  reached,
  reported,
  request,
  responded,
  typed,
  wrote,
} from './results.ts';

const bulk = 'configmaps/bulk';

export const aFullStore: Lesson = {
  title: 'A full store',
  minutes: 4,
  focus: 'store',
  goal: 'Fill the store, and make it accept writes again.',
  introduction: `Each member keeps all revisions in one database file. A [quota](${links.compaction}) limits the size of that file.`,
  needs: 'members',
  monitor: { type: 'space' },
  steps: [
    {
      instruction: 'Lower the quota. The table at the bottom of the console shows the sizes.',
      command: 'frontdesk learn limit-space',
      requires: [isAbsent(bulk, 'configmaps/tiny')],
      result: [reported('storage', ({ action }) => action === 'limit-space')],
      explanation: 'About 3 MB are left. `frontdesk learn heal` restores the quota.',
    },
    {
      instruction: 'Make a large file.',
      command: 'seq 135000 > bulk.txt',
      faults: ['lowered quota'],
      result: [typed],
      explanation: 'It has the numbers up to 135,000.',
    },
    {
      instruction: 'Store it in a ConfigMap.',
      command: 'kubectl create configmap bulk --from-file=bulk.txt',
      requires: [isAbsent(bulk)],
      result: [created(bulk)],
      explanation: 'Each member’s file has grown by about 1 MB.',
    },
    {
      instruction: 'Add five labels, one at a time.',
      command: 'for i in 1 2 3 4 5; do sleep 1; kubectl label configmap bulk step$i=done; done',
      requires: [exists(bulk, { version: 1 })],
      result: [wrote(bulk, { version: 2 }), responded(500, request('patch', bulk))],
      explanation:
        'Each update stored another whole copy. The first that did not fit raised the `NOSPACE` alarm.',
    },
    {
      instruction: 'Try a tiny write.',
      command: 'kubectl create configmap tiny',
      faults: ['lowered quota', 'space alarm'],
      requires: [isAbsent('configmaps/tiny')],
      result: [responded(500, request('create', 'configmaps'))],
      explanation:
        'During the alarm, even the smallest write fails. The store only reads and deletes keys.',
    },
    {
      instruction: 'Compact the history.',
      prediction: { question: 'Does the file shrink?', choices: ['Yes.', 'No.'], answer: 1 },
      command: 'frontdesk learn compact',
      requires: [exists(bulk), hasHistory(bulk)],
      result: [reached(isCompacted(bulk))],
      explanation:
        'Only the size in use fell. Compaction frees pages, the blocks of the file, for reuse. But the quota counts the whole file, so another 1 MB would still exceed it.',
    },
    {
      instruction: 'Defragment each member.',
      command: 'frontdesk learn defrag',
      requires: [isCompacted(bulk)],
      result: [defragmented],
      explanation: 'Each file was rewritten without its free pages. The alarm is still active.',
    },
    {
      instruction: 'Disarm the alarm.',
      command: 'frontdesk learn disarm',
      requires: [isCompacted(bulk), isDefragmented],
      result: [reported('maintained', ({ task }) => task === 'disarm')],
      explanation: 'The store accepts writes again.',
    },
    {
      instruction: 'Repeat an update that failed.',
      command: 'kubectl label configmap bulk step5=done',
      faults: ['lowered quota'],
      requires: [exists(bulk), isCompacted(bulk)],
      result: [wrote(bulk, {}, request('patch', bulk))],
      explanation: 'Another 1 MB now fits.',
    },
  ],
  recap: 'Compact to free pages, defragment to shrink the file, and then disarm the alarm.',
  realCluster:
    'etcd’s default quota is 2 GiB. Use `etcdctl endpoint status`, `compact`, `defrag` and `alarm disarm`. Unlike etcd, `frontdesk serve` counts only the size in use, and disarms the alarm itself.',
  cleanup:
    'frontdesk learn heal; kubectl delete configmap bulk tiny --ignore-not-found; rm -f bulk.txt',
};
