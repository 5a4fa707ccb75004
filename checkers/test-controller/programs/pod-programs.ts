// Implements --pod-program for one run. It is the container runtime of the simulated kubelet: after
// each write that concerns it, it brings the network and the processes in line with the API objects.
import assert from 'node:assert/strict';
import type { Objects, Pod } from '../../../apiserver/kinds/objects.ts';
import type { Clock } from '../../../runtime/time/clock.ts';
import { errorMessage } from '../../../runtime/text/error-message.ts';
import type { RealContainer } from '../../../simulation/behaviors/container-plan.ts';
import type { CheckedCluster } from '../../live/checked-cluster.ts';
import { InconclusiveError } from '../model/errors.ts';
import type { PodProgramRule } from '../model/scenario.ts';
import type { PodPlan } from '../pod/plan.ts';
import type { Container } from '../pod/pod-spec.ts';
import { pendingRun, type ContainerProcess } from './container-process.ts';
import {
  excerptLogs,
  listFailures,
  listOutputs,
  type ProgramFailure,
  type ProgramOutput,
} from './describe-processes.ts';
import { findProgramLimits } from './limits.ts';
import { controllerIp } from './network-protocol.ts';
import { PodNetwork, type Host } from './pod-network.ts';
import { isControllerContainer, matchesContainer } from './rules.ts';
import { RunningPod, type MatchedContainer, type RunningPodDeps } from './running-pod.ts';
import { buildServiceTable, isApiService } from './service-table.ts';

export interface PodProgramsOptions {
  readonly rules: readonly PodProgramRule[];
  /** With --as-pod, the container whose place the controller takes. No rule applies to it. */
  readonly asPod: PodPlan | undefined;
  /** The value of --namespace. */
  readonly namespace: string;
  /** The run's own directory. */
  readonly directory: string;
  readonly clock: Clock;
}

const volumeKinds = ['Secret', 'ConfigMap'];
const watchedKinds = ['Pod', 'Service', 'EndpointSlice', 'ServiceAccount', ...volumeKinds];

export class PodPrograms {
  /** The controller's place in the network, which outlives its restarts. */
  readonly controllerNetwork: Host;
  /** The parts of the matching Pods that stay simulated. */
  readonly limits = new Set<string>();
  readonly #options: PodProgramsOptions;
  readonly #network: PodNetwork;
  /** The existing Pods that have matched a rule, by UID. */
  readonly #pods = new Map<string, RunningPod>();
  readonly #usedRules = new Set<PodProgramRule>();
  readonly #seenImages = new Set<string>();
  /** The kinds that have been written since the last pass began. */
  readonly #changedKinds = new Set<string>();
  #syncing: Promise<void> | undefined;
  #failure: Error | undefined;
  #isClosed = false;

  /** The caller must call `attach` before the first Pod is created, and `close` at the end. */
  static async open(options: PodProgramsOptions): Promise<PodPrograms> {
    const network = await PodNetwork.open(options.directory);
    try {
      const host = {
        ip: controllerIp,
        hostname: 'controller',
        namespace: options.asPod?.namespace ?? options.namespace,
      };
      return new PodPrograms(options, network, await network.join(host));
    } catch (error) {
      await network.close();
      throw error;
    }
  }

  private constructor(options: PodProgramsOptions, network: PodNetwork, controllerNetwork: Host) {
    this.#options = options;
    this.#network = network;
    this.controllerNetwork = controllerNetwork;
  }

  attach(cluster: CheckedCluster): void {
    const { simulation } = cluster;
    assert(simulation);
    simulation.settings.behaviors.findRealContainer = this.#findRealContainer;
    const client = cluster.adminClient('frontdesk-pod-programs');
    const deps = { ...this.#options, network: this.#network, client, simulation };
    const requestSync = (kind: string): void => {
      if (!watchedKinds.includes(kind) || this.#isClosed) return;
      this.#changedKinds.add(kind);
      this.#syncing ??= this.#syncWhileChanged(deps);
    };
    cluster.recorder.onWrite(({ kind }) => {
      requestSync(kind);
    });
    requestSync('Service');
  }

  #findRules(pod: Pod, container: Container): PodProgramRule[] {
    const { rules, asPod } = this.#options;
    if (asPod !== undefined && isControllerContainer(asPod, pod, container)) return [];
    return rules.filter((rule) => matchesContainer(rule, pod, container));
  }

  readonly #findRealContainer = (pod: Pod, container: Container): RealContainer | undefined => {
    if (this.#findRules(pod, container).length === 0) return undefined;
    const processOf = (id = ''): ContainerProcess | undefined =>
      this.#pods.get(pod.metadata.uid)?.processes.get(id);
    return {
      runOf: (id) => processOf(id)?.run ?? pendingRun,
      logOf: (id) => processOf(id)?.log ?? [],
      followLog: (id, onLine) => {
        const listeners = processOf(id)?.logListeners.add(onLine);
        return () => listeners?.delete(onLine);
      },
    };
  };

  /** Runs one pass at a time. Writes that arrive during a pass share the next one. */
  async #syncWhileChanged(deps: RunningPodDeps): Promise<void> {
    try {
      while (this.#changedKinds.size > 0 && !this.#isClosed) {
        const haveVolumesChanged = volumeKinds.some((kind) => this.#changedKinds.has(kind));
        this.#changedKinds.clear();
        await this.#sync(deps);
        if (haveVolumesChanged) for (const pod of this.#pods.values()) await pod.syncVolumes();
      }
    } catch (error) {
      this.#failure ??= new InconclusiveError(
        `the programs in Pods cannot go on: ${errorMessage(error)}`,
      );
    }
    this.#syncing = undefined;
  }

  async #sync(deps: RunningPodDeps): Promise<void> {
    const list = async <T>(apiVersion: string, kind: string): Promise<readonly T[]> =>
      (await deps.client.list<T>({ apiVersion, kind })).items;
    const pods = await list<Pod>('v1', 'Pod');
    const services = await list<Objects['Service']>('v1', 'Service');
    const slices = await list<Objects['EndpointSlice']>('discovery.k8s.io/v1', 'EndpointSlice');
    await this.#network.serve(buildServiceTable({ services, slices, pods }));
    for (const [uid, running] of this.#pods) {
      if (pods.some(({ metadata }) => metadata.uid === uid)) continue;
      await running.remove();
      this.#pods.delete(uid);
    }
    const api = { host: services.find(isApiService)?.spec.clusterIP ?? '', port: 443 };
    // All Pods finish before an error is thrown, so that no process starts after `close`.
    const results = await Promise.allSettled(
      pods.map(async (pod) => {
        const { uid } = pod.metadata;
        const matches = this.#match(pod);
        if (matches.length > 0 && !this.#pods.has(uid))
          this.#pods.set(uid, new RunningPod(pod, deps));
        await this.#pods.get(uid)?.sync(pod, matches, api);
      }),
    );
    for (const result of results) if (result.status === 'rejected') throw result.reason;
  }

  /** Returns the containers that have a rule, and records what the report says about them. */
  #match(pod: Pod): MatchedContainer[] {
    const matches: MatchedContainer[] = [];
    for (const container of pod.spec.containers) {
      this.#seenImages.add(container.image ?? '');
      const rules = this.#findRules(pod, container);
      // A rule that an earlier one overrides is no mistake, as when the flag overrides the scenario.
      for (const rule of rules) this.#usedRules.add(rule);
      if (rules[0] !== undefined) matches.push({ container, rule: rules[0] });
    }
    if (matches.length > 0 && !this.#pods.has(pod.metadata.uid))
      for (const limit of findProgramLimits(pod, matches)) this.limits.add(limit);
    return matches;
  }

  /** Throws if the network has broken down, after which the run's result would mean nothing. */
  throwIfFailed(): void {
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** Whether the network or a process is about to change. */
  get isSyncing(): boolean {
    return this.#syncing !== undefined;
  }

  /** Whether a program is computing, or waiting for a core or the disk. */
  get isRunnable(): boolean {
    return this.#latestProcesses.some(({ isRunnable }) => isRunnable);
  }

  /** The number of containers that have begun to listen, with or without a readiness probe. */
  get listeningCount(): number {
    return this.#latestProcesses.filter((process) => process.hasAcceptedConnection).length;
  }

  get #latestProcesses(): ContainerProcess[] {
    return [...this.#pods.values()].flatMap(({ latest }) => [...latest.values()]);
  }

  get isWaitingForKubelet(): boolean {
    return [...this.#pods.values()].some((pod) => pod.isWaitingForKubelet);
  }

  /** Returns a sentence for each rule that no container has matched so far. */
  describeUnusedRules(): string[] {
    const images = [...this.#seenImages].sort().join(', ');
    const hint = images === '' ? 'the run had no Pods' : `the Pods' images are ${images}`;
    return this.#options.rules
      .filter((rule) => !this.#usedRules.has(rule))
      .map(({ match }) => `no container matches ${JSON.stringify(match)}; ${hint}`);
  }

  listFailures(): ProgramFailure[] {
    return listFailures([...this.#pods.values()]);
  }

  listOutputs(): ProgramOutput[] {
    return listOutputs([...this.#pods.values()]);
  }

  excerptLogs(): string[] {
    return excerptLogs([...this.#pods.values()]);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#syncing;
    await Promise.all([...this.#pods.values()].map((pod) => pod.remove()));
    await this.controllerNetwork.leave();
    await this.#network.close();
  }
}
