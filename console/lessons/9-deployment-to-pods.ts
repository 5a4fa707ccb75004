import type { Lesson } from './lesson.js';
import { links } from './links.js';

export const deploymentToPods: Lesson = {
  title: 'From a Deployment to ready Pods',
  minutes: 4,
  focus: 'store',
  goal: 'Follow the chain of watches and writes that one Deployment starts.',
  about: `A [Deployment](${links.deployment}) asks for a number of identical Pods. This lesson needs a [node](${links.node}) for them. Stop the cluster with Ctrl-C, run \`frontdesk learn --simulated-nodes=1\`, and use its new link and \`export\` line. The node is simulated, so no container runs.`,
  steps: [
    {
      before: 'Check that the cluster has the node.',
      command: 'kubectl get node node-1',
      until: { type: 'response', verb: 'get', plural: 'nodes', code: 200 },
      after: 'A node is an object like any other, stored under one key.',
    },
    {
      before: `Create a Deployment. You write one key, and [controllers](${links.controller}) write the rest.`,
      command: 'kubectl create deployment shop --image=nginx --replicas=2',
      until: [
        { type: 'put', plural: 'replicasets', version: 1 },
        { type: 'put', plural: 'pods', version: 3, times: 2 },
      ],
      after:
        'The Deployment controller saw your write on its watch, and created a ReplicaSet, which keeps a number of Pods in existence. Each Pod was then written three times: the ReplicaSet controller created it, the scheduler assigned it to the node, and the node’s kubelet reported it ready. The rows of the key-value store show these writes in order.',
    },
    {
      before: 'Show who changed the Deployment.',
      command: 'kubectl get deployment shop -o yaml --show-managed-fields',
      until: { type: 'response', verb: 'get', plural: 'deployments', code: 200 },
      after:
        'You wrote `spec`, and kube-controller-manager wrote `status`. Readiness traveled back along the chain: from the Pods to the ReplicaSet’s status, and from there to the Deployment’s.',
    },
    {
      before: 'Delete the Pods.',
      command: 'kubectl delete pods -l app=shop',
      until: { type: 'put', plural: 'pods', version: 1, times: 2 },
      after:
        'The ReplicaSet controller saw too few Pods and created two more. It compares what exists with what `spec` asks for, whatever caused the difference.',
    },
  ],
  recap:
    'Controllers, the scheduler and the kubelet never call each other. Each watches the API server and writes to it, and one’s write is the next one’s event.',
  realCluster:
    'kube-controller-manager, kube-scheduler and each kubelet are separate processes. The kubelet pulls the image and starts the containers, and writes the Pod’s status several times on the way.',
  cleanup: 'kubectl delete deployment shop',
};
