import { exists, isCompacted, isUpdated, obstacleIf } from './conditions.js';
import type { Lesson, Obstacle } from './lesson.js';
import { links } from './links.js';

const watchFromRv =
  'kubectl get --raw "/api/v1/configmaps?watch=1&resourceVersion=$rv&timeoutSeconds=2"';

const compactedTooEarly = obstacleIf(isCompacted('configmaps/news'), {
  problem: 'The changes to `news` have already been compacted. Delete it, to make new ones:',
  command: 'kubectl delete configmap news',
});

const stillCached: Obstacle = (cluster, lastAction) => {
  const isServed =
    lastAction?.type === 'response' && lastAction.verb === 'watch' && lastAction.code === 200;
  if (!isServed || !isCompacted('configmaps/news')(cluster)) return undefined;
  return {
    problem:
      'The watch cache still has the changes, because etcdctl does not clear it. Compact again first:',
    // The store refuses to compact twice at one revision.
    command: 'kubectl label configmap news c=3; frontdesk learn compact',
  };
};

export const watchAndCompaction: Lesson = {
  title: 'Watch and compaction',
  minutes: 4,
  focus: 'store',
  goal: 'Receive changes as they happen, and see what happens when old revisions are removed.',
  introduction: `A [controller](${links.controller}) must react when objects change. Instead of asking repeatedly, it opens a [watch](${links.watch}): a request that stays open, on which the API server sends an event for each change.`,
  variables: ({ objects }) => ({ rv: objects.get('configmaps/news')?.createRevision }),
  steps: [
    {
      instruction: 'In a second terminal, watch the ConfigMaps. Leave the command running.',
      command: 'kubectl get configmaps --watch --output-watch-events',
      keepsRunning: true,
      effect: (cluster) => cluster.isWatching('configmaps'),
      explanation: 'The watch is open. The console shows it as a row above the keys.',
    },
    {
      instruction:
        'Back in your first terminal, create a ConfigMap, and print its resourceVersion.',
      command:
        "rv=$(kubectl create configmap news -o jsonpath='{.metadata.resourceVersion}'); echo $rv",
      effect: exists('configmaps/news'),
      needs: [1],
      explanation: 'The watch received an `ADDED` event, and `kubectl` printed a line for it.',
    },
    {
      instruction: 'Change the ConfigMap twice.',
      command: 'kubectl label configmap news a=1 && kubectl label configmap news b=2',
      effect: isUpdated('configmaps/news', 2),
      needs: [2],
      explanation: 'The watch received a `MODIFIED` event for each change.',
    },
    {
      instruction:
        'A watch can also start in the past. This one starts after the revision that you printed, and ends after two seconds.',
      command: `${watchFromRv} | cut -d, -f1`,
      completesOn: { type: 'response', verb: 'watch', plural: 'configmaps', code: 200 },
      needs: [3],
      obstacles: [compactedTooEarly],
      explanation:
        'It received both changes, in order, each with the whole object. `cut` kept only the type of each event. A controller that reconnects resumes in this way from the last resourceVersion that it saw.',
    },
    {
      instruction: `History takes up space. [Compaction](${links.compaction}) discards old revisions. Compact the store now. This command also clears the watch cache, in which the API server keeps recent changes.`,
      command: 'frontdesk learn compact',
      control: { type: 'compact', revision: 0 },
      effect: isCompacted('configmaps/news'),
      needs: [3],
      explanation: 'The current objects are unchanged. Only their earlier values were discarded.',
    },
    {
      instruction: 'Repeat your watch from the same revision.',
      prediction: {
        question: 'What will it receive this time?',
        choices: ['The same two changes.', 'Only the latest change.', 'An error.'],
        answer: 2,
      },
      command: watchFromRv,
      completesOn: { type: 'response', verb: 'watch', plural: 'configmaps', code: 410 },
      needs: [3, 5],
      obstacles: [stillCached],
      explanation:
        'The watch receives an error with the code 410 (Gone), because a change that it needs was compacted, and a watch never skips one. The message names your revision and, in parentheses, that of the compaction. Press Ctrl-C in the second terminal to stop the first watch.',
    },
  ],
  recap:
    'A watch streams the changes after a revision. If that revision was compacted, the client gets 410 Gone, lists the objects again, and watches from the resourceVersion of the list.',
  realCluster:
    'By default, kube-apiserver compacts etcd every five minutes. It serves watches from its watch cache, and responds with 410 when a revision has left that cache, which can be before or after a compaction.',
  cleanup: 'kubectl delete configmap news --ignore-not-found',
};
