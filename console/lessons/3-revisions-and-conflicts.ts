import { exists, hasHistory, isAbsent, type Content } from './conditions.ts';
import type { Lesson, Observation } from './lesson.ts';
import { links } from './links.ts';
import { readHistory, request, responded, typed, wrote } from './results.ts';

const price = 'configmaps/price';

/** Each write raises the price by one. */
const atPrice = (version: number): Content => ({ version, summary: `apple: ${version}` });

const readFirstVersion: Observation = (observed) => {
  const prefix = `/at/${observed.cluster.objectOf(price).createRevision}/`;
  return responded(200, ({ path, name }) => path.startsWith(prefix) && name === 'price')(observed);
};

export const revisionsAndConflicts: Lesson = {
  title: 'Revisions and conflicts',
  minutes: 7,
  focus: 'store',
  goal: 'Learn how Kubernetes stops two clients from overwriting each other’s changes.',
  introduction: `Each change increases the store’s [revision](${links.revision}). The API server reports the revision of an object’s last change as its [resourceVersion](${links.resourceVersion}), and uses it to detect an update that is based on an outdated copy.`,
  steps: [
    {
      instruction: 'Create a ConfigMap that holds a price.',
      command: 'kubectl create configmap price --from-literal=apple=1',
      requires: [isAbsent(price)],
      result: [wrote(price, atPrice(1))],
      explanation: 'Next, you play two clients that both update it.',
    },
    {
      instruction: 'As the first client, save a copy to a file.',
      command:
        'kubectl get configmap price -o yaml > price.yaml && grep resourceVersion price.yaml',
      requires: [exists(price, atPrice(1))],
      result: [typed],
      explanation:
        'The `resourceVersion` in the file is the revision above the key’s dot. It identifies the version that you read.',
    },
    {
      instruction: 'As the second client, change the price.',
      command: `kubectl patch configmap price -p '{"data":{"apple":"2"}}'`,
      requires: [exists(price, atPrice(1))],
      result: [wrote(price, atPrice(2))],
      explanation: 'The object has a new resourceVersion, so the copy in `price.yaml` is stale.',
    },
    {
      instruction: 'As the first client, write your copy back.',
      prediction: {
        question: 'What happens to your copy?',
        choices: [
          'It overwrites the new price.',
          'It is merged with the new price.',
          'It is rejected.',
        ],
        answer: 2,
      },
      command: 'kubectl replace -f price.yaml',
      requires: [exists(price, atPrice(2))],
      result: [responded(409, request('update', price))],
      explanation:
        'The API server responds with `409 Conflict`, because the resourceVersion in the file is not the current one. Accepting the copy would have undone the other change.',
    },
    {
      instruction: 'Retry: read the current object, change it, and write it back.',
      command: `kubectl get configmap price -o yaml | sed 's/"2"/"3"/' | kubectl replace -f -`,
      requires: [exists(price, atPrice(2))],
      result: [wrote(price, atPrice(3))],
      explanation: `The update succeeds. [Controllers](${links.controller}), the programs that keep a cluster in the state that its objects describe, also read again and retry after a conflict.`,
    },
    {
      instruction: 'The store keeps earlier revisions. List the changes to the object.',
      command: 'frontdesk log configmap/price',
      requires: [exists(price, atPrice(3)), hasHistory(price)],
      result: [readHistory(price)],
      explanation:
        'Your ConfigMap has three revisions since it was last created, one for each dot. The rejected write left none.',
    },
    {
      instruction: 'Find out which change set each line.',
      command: 'frontdesk blame configmap/price',
      requires: [exists(price, atPrice(3)), hasHistory(price)],
      result: [typed],
      explanation:
        'Each line names the revision that last changed it, and its field manager, the client that set it. The name comes from the first revision.',
    },
    {
      instruction: 'Point this terminal at the revision in `price.yaml`.',
      command: 'eval "$(frontdesk at $(grep resourceVersion price.yaml | tr -dc 0-9))"',
      requires: [exists(price, atPrice(3)), hasHistory(price)],
      result: [typed],
      explanation: 'Until you return, your commands see the cluster as it was at that revision.',
    },
    {
      instruction: 'Read the object as it was then.',
      command: 'kubectl get configmap price -o yaml',
      requires: [exists(price, atPrice(3)), hasHistory(price)],
      result: [readFirstVersion],
      explanation:
        'The API server returned the old price, 1, from the key’s first dot. The current value, which the console shows, is unchanged: this view of the past is read-only.',
    },
    {
      instruction: 'Return to the present.',
      command: 'eval "$(frontdesk at now)"',
      requires: [exists(price, atPrice(3))],
      result: [typed],
      explanation: 'Your commands see the price 3 again. Reading the history changed nothing.',
    },
  ],
  recap:
    'An update that includes a resourceVersion succeeds only if the object is unchanged. This is optimistic concurrency control: clients take no locks, and retry after a conflict.',
  realCluster:
    'Conflicts work the same way. kube-apiserver writes with an etcd transaction that compares the key’s `mod_revision` and writes only if it matches (compare-and-swap). `log`, `blame` and `at` exist only in frontdesk. With etcd, you read an earlier value with `etcdctl get --rev`.',
  cleanup: 'kubectl delete configmap price --ignore-not-found; rm -f price.yaml',
};
