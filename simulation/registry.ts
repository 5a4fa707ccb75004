// The controllers that run when --simulated-nodes is above 0. To add one, add a row here.
import type { KubeObject } from '../apiserver/apimachinery/kube-object.ts';
import type { Reconciler } from '../controllers/framework/reconcile/reconciler.ts';
import { daemonSetController } from '../controllers/workloads/daemon-set/daemon-set.ts';
import { deploymentController } from '../controllers/workloads/deployment/deployment.ts';
import {
  replicaSetController,
  replicationController,
} from '../controllers/workloads/replica-set.ts';
import { statefulSetController } from '../controllers/workloads/stateful-set/stateful-set.ts';
import { createAutoscaler } from '../controllers/autoscaler/autoscaler.ts';
import { disruptionController } from '../controllers/disruption.ts';
import { endpointSliceController } from '../controllers/endpoints/endpoint-slices.ts';
import { createEndpointsController } from '../controllers/endpoints/endpoints.ts';
import { claimBinder, volumeReleaser } from '../controllers/volumes/binder.ts';
import { ephemeralVolumeController } from '../controllers/volumes/ephemeral.ts';
import { cronJobController } from '../controllers/workloads/cron-job/cron-job.ts';
import {
  jobController,
  jobFinalizerRemover,
  ttlAfterFinishedController,
} from '../controllers/workloads/job/job.ts';
import { ingressController, ingressSeeds, loadBalancerController } from './cloud/load-balancers.ts';
import { createProvisioner, provisionerSeeds, volumeDeleter } from './cloud/provisioner.ts';
import { createKubelet } from './kubelet/kubelet.ts';
import {
  createSurplusNodeRemover,
  nodeLeaseRenewer,
  createNodeStatusReporter,
} from './node-heartbeat.ts';
import { nodeLifecycleController } from './node-lifecycle.ts';
import {
  createPodGarbageCollector,
  createTaintEvictionController,
  unscheduledPodCollector,
} from './pod-eviction.ts';
import { createScheduler } from './scheduler/scheduler.ts';
import type { SimulationSettings } from './settings.ts';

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
  { name: 'node-heartbeat', reconciler: ({ release }) => createNodeStatusReporter(release) },
  { name: 'node-heartbeat', reconciler: nodeLeaseRenewer },
  { name: 'node-heartbeat', reconciler: ({ nodeCount }) => createSurplusNodeRemover(nodeCount) },
  { name: 'node-lifecycle-controller', reconciler: nodeLifecycleController },
  { name: 'deployment-controller', reconciler: deploymentController },
  { name: 'replicaset-controller', reconciler: replicaSetController },
  { name: 'replicationcontroller-controller', reconciler: replicationController },
  { name: 'statefulset-controller', reconciler: statefulSetController },
  { name: 'daemonset-controller', reconciler: daemonSetController },
  { name: 'job-controller', reconciler: jobController },
  { name: 'job-controller', reconciler: jobFinalizerRemover },
  { name: 'ttl-after-finished-controller', reconciler: ttlAfterFinishedController },
  { name: 'cronjob-controller', reconciler: cronJobController },
  { name: 'endpoints-controller', reconciler: createEndpointsController },
  { name: 'endpointslice-controller', reconciler: endpointSliceController },
  { name: 'service-lb-controller', reconciler: loadBalancerController },
  { name: 'ingress-controller', reconciler: ingressController, seeds: ingressSeeds },
  { name: 'persistentvolume-binder-controller', reconciler: claimBinder },
  { name: 'persistentvolume-binder-controller', reconciler: volumeReleaser },
  { name: 'ephemeral-volume-controller', reconciler: ephemeralVolumeController },
  { name: 'volume-provisioner', reconciler: createProvisioner, seeds: provisionerSeeds },
  { name: 'volume-provisioner', reconciler: volumeDeleter },
  { name: 'horizontal-pod-autoscaler-controller', reconciler: createAutoscaler },
  { name: 'disruption-controller', reconciler: disruptionController },
  { name: 'taint-eviction-controller', reconciler: createTaintEvictionController },
  { name: 'pod-garbage-collector-controller', reconciler: createPodGarbageCollector },
  { name: 'pod-garbage-collector-controller', reconciler: unscheduledPodCollector },
];
