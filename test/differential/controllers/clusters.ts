// Starts the two clusters that a scenario runs in. Both are frontdesk with its simulated kubelet,
// but in `reference`, the real kube-controller-manager and kube-scheduler replace our controllers.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { startCluster } from '../../../cluster/index.ts';

/** The controllers under comparison, by the names that both implementations use. */
const comparedControllers = [
  'cronjob-controller',
  'daemonset-controller',
  'deployment-controller',
  'disruption-controller',
  'endpoints-controller',
  'endpointslice-controller',
  'endpointslice-mirroring-controller',
  'ephemeral-volume-controller',
  'horizontal-pod-autoscaler-controller',
  'job-controller',
  'persistentvolume-binder-controller',
  'pod-garbage-collector-controller',
  'replicaset-controller',
  'replicationcontroller-controller',
  'statefulset-controller',
  'taint-eviction-controller',
  'ttl-after-finished-controller',
];

const programFlags = {
  'kube-scheduler': [],
  'kube-controller-manager': [
    `--controllers=${comparedControllers.join(',')}`,
    // These are off by default in Kubernetes 1.34, and frontdesk serves a later version.
    '--feature-gates=DeploymentReplicaSetTerminatingReplicas=true,MaxUnavailableStatefulSet=true',
    '--horizontal-pod-autoscaler-sync-period=3s',
    // Otherwise the CPU use of a Pod is ignored for its first 15 seconds.
    '--horizontal-pod-autoscaler-cpu-initialization-period=0s',
  ],
};

const findProgram = (name) =>
  [process.env['KUBE_BIN_DIR'], ...(process.env['PATH'] ?? '').split(delimiter)]
    .filter(Boolean)
    .map((dir) => join(dir, name))
    .find(existsSync);

export const missingPrograms = Object.keys(programFlags).filter((name) => !findProgram(name));

export async function startClusters() {
  const errors = [];
  const log = (line) => line.level === 'error' && errors.push(line);
  const ours = await startCluster({ simulatedNodes: 3, log });
  const disabled = ['kube-scheduler', ...comparedControllers].map((name) => `-${name}`);
  const reference = await startCluster({ simulatedNodes: 3, controllers: ['*', ...disabled], log });
  const programs = Object.entries(programFlags).map(([name, flags]) =>
    startProgram(name, [
      `--kubeconfig=${reference.kubeconfigPath}`,
      '--kube-api-qps=500',
      '--kube-api-burst=500',
      '--leader-elect=false',
      '--secure-port=0',
      ...flags,
    ]),
  );
  return {
    ours,
    reference,
    /** The errors that either server has logged. */
    errors,
    /** Throws if one of the real programs has exited. */
    checkPrograms: () => programs.forEach(({ check }) => check()),
    async stop() {
      await Promise.all(programs.map(({ stop }) => stop()));
      await Promise.all([ours.stop(), reference.stop()]);
    },
  };
}

export function startProgram(name, flags) {
  const child = spawn(findProgram(name), flags, {
    // A CronJob without a time zone follows that of the controller.
    env: { ...process.env, TZ: 'UTC' },
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const exited = once(child, 'exit');
  let output = '';
  child.stderr.on('data', (chunk) => (output = (output + chunk).slice(-4000)));
  return {
    check() {
      if ((child.exitCode ?? child.signalCode) !== null)
        throw new Error(`${name} has exited:\n${output}`);
    },
    stop: () => (child.kill('SIGKILL'), exited),
  };
}
