// The network namespace and the processes of one Pod. It follows the status that the simulated
// kubelet has written: each container that is running there, and has a rule, gets one process.
import { join } from 'node:path';
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import { secondsToMs } from '../../../apiserver/apimachinery/int64.ts';
import type { LocalClient } from '../../../apiserver/apimachinery/local-client-types.ts';
import { isPodFinished, isTerminating, type Pod } from '../../../apiserver/kinds/objects.ts';
import type { Clock } from '../../../runtime/time/clock.ts';
import type { Simulation } from '../../../simulation/simulation.ts';
import { OptionError } from '../model/errors.ts';
import type { PodProgramRule } from '../model/scenario.ts';
import { MissingDataError } from '../pod/container.ts';
import type { Container } from '../pod/pod-spec.ts';
import type { Address } from '../pod/relay.ts';
import { ContainerProcess } from './container-process.ts';
import { prepareLaunch } from './launch.ts';
import type { Host, PodNetwork } from './pod-network.ts';

export interface RunningPodDeps {
  readonly network: PodNetwork;
  readonly client: LocalClient;
  readonly simulation: Simulation;
  readonly clock: Clock;
  /** The run's own directory. */
  readonly directory: string;
}

export interface MatchedContainer {
  readonly container: Container;
  readonly rule: PodProgramRule;
}

/** Linux limits a hostname to this length, and so does a kubelet. */
const maxHostnameLength = 63;

export class RunningPod {
  /** The Pod's namespace and name, such as `default/db-0`. */
  readonly name: string;
  /** The processes of all starts, oldest first, by `containerID`. */
  readonly processes = new Map<string, ContainerProcess>();
  /** The last process of each container, by the container's name. */
  readonly latest = new Map<string, ContainerProcess>();
  /** Whether the restart policy lets a container end for good with the exit code 0. */
  readonly mayComplete: boolean;
  isFinished = false;
  isTerminating = false;
  readonly #deps: RunningPodDeps;
  #host: Host | undefined;
  /** Numbers the directories of the attempts to start a program. */
  #startCount = 0;

  constructor({ metadata: { namespace = '', name }, spec }: Pod, deps: RunningPodDeps) {
    this.mayComplete = spec.restartPolicy !== 'Always';
    this.name = `${namespace}/${name}`;
    this.#deps = deps;
  }

  /** Whether a program depends on a timer of the kubelet: a restart's back-off, or a grace period. */
  get isWaitingForKubelet(): boolean {
    return (
      !this.isFinished &&
      [...this.latest.values()].some(({ hasExited, isStopping }) => hasExited || isStopping)
    );
  }

  /** @param api The address of the Service `kubernetes`. */
  async sync(pod: Pod, matches: readonly MatchedContainer[], api: Address): Promise<void> {
    this.isFinished = isPodFinished(pod);
    this.isTerminating = isTerminating(pod);
    // The kubelet may give the address of a finished Pod to another one.
    if (this.isFinished) return this.remove();
    const wanted = new Map<string, MatchedContainer>();
    for (const match of matches) {
      const status = pod.status.containerStatuses?.find(
        ({ name }) => name === match.container.name,
      );
      if (status?.state?.running && status.containerID) wanted.set(status.containerID, match);
    }
    // The status no longer shows these as running, as at the end of a grace period or after a new image.
    for (const [id, process] of this.processes) if (!wanted.has(id)) await process.kill();
    for (const [id, match] of wanted) {
      const process = this.processes.get(id) ?? this.#addProcess(id, pod, match.container);
      if (process.hasExited) continue;
      if (this.isTerminating) process.terminate();
      else if (process.launch === undefined) await this.#start(process, pod, match, api);
    }
  }

  /** Updates the files of Secrets and ConfigMaps. A volume keeps them if its object is deleted. */
  async syncVolumes(): Promise<void> {
    for (const { launch, hasExited } of this.latest.values())
      if (!hasExited) await launch?.volumes.sync().catch(() => undefined);
  }

  #addProcess(id: string, { metadata, spec, status }: Pod, container: Container): ContainerProcess {
    const { network, simulation, clock } = this.#deps;
    const process = new ContainerProcess(
      {
        container,
        podIp: status.podIP ?? '',
        send: network.probe,
        clock,
        simulatedNowMs: () => simulation.clock.now(),
        gracePeriodMs: secondsToMs(spec.terminationGracePeriodSeconds ?? 30),
        onChange: () => {
          simulation.resyncPod(metadata.namespace, metadata.name);
        },
      },
      this.latest.get(container.name),
    );
    this.processes.set(id, process);
    this.latest.set(container.name, process);
    return process;
  }

  async #start(
    process: ContainerProcess,
    pod: Pod,
    match: MatchedContainer,
    api: Address,
  ): Promise<void> {
    const { network, client, directory: runDirectory } = this.#deps;
    const { namespace = '', name, uid } = pod.metadata;
    const directory = join(runDirectory, 'containers', `${uid}-${++this.#startCount}`);
    this.#host ??= await network.join({
      ip: pod.status.podIP ?? '',
      hostname: (pod.spec.hostname || name).slice(0, maxHostnameLength),
      namespace,
      subdomain: pod.spec.subdomain,
    });
    try {
      process.start(
        await prepareLaunch({
          ...match,
          pod,
          client,
          api,
          network: this.#host,
          runDirectory,
          directory,
        }),
      );
    } catch (error) {
      // The kubelet does not wait for the CA's ConfigMap or the ServiceAccount of a new namespace.
      // Their creation causes another `sync`.
      if (error instanceof MissingDataError) process.explainDelay(error.problem);
      else if (error instanceof ApiError && error.code === 404) process.explainDelay(error.message);
      else if (error instanceof OptionError) process.failToStart(error.problem);
      // Any other error is frontdesk's own, and must not look like a crash of the container.
      else throw error;
    }
  }

  /** Kills the processes and leaves the network. The logs stay readable. */
  async remove(): Promise<void> {
    await Promise.all([...this.processes.values()].map((process) => process.kill()));
    await this.#host?.leave();
    this.#host = undefined;
  }
}
