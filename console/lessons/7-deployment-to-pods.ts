import type { ClusterState, StoredObject } from './cluster-state.ts';
import {
  condition,
  controllersAreStopped,
  controllersRun,
  exists,
  hasHistory,
  isAbsent,
} from './conditions.ts';
import type { Lesson, Observation } from './lesson.ts';
import { links } from './links.ts';
import { reached, readHistory, switchedControllers, wrote } from './results.ts';

const shop = 'deployments/shop';
const stored = { version: 1, summary: '2 × nginx, none ready' };
const isRolledOut = exists(shop, { summary: '2 × nginx, 2 ready' });

const listPods = ({ objects }: ClusterState): StoredObject[] =>
  [...objects].flatMap(([name, pod]) =>
    name.startsWith('pods/shop-') && pod.version > 0 ? pod : [],
  );

const hasNoPods = condition(
  (cluster) => listPods(cluster).length === 0,
  'Pods of `shop` already exist.',
);

const replacedPod: Observation = ({ first, cluster }) => {
  const pods = listPods(cluster);
  const deletedAt = first.type === 'changed' ? first.revision : Infinity;
  return pods.length === 2 && pods.some(({ createRevision }) => createRevision > deletedAt);
};

export const deploymentToPods: Lesson = {
  title: 'From a Deployment to ready Pods',
  minutes: 5,
  focus: 'controllers',
  goal: 'Follow the chain of watches and writes that one Deployment starts.',
  introduction: `A [Deployment](${links.deployment}) asks for a number of identical Pods. This cluster has one [node](${links.node}) for them. It is simulated, so no container runs. The [controllers](${links.controller}) that manage Pods have been stopped so far.`,
  needs: 'controls',
  steps: [
    {
      instruction: 'Create a Deployment with two replicas, and list its Pods.',
      prediction: {
        question: 'How many Pods will there be?',
        choices: ['None.', 'Two that are pending.', 'Two that are running.'],
        answer: 0,
      },
      command:
        'kubectl create deployment shop --image=nginx --replicas=2 && kubectl get pods -l app=shop',
      requires: [controllersAreStopped, isAbsent(shop), hasNoPods],
      result: [wrote(shop, stored)],
      explanation:
        'The API server stored one key, and did nothing else. Acting on an object is the work of controllers.',
    },
    {
      instruction:
        'Start the controllers. In the console, a dashed arrow is a watch event, and a solid arrow is the write that it caused.',
      command: 'frontdesk learn start-controllers',
      control: { type: 'controllers', isRunning: true },
      requires: [controllersAreStopped, exists(shop, stored)],
      result: [switchedControllers(true), reached(isRolledOut)],
      explanation:
        'The Deployment controller created a ReplicaSet, which keeps a number of Pods in existence. The ReplicaSet controller created the Pods, the scheduler assigned each to the node, and the node’s kubelet reported them ready. Point at a column to read its cause again.',
    },
    {
      instruction:
        'List the changes to the Deployment, oldest first, with their writers and the number of ready Pods.',
      command: "frontdesk log --reverse deployment/shop | grep -E '^revision|readyReplicas'",
      requires: [isRolledOut, hasHistory(shop)],
      result: [readHistory(shop)],
      explanation:
        'You wrote `spec`, and the Deployment controller wrote `status`. Readiness traveled back along the chain: from the Pods to the ReplicaSet’s status, and from there to the Deployment’s.',
    },
    {
      instruction: 'Delete one of the Pods.',
      command: 'kubectl delete $(kubectl get pods -l app=shop -o name | head -n 1)',
      requires: [controllersRun, isRolledOut],
      result: [wrote('pods/shop-', { field: 'deletionTimestamp' }), replacedPod],
      explanation:
        'Your request only marked the Pod for deletion, and the kubelet removed its key. The ReplicaSet controller does not count a marked Pod, so it created another at once. It compares what exists with what `spec` asks for, whatever caused the difference.',
    },
  ],
  recap:
    'Controllers, the scheduler and the kubelet never call each other. Each watches the API server and writes to it, and one’s write is the next one’s event.',
  realCluster:
    'kube-controller-manager, kube-scheduler and each kubelet are separate processes. The kubelet pulls the image and starts the containers, and writes the Pod’s status several times on the way.',
  cleanup:
    'kubectl delete deploy shop --cascade=foreground --ignore-not-found; frontdesk learn stop-controllers',
  abort: 'frontdesk learn start-controllers',
};
