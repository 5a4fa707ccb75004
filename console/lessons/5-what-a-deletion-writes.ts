import { exists, hasHistory, isAbsent, type Content } from './conditions.ts';
import type { Lesson } from './lesson.ts';
import { links } from './links.ts';
import { created, deleted, reached, readHistory, typed, wrote } from './results.ts';

const removeFinalizer = "kubectl patch configmap parent -p 'metadata: {finalizers: null}'";

const [parent, child] = ['configmaps/parent', 'configmaps/child'] as const;
const finalized: Content = { version: 2, field: 'finalizers' };
const owned: Content = { version: 2, field: 'ownerReferences' };
const terminating: Content = { version: 3, field: 'deletionTimestamp' };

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
      requires: [isAbsent(parent, child)],
      result: [created(parent)],
      explanation: 'Next, you protect it from deletion.',
    },
    {
      instruction: 'Add a finalizer.',
      command: "kubectl patch configmap parent -p 'metadata: {finalizers: [example.com/cleanup]}'",
      requires: [exists(parent, { version: 1 })],
      result: [wrote(parent, finalized)],
      explanation: 'No controller handles this finalizer, so you will remove it yourself.',
    },
    {
      instruction: 'Create a second ConfigMap.',
      command: 'kubectl create configmap child',
      requires: [exists(parent, finalized), isAbsent(child)],
      result: [created(child)],
      explanation: 'So far, the two are unrelated.',
    },
    {
      instruction: 'Save the unique ID of `parent` in the shell variable `uid`.',
      command: "uid=$(kubectl get configmap parent -o jsonpath='{.metadata.uid}')",
      requires: [exists(parent, finalized)],
      result: [typed],
      explanation: 'A later object with the same name would get another ID.',
    },
    {
      instruction: 'Write a reference to `parent` into the variable `owner`.',
      command: 'owner="{apiVersion: v1, kind: ConfigMap, name: parent, uid: $uid}"',
      requires: [exists(parent, finalized)],
      result: [typed],
      explanation: 'The ID ties a reference to one object, and not to its name.',
    },
    {
      instruction: 'Make `parent` the owner of `child`.',
      command: 'kubectl patch configmap child -p "metadata: {ownerReferences: [$owner]}"',
      requires: [exists(parent, finalized), exists(child, { version: 1 })],
      result: [wrote(child, owned)],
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
      requires: [exists(parent, finalized), exists(child, owned)],
      result: [wrote(parent, terminating)],
      explanation:
        'The request succeeded, but the API server only set `deletionTimestamp`, which the console shows as Terminating. The object stays while it has a finalizer.',
    },
    {
      instruction: 'Remove the finalizer.',
      command: removeFinalizer,
      requires: [exists(parent, terminating), exists(child, owned)],
      result: [deleted(parent), reached(isAbsent(child))],
      explanation:
        'This update deleted the key. The garbage collector, a controller, then deleted `child` in a later revision, because its owner was gone.',
    },
    {
      instruction: 'List the history of `parent`.',
      command:
        'frontdesk inspect --history /registry/configmaps/default/parent --keys-only --limit 4',
      requires: [isAbsent(parent), hasHistory(parent)],
      result: [readHistory(parent)],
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
