import { controllersAreStopped, exists, isAbsent } from './conditions.ts';
import type { Lesson } from './lesson.ts';
import { links } from './links.ts';
import { created, reached, request, responded, wrote } from './results.ts';

export const onePodOneKey: Lesson = {
  title: 'One Pod, one key',
  minutes: 2,
  focus: 'api-server',
  goal: 'See how create, update, list and delete requests map to keys.',
  introduction: `A [Pod](${links.pod}) is an object that describes one or more containers that run together. Before the API server stores a Pod, it checks who sent the request (authentication) and whether that user may make it (authorization).`,
  needs: 'controls',
  requires: [controllersAreStopped],
  steps: [
    {
      instruction: `Create a Pod with only a name and an image. The API server fills in defaults, runs [admission](${links.admission}) (plugins that can change or reject the object), and checks the fields (validation).`,
      command: 'kubectl run demo --image=nginx',
      requires: [isAbsent('pods/demo')],
      result: [created('pods/demo')],
      explanation: `Click the Pod’s row to see the stored value, and then close it. Its colors show which step added each field. No container starts, because nothing assigns the Pod to a [node](${links.node}), a machine that runs Pods. A later lesson starts the scheduler, which does that.`,
    },
    {
      instruction: `Add a [label](${links.label}), a key-value pair that is used to select objects. Then show what the update changed.`,
      prediction: {
        question: 'What will the store write?',
        choices: [
          'Only the label, under a new key.',
          'Only the label, under the Pod’s key.',
          'The whole Pod, under the same key.',
        ],
        answer: 2,
      },
      command: 'kubectl label pod demo color=blue && frontdesk log pod/demo --limit 1',
      requires: [exists('pods/demo', { version: 1 })],
      result: [wrote('pods/demo', { version: 2 }, ({ verb }) => verb !== 'delete')],
      explanation:
        '`frontdesk log` lists only the fields that have changed. But the store knows nothing about fields, so the API server wrote the whole Pod again. Its previous value stays in the history: the Pod’s row has another dot.',
    },
    {
      instruction: 'List the Pods.',
      command: 'kubectl get pods',
      requires: [exists('pods/demo')],
      result: [responded(200, request('list', 'pods'))],
      explanation:
        'Keys are sorted, and the key of every Pod in this namespace starts with `/registry/pods/default/`. A list is therefore a range read of the keys with that prefix.',
      etcdctl: {
        purpose: 'The same range read with etcdctl:',
        command: 'etcdctl get --prefix --keys-only /registry/pods/default/',
      },
    },
    {
      instruction: 'Delete the Pod.',
      command: 'kubectl delete pod demo',
      requires: [exists('pods/demo', { summary: 'nginx' })],
      result: [wrote('pods/demo', { field: 'deletionTimestamp' }), reached(isAbsent('pods/demo'))],
      explanation:
        'The Pod was marked with a `deletionTimestamp`. No node was running it, so the next revision deleted its key.',
    },
  ],
  recap:
    'A write passes authentication, authorization, admission and validation before it is stored. An update replaces the whole value, and a list reads a range of keys.',
  realCluster:
    'The scheduler assigns the Pod to a node, where an agent called the kubelet starts its containers. A deleted Pod keeps its key while the containers shut down.',
  abort: 'frontdesk learn stop-controllers; kubectl delete pod demo --ignore-not-found --force',
};
