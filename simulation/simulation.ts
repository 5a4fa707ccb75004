// The entry point of simulated workloads, which is loaded only if --simulated-nodes is above 0. It
// runs the simulated controllers while this server leads, and owns the simulated clock.
import type { KubeObject } from '../apiserver/apimachinery/kube-object.ts';
import type { LocalClient } from '../apiserver/apimachinery/local-client-types.ts';
import { formatTime } from '../apiserver/apimachinery/time.ts';
import { runWhileLeader, type Leadership } from '../controllers/framework/leader-election.ts';
import type { ClusterView } from '../controllers/framework/reconcile/object-cache.ts';
import { SimulatedClock, type Timer } from '../controllers/framework/reconcile/simulated-clock.ts';
import type { Clock } from '../runtime/time/clock.ts';
import { podBehaviorAdmission } from './behaviors/admission.ts';
import { Controls } from './controls.ts';
import { connectToPod, type ExecScriptSource } from './kubelet/connect.ts';
import { podUsage } from './kubelet/usage.ts';
import { readMetrics, registerMetricsApi, type ReadObjects } from './metrics-api.ts';
import { buildNode } from './nodes.ts';
import type { SimulatedController } from './registry.ts';
import type { SimulationSettings } from './settings.ts';
import { kubeletRoleBinding } from '../apiserver/bootstrap/simulated-kubelet-binding.ts';
import { ControllerManager, type ControllerManagerDeps } from './controller-manager.ts';
import type { ControllerApi } from '../controllers/framework/controller-api.ts';
import type { RestReply, RestRequest } from '../apiserver/rest/rest-request.ts';

export { parseBehaviorFile, parseRules } from './behaviors/parse.ts';
export { simulatedControllers } from './registry.ts';

export interface SimulationDeps extends Pick<ControllerManagerDeps, 'api' | 'signal' | 'report'> {
  readonly leadership: Leadership;
}

export interface PendingWork {
  /** The controllers that have work queued or in progress. */
  readonly busy: readonly string[];
  /** The timers that are due soon, earliest first. */
  readonly timers: readonly Timer[];
}

export class Simulation {
  readonly settings: SimulationSettings;
  readonly clock: SimulatedClock;
  readonly admissionPlugins = [podBehaviorAdmission];
  readonly registerMetricsApi = registerMetricsApi;
  /** It is set while the test controls are on. */
  execScripts: ExecScriptSource | undefined;
  readonly #controllers: readonly SimulatedController[];
  #api: ControllerApi | undefined;
  #manager: ControllerManager | undefined;
  #started: Promise<unknown> = Promise.resolve();
  #pauses = 0;
  #isEnabled = true;
  #onPauseChange = (): void => undefined;

  constructor(
    settings: Omit<SimulationSettings, 'attachment' | 'podUsage' | 'podMemories'>,
    controllers: readonly SimulatedController[],
    clock: Clock,
  ) {
    this.settings = {
      ...settings,
      attachment: { isExclusive: settings.isStrict },
      podMemories: new Map(),
      podUsage: (pod) => podUsage(pod, settings.behaviors),
    };
    this.clock = new SimulatedClock(clock);
    this.#controllers = controllers;
  }

  /** The objects to create during bootstrap, so that the Nodes exist when the server is ready. */
  seeds(): KubeObject[] {
    const now = formatTime(this.clock.now());
    return [
      kubeletRoleBinding,
      ...Array.from({ length: this.settings.nodeCount }, (_, index) =>
        buildNode(index + 1, now, this.settings.release),
      ),
      ...this.#controllers.flatMap(({ seeds = [] }) => seeds),
    ];
  }

  /** The observed objects. Undefined unless this server leads. */
  get cluster(): ClusterView | undefined {
    return this.#manager?.cache;
  }

  /** Answers a request for a Pod's log or exec. Resolves to undefined if its Node is not simulated. */
  connectToPod(
    api: ControllerApi,
    request: RestRequest,
    pod: KubeObject,
  ): Promise<RestReply | undefined> {
    const { clock, cluster, execScripts } = this;
    const { behaviors, podMemories } = this.settings;
    return connectToPod({ api, clock, cluster, execScripts, behaviors, podMemories }, request, pod);
  }

  /** Makes the kubelet look at a Pod again, because one of its real containers has changed. */
  resyncPod(namespace: string | undefined, name: string): void {
    this.#manager?.resyncPod(namespace, name);
  }

  /** Answers a get or a list in the group metrics.k8s.io. */
  readMetrics(api: ControllerApi, request: RestRequest, read: ReadObjects): Promise<RestReply> {
    return readMetrics(api, request, read, this.settings.podUsage);
  }

  /** Returns the calls that change Pods and Nodes through `client`, and then await `idle`. */
  controls(client: LocalClient, idle: () => Promise<void>): Controls {
    const { settings, clock } = this;
    return new Controls({ client, settings, nowMs: () => clock.now(), idle });
  }

  start(deps: SimulationDeps): void {
    const { api, signal, leadership, report } = deps;
    this.#api = api;
    // A pause counts as a loss of leadership, so the controllers restart from scratch after it.
    const isRunning = (): boolean => leadership.isLeader && this.#isEnabled && this.#pauses === 0;
    void runWhileLeader({
      leadership: {
        get isLeader() {
          return isRunning();
        },
        onChange: (listener) => {
          this.#onPauseChange = listener;
          return leadership.onChange(listener);
        },
      },
      clock: api.clock,
      signal,
      start: (term) => this.#startTerm(deps, term),
      onError: (error) => {
        if (!signal.aborted) report('simulated-nodes', error);
      },
    });
  }

  /** Starts or stops all simulated controllers. */
  setEnabled(isEnabled: boolean): void {
    this.#isEnabled = isEnabled;
    this.#onPauseChange();
  }

  #startTerm({ api, report, leadership }: SimulationDeps, term: AbortSignal): Promise<void> {
    const manager = new ControllerManager({
      api: api.fencedBy(leadership.fence()),
      clock: this.clock,
      signal: term,
      report: (...failure) => {
        if (!term.aborted) report(...failure);
      },
      onStale: () => {
        if (!term.aborted) void this.#whilePaused(() => Promise.resolve());
      },
    });
    this.#manager = manager;
    term.addEventListener('abort', () => (this.#manager = undefined));
    const starting = manager.start(
      this.#controllers.flatMap(({ name, reconcilers }) =>
        reconcilers.map(
          (each) => [name, typeof each === 'function' ? each(this.settings) : each] as const,
        ),
      ),
    );
    this.#started = starting.catch(() => undefined);
    return starting;
  }

  /** Stops the controllers, waits for their requests, runs `work` and starts them from scratch. */
  async #whilePaused(work: () => Promise<void>): Promise<void> {
    const manager = this.#manager;
    this.#pauses += 1;
    this.#onPauseChange();
    try {
      await manager?.idle();
      await work();
    } finally {
      this.#pauses -= 1;
      this.#onPauseChange();
    }
  }

  /** Runs `restore` with no simulated write in flight, and returns the clock to the present. */
  async reset(restore: () => Promise<void>): Promise<void> {
    await this.#whilePaused(async () => {
      await restore();
      this.clock.rewind();
    });
    await this.#started;
  }

  /** Resolves when the controllers have reacted to all earlier writes. Timers may remain. */
  async idle(): Promise<void> {
    do {
      await this.#started;
      await this.#manager?.idle();
      await this.#api?.catchUp();
    } while (this.pendingWork(0).busy.length > 0);
  }

  /** Returns the current work and the timers that are due within `withinMs`, except heartbeats. */
  pendingWork(withinMs: number): PendingWork {
    const timers = this.clock.timersUntil(this.clock.now() + withinMs);
    return { busy: this.#manager?.busyControllers ?? [], timers };
  }

  /** Moves the clock from timer to timer. At each, `idle` waits for the controllers' work. */
  async advanceTime(ms: number, idle: () => Promise<void>): Promise<void> {
    const { clock } = this;
    await idle();
    for (let leftMs = ms; leftMs > 0;) {
      const untilNextMs = (clock.nextTimer?.atMs ?? Infinity) - clock.now();
      // A minimum step ends the loop even if a timer keeps being set to the present.
      const stepMs = Math.min(leftMs, Math.max(untilNextMs, 1));
      leftMs -= stepMs;
      clock.advance(stepMs);
      await idle();
    }
  }
}
