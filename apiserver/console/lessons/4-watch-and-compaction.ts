import type { Lesson } from './lesson.js';
import { links } from './links.js';

const fromTheBeginning =
  "kubectl get --raw '/api/v1/configmaps?watch=1&resourceVersion=1&timeoutSeconds=2' | cut -c 1-200";

export const watchAndCompaction: Lesson = {
  title: 'Watch and compaction',
  minutes: 4,
  goal: 'Receive changes as they happen, and see what happens when old revisions are removed.',
  about: `A [controller](${links.controller}) must react when objects change. Instead of asking repeatedly, it opens a [watch](${links.watch}): a request that stays open, on which the API server sends an event for each change.`,
  steps: [
    {
      before:
        'Watch the ConfigMaps. The `&` runs the command in the background, so that you can keep typing.',
      command: 'kubectl get configmaps --watch &',
      until: { type: 'response', verb: 'watch', plural: 'configmaps', code: 200 },
      after: 'The watch is open. The console shows it as a row above the keys.',
    },
    {
      before: 'Create a ConfigMap.',
      command: 'kubectl create configmap news --from-literal=text=hello',
      until: { type: 'delivered' },
      after: 'The watch received an `ADDED` event, and `kubectl` printed a line for it.',
    },
    {
      before:
        'A watch can also start in the past. This one starts after revision 1, covers all namespaces, and ends after two seconds.',
      command: fromTheBeginning,
      until: { type: 'response', verb: 'watch', plural: 'configmaps', code: 200 },
      after:
        'It received every ConfigMap change since then, in order, including those from the cluster’s startup. A controller that reconnects resumes in this way from the last resourceVersion that it saw.',
    },
    {
      before: `History takes up space. [Compaction](${links.compaction}) discards old revisions. Compact the store now.`,
      command: 'frontdesk learn compact',
      control: { type: 'compact', revision: 0 },
      until: { type: 'compacted' },
      after: 'The current objects are unchanged. Only their earlier values were discarded.',
    },
    {
      before: 'Watch from revision 1 again.',
      command: fromTheBeginning,
      until: { type: 'response', verb: 'watch', plural: 'configmaps', code: 410 },
      after:
        'The watch receives an error with the code 410 (Gone), because the changes after revision 1 were compacted. Run `kill %1` to stop your background watch.',
    },
  ],
  recap:
    'A watch streams the changes after a revision. If that revision was compacted, the client gets 410 Gone, lists the objects again, and watches from the resourceVersion of the list.',
  realCluster:
    'By default, kube-apiserver compacts etcd every five minutes. It serves most watches from an in-memory watch cache, which also keeps only recent changes.',
  cleanup: 'kubectl delete configmap news',
};
