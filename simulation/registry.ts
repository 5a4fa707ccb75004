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
import { mirroringController } from '../controllers/endpoints/mirroring.ts';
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
  /** The name used in --controllers. */
  readonly name: string;
  /** A function is called at the start of each leadership term and after each reset. */
  readonly reconcilers: readonly (Reconciler | ((settings: SimulationSettings) => Reconciler))[];
  /** Objects to create at startup if they are missing. They must include all defaults. */
  readonly seeds?: readonly KubeObject[];
}

export const simulatedControllers: readonly SimulatedController[] = [
  { name: 'kube-scheduler', reconcilers: [createScheduler] },
  { name: 'kubelet', reconcilers: [createKubelet] },
  {
    name: 'node-heartbeat',
    reconcilers: [createNodeStatusReporter, nodeLeaseRenewer, createSurplusNodeRemover],
  },
  { name: 'node-lifecycle-controller', reconcilers: [nodeLifecycleController] },
  { name: 'deployment-controller', reconcilers: [deploymentController] },
  { name: 'replicaset-controller', reconcilers: [replicaSetController] },
  { name: 'replicationcontroller-controller', reconcilers: [replicationController] },
  { name: 'statefulset-controller', reconcilers: [statefulSetController] },
  { name: 'daemonset-controller', reconcilers: [daemonSetController] },
  { name: 'job-controller', reconcilers: [jobController, jobFinalizerRemover] },
  { name: 'ttl-after-finished-controller', reconcilers: [ttlAfterFinishedController] },
  { name: 'cronjob-controller', reconcilers: [cronJobController] },
  { name: 'endpoints-controller', reconcilers: [createEndpointsController] },
  { name: 'endpointslice-controller', reconcilers: [endpointSliceController] },
  { name: 'endpointslice-mirroring-controller', reconcilers: [mirroringController] },
  { name: 'service-lb-controller', reconcilers: [loadBalancerController] },
  { name: 'ingress-controller', reconcilers: [ingressController], seeds: ingressSeeds },
  { name: 'persistentvolume-binder-controller', reconcilers: [claimBinder, volumeReleaser] },
  { name: 'ephemeral-volume-controller', reconcilers: [ephemeralVolumeController] },
  {
    name: 'volume-provisioner',
    reconcilers: [createProvisioner, volumeDeleter],
    seeds: provisionerSeeds,
  },
  { name: 'horizontal-pod-autoscaler-controller', reconcilers: [createAutoscaler] },
  { name: 'disruption-controller', reconcilers: [disruptionController] },
  { name: 'taint-eviction-controller', reconcilers: [createTaintEvictionController] },
  {
    name: 'pod-garbage-collector-controller',
    reconcilers: [createPodGarbageCollector, unscheduledPodCollector],
  },
];
