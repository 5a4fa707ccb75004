import { exists, hasHistory, isAbsent, isCompacted, isWatched } from './conditions.ts';
import type { Lesson, Observation } from './lesson.ts';
import { links } from './links.ts';
import { created, reached, request, responded, wrote } from './results.ts';

const watchFromRv =
  'kubectl get --raw "/api/v1/configmaps?watch=1&resourceVersion=$rv&timeoutSeconds=2"';

const news = 'configmaps/news';

const watchedFromRv =
  (code: number): Observation =>
  (observed) => {
    const from = `resourceVersion=${observed.cluster.objectOf(news).createRevision}`;
    return responded(code, request('watch', 'configmaps', from))(observed);
  };

export const watchAndCompaction: Lesson = {
  title: 'Watch and compaction',
  minutes: 4,
  focus: 'store',
  goal: 'Receive changes as they happen, and see what happens when old revisions are removed.',
  introduction: `A [controller](${links.controller}) must react when objects change. Instead of asking repeatedly, it opens a [watch](${links.watch}): a request that stays open, on which the API server sends an event for each change.`,
  variables: ({ objects }) => ({ rv: objects.get(news)?.createRevision }),
  steps: [
    {
      instruction: 'In a second terminal, watch the ConfigMaps. Leave the command running.',
      command: 'kubectl get configmaps --watch --output-watch-events',
      keepsRunning: true,
      requires: [isAbsent(news)],
      result: [responded(200, request('watch', 'configmaps')), reached(isWatched('configmaps'))],
      explanation: 'The watch is open. The console shows it as a row above the keys.',
    },
    {
      instruction:
        'Back in your first terminal, create a ConfigMap, and print its resourceVersion.',
      command:
        "rv=$(kubectl create configmap news -o jsonpath='{.metadata.resourceVersion}'); echo $rv",
      requires: [isWatched('configmaps'), isAbsent(news)],
      result: [created(news)],
      explanation: 'The watch received an `ADDED` event, and `kubectl` printed a line for it.',
    },
    {
      instruction: 'Change the ConfigMap twice.',
      command: 'kubectl label configmap news a=1 && kubectl label configmap news b=2',
      requires: [isWatched('configmaps'), exists(news, { version: 1 })],
      result: [
        wrote(news, { version: 2 }),
        reached(exists(news, { version: 3 }), isWatched('configmaps')),
      ],
      explanation: 'The watch received a `MODIFIED` event for each change.',
    },
    {
      instruction:
        'A watch can also start in the past. This one starts after the revision that you printed, and ends after two seconds.',
      command: `${watchFromRv} | cut -d, -f1`,
      requires: [exists(news, { version: 3 }), hasHistory(news)],
      result: [watchedFromRv(200)],
      explanation:
        'It received both changes, in order, each with the whole object. `cut` kept only the type of each event. A controller that reconnects resumes in this way from the last resourceVersion that it saw.',
    },
    {
      instruction: `History takes up space. [Compaction](${links.compaction}) discards old revisions. Compact the store now. This command also clears the watch cache, in which the API server keeps recent changes.`,
      command: 'frontdesk learn compact',
      control: { type: 'compact', revision: 0 },
      requires: [exists(news, { version: 3 }), hasHistory(news)],
      result: [reached(isCompacted(news))],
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
      requires: [exists(news, { version: 3 }), isCompacted(news)],
      result: [watchedFromRv(410)],
      explanation:
        'The watch receives an error with the code 410 (Gone), because a change that it needs was compacted, and a watch never skips one. The message names your revision and, in parentheses, that of the compaction. If the first watch still runs, stop it with Ctrl-C.',
    },
  ],
  recap:
    'A watch streams the changes after a revision. If that revision was compacted, the client gets 410 Gone, lists the objects again, and watches from the resourceVersion of the list.',
  realCluster:
    'By default, kube-apiserver compacts etcd every five minutes. It serves watches from its watch cache, and responds with 410 when a revision has left that cache, which can be before or after a compaction.',
  cleanup: 'kubectl delete configmap news --ignore-not-found',
};
