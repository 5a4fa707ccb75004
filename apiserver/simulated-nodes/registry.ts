// The controllers that run when --simulated-nodes is above 0. To add one, add a row here.
import type { KubeObject } from '../apimachinery/kube-object.js';
import type { Reconciler } from '../controllers/framework/reconcile/reconciler.js';
import { daemonSetController } from '../controllers/workloads/daemon-set/daemon-set.js';
import { deploymentController } from '../controllers/workloads/deployment/deployment.js';
import {
  replicaSetController,
  replicationController,
} from '../controllers/workloads/replica-set.js';
import { statefulSetController } from '../controllers/workloads/stateful-set/stateful-set.js';
import { createKubelet } from './kubelet/kubelet.js';
import {
  createSurplusNodeRemover,
  nodeLeaseRenewer,
  nodeStatusReporter,
} from './node-heartbeat.js';
import { nodeLifecycleController } from './node-lifecycle.js';
import { createScheduler } from './scheduler/scheduler.js';
import type { SimulationSettings } from './settings.js';

export interface SimulatedController {
  /** The name used in --controllers. Several rows can share one. */
  readonly name: string;
  /** A function is called at the start of each leadership term and after each reset. */
  readonly reconciler: Reconciler | ((settings: SimulationSettings) => Reconciler);
  /** Objects to create at startup if they are missing. They must include all defaults. */
  readonly seeds?: readonly KubeObject[];
}

export const simulatedControllers: readonly SimulatedController[] = [
  { name: 'kube-scheduler', reconciler: createScheduler },
  { name: 'kubelet', reconciler: createKubelet },
  { name: 'node-heartbeat', reconciler: nodeStatusReporter },
  { name: 'node-heartbeat', reconciler: nodeLeaseRenewer },
  { name: 'node-heartbeat', reconciler: ({ nodeCount }) => createSurplusNodeRemover(nodeCount) },
  { name: 'node-lifecycle-controller', reconciler: nodeLifecycleController },
  { name: 'deployment-controller', reconciler: deploymentController },
  { name: 'replicaset-controller', reconciler: replicaSetController },
  { name: 'replicationcontroller-controller', reconciler: replicationController },
  { name: 'statefulset-controller', reconciler: statefulSetController },
  { name: 'daemonset-controller', reconciler: daemonSetController },
];
