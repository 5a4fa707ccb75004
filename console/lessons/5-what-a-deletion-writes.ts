import type { DeletionField } from '../events.js';
import { exists, isDeleted } from './conditions.js';
import type { Effect, Lesson } from './lesson.js';
import { links } from './links.js';

const removeFinalizer = "kubectl patch configmap parent -p 'metadata: {finalizers: null}'";

const hasField =
  (name: string, field: DeletionField): Effect =>
  ({ objects }) =>
    objects.get(`configmaps/${name}`)?.deletionFields?.includes(field) === true;

export const whatADeletionWrites: Lesson = {
  title: 'What a deletion writes',
  minutes: 4,
  focus: 'store',
  goal: 'Find out why a deleted object can stay, and what it leaves behind.',
  introduction: `A [finalizer](${links.finalizer}) names cleanup work that a controller must finish before an object is removed.`,
  steps: [
    {
      instruction: 'Create a ConfigMap.',
      command: 'kubectl create configmap parent',
      effect: exists('configmaps/parent'),
      explanation: 'Next, you protect it from deletion.',
    },
    {
      instruction: 'Add a finalizer.',
      command: "kubectl patch configmap parent -p 'metadata: {finalizers: [example.com/cleanup]}'",
      effect: hasField('parent', 'finalizers'),
      needs: [1],
      explanation: 'No controller handles this finalizer, so you will remove it yourself.',
    },
    {
      instruction: 'Create a second ConfigMap.',
      command: 'kubectl create configmap child',
      effect: exists('configmaps/child'),
      explanation: 'So far, the two are unrelated.',
    },
    {
      instruction: 'Save the unique ID of `parent` in the shell variable `uid`.',
      command: "uid=$(kubectl get configmap parent -o jsonpath='{.metadata.uid}')",
      needs: [1],
      explanation: 'A later object with the same name would get another ID.',
    },
    {
      instruction: 'Write a reference to `parent` into the variable `owner`.',
      command: 'owner="{apiVersion: v1, kind: ConfigMap, name: parent, uid: $uid}"',
      needs: [4],
      explanation: 'The ID ties the reference to this very object.',
    },
    {
      instruction: 'Make `parent` the owner of `child`.',
      command: 'kubectl patch configmap child -p "metadata: {ownerReferences: [$owner]}"',
      effect: hasField('child', 'ownerReferences'),
      needs: [1, 3, 5],
      explanation: 'Only `child` stores this reference.',
    },
    {
      instruction: 'Delete `parent`.',
      prediction: {
        question: 'What happens to its key?',
        choices: ['It is deleted.', 'It is updated.'],
        answer: 1,
      },
      command: 'kubectl delete configmap parent --wait=false',
      effect: hasField('parent', 'deletionTimestamp'),
      needs: [2, 6],
      explanation:
        'The request succeeded, but the API server only set `deletionTimestamp`, which the console shows as Terminating. The object stays while it has a finalizer.',
    },
    {
      instruction: 'Remove the finalizer.',
      command: removeFinalizer,
      effect: isDeleted('configmaps/parent', 'configmaps/child'),
      needs: [6, 7],
      explanation:
        'This update deleted the key. The garbage collector, a controller, then deleted `child` in a later revision, because its owner was gone.',
    },
    {
      instruction: 'List the history of `parent`.',
      command:
        'frontdesk inspect --history /registry/configmaps/default/parent --keys-only --limit 4',
      completesOn: { type: 'history-read', object: 'configmaps/parent' },
      needs: [8],
      explanation:
        'The last entry is a tombstone: a revision without a value, drawn as a red ring. The earlier values stay until compaction.',
    },
  ],
  recap:
    'Finalizers delay a deletion, and dependents follow their owner. Deleting a key adds a tombstone, and frees no space.',
  realCluster:
    'The garbage collector runs in kube-controller-manager. `etcdctl watch --rev` shows a key’s history.',
  abort: `${removeFinalizer}; kubectl delete cm parent child`,
};
