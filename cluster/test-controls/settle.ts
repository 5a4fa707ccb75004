// Waits until the cluster has settled, meaning that the store has not changed for a quiet period.
// On timeout, the error lists the write requests that made the changes.
import { sleep, systemClock } from '../../runtime/time/clock.ts';
import type { ApiDeps } from '../../apiserver/api-deps.ts';
import type { WriteObserver } from '../../apiserver/rest/rest-deps.ts';
import type { RestRequest } from '../../apiserver/rest/rest-request.ts';
import type { Simulation } from '../../simulation/simulation.ts';
import { WaitTimeoutError } from '../cluster-error.ts';
import { keepProcessAlive } from '../../runtime/process/keep-process-alive.ts';

export type SettleDeps = Pick<ApiDeps, 'caches' | 'layout' | 'writeObservers'>;

export interface WaitOptions {
  readonly timeoutMs: number;
  readonly signal?: AbortSignal;
}

export interface SettleOptions extends WaitOptions {
  readonly quietMs: number;
  /** Reports the activity of clients that leaves no change in the store. */
  readonly clients?: {
    /** How often a write that had been rejected before was rejected again. */
    readonly retryCount: () => number;
    readonly pendingWork: () => string[];
    readonly diagnose: () => Promise<string[]>;
  };
}

/**
 * The quiet period is counted in steps, so that a blocked event loop, during which no client can
 * write, does not pass for one.
 */
const requiredQuietSteps = 10;
const maxReportLines = 10;
const maxNames = 3;
/** For how long writes are recorded to explain why the controllers are still busy. */
const sampleMs = 250;
/**
 * On a busy machine, that time may show only a part of a loop. The sample is then extended in short
 * steps until it has enough changes.
 */
const sampleExtension = { minChanges: 30, maxSteps: 200, stepMs: 1 };

/** @throws ClusterError on timeout, with a report of the recent writes and the pending work. */
export async function settle(
  deps: SettleDeps,
  simulation: Simulation | undefined,
  { quietMs, timeoutMs, signal, clients }: SettleOptions,
): Promise<void> {
  const activity = new ActivityRecorder(deps);
  const startMs = systemClock.monotonic();
  const countActivity = (): number => activity.changeCount + (clients?.retryCount() ?? 0);
  try {
    for (let quietStepCount = 0; quietStepCount < requiredQuietSteps;) {
      const countBefore = countActivity();
      const earlierWrites = [...activity.inFlight];
      await keepProcessAlive(sleep(systemClock, quietMs / requiredQuietSteps));
      signal?.throwIfAborted();
      const work = [
        ...describeSimulatedWork(simulation, quietMs),
        ...(clients?.pendingWork() ?? []),
      ];
      const hasSlowWrite = earlierWrites.some((request) => activity.inFlight.has(request));
      const isActive = countActivity() !== countBefore || work.length > 0 || hasSlowWrite;
      if (!isActive && activity.inFlight.size === 0) {
        quietStepCount += 1;
        continue;
      }
      // Activity restarts the quiet period. A write that has just begun only pauses it, because it
      // may change nothing.
      if (isActive) quietStepCount = 0;
      if (systemClock.monotonic() - startMs >= timeoutMs) {
        const pending = [...activity.describeInFlight(), ...work];
        const lines = [...activity.summarize(), ...pending.slice(0, maxReportLines)];
        lines.push(...((await clients?.diagnose()) ?? []));
        const heading = `the cluster did not settle within ${timeoutMs / 1000} s`;
        throw new WaitTimeoutError([heading, ...lines].join('\n  '));
      }
    }
  } finally {
    activity.stop();
  }
}

/**
 * Waits until the simulated controllers have reacted to all earlier writes.
 * @throws ClusterError on timeout, as when two controllers keep undoing each other's writes.
 */
export async function waitUntilIdle(
  deps: SettleDeps,
  simulation: Simulation,
  { timeoutMs, signal }: WaitOptions,
): Promise<void> {
  signal?.throwIfAborted();
  const timer = new AbortController();
  const stopTimer = (): void => {
    timer.abort();
  };
  signal?.addEventListener('abort', stopTimer);
  const isIdle = await Promise.race([
    simulation.idle().then(() => true),
    sleep(systemClock, timeoutMs, timer.signal).then(() => false),
  ]).finally(() => {
    signal?.removeEventListener('abort', stopTimer);
    stopTimer();
  });
  signal?.throwIfAborted();
  if (isIdle) return;
  const activity = await keepProcessAlive(sampleActivity(deps, signal));
  const pending = [...activity.describeInFlight(), ...describeSimulatedWork(simulation, 0)];
  const lines = [...activity.summarize(), ...pending.slice(0, maxReportLines)];
  const heading = `the simulated controllers were still busy after ${timeoutMs / 1000} s`;
  throw new WaitTimeoutError([heading, ...lines].join('\n  '));
}

async function sampleActivity(deps: SettleDeps, signal?: AbortSignal): Promise<ActivityRecorder> {
  const activity = new ActivityRecorder(deps);
  await sleep(systemClock, sampleMs, signal);
  const { minChanges, maxSteps, stepMs } = sampleExtension;
  for (let step = 0; step < maxSteps && activity.changeCount < minChanges; step++)
    await sleep(systemClock, stepMs, signal);
  activity.stop();
  return activity;
}

function describeSimulatedWork(simulation: Simulation | undefined, withinMs: number): string[] {
  const { busy = [], timers = [] } = simulation?.pendingWork(withinMs) ?? {};
  return [
    ...[...new Set(busy)].map((name) => `busy: ${name}`),
    ...timers.slice(0, maxReportLines).map(({ label }) => `due: ${label}`),
  ];
}

function describeWrite({ verb, resource, subresource, user, query, userAgent }: RestRequest) {
  const manager = query.get('fieldManager') ?? userAgent;
  const target = subresource === undefined ? resource.kind : `${resource.kind}/${subresource}`;
  return `${verb} ${target} by ${user.name}${manager === '' ? '' : ` (${manager})`}`;
}

interface WriteCounts {
  readonly storagePath: string;
  /** The number of successful requests for each `namespace/name`. A create has no name. */
  readonly counts: Map<string, number>;
}

/** Records writes until it is stopped. Leases are ignored, because their renewals never end. */
class ActivityRecorder {
  changeCount = 0;
  readonly inFlight = new Set<RestRequest>();
  readonly stop: () => void;
  readonly #deps: SettleDeps;
  /** The changed objects under each storage path. */
  readonly #changedPaths = new Map<string, Set<string>>();
  /** Keyed by the result of `describeWrite`. */
  readonly #requests = new Map<string, WriteCounts>();

  constructor(deps: SettleDeps) {
    this.#deps = deps;
    const stopObserving = deps.caches.observe((storagePath, path) => {
      if (storagePath === 'leases' || storagePath === 'masterleases') return;
      this.changeCount += 1;
      this.#changedPaths.set(
        storagePath,
        (this.#changedPaths.get(storagePath) ?? new Set()).add(path),
      );
    });
    deps.writeObservers?.add(this.#onWrite);
    this.stop = () => {
      stopObserving();
      deps.writeObservers?.delete(this.#onWrite);
    };
  }

  describeInFlight(): string[] {
    return [...this.inFlight].map((request) => `in progress: ${describeWrite(request)}`);
  }

  /** Returns a line for each kind of write, the most frequent first. */
  summarize(): string[] {
    const summaries = [...this.#requests].map(([description, { storagePath, counts }]) => {
      // A request that changed nothing does not keep the cluster from settling.
      const changed = this.#changedPaths.get(storagePath);
      const objects = [...counts]
        .filter(([path]) => changed !== undefined && (path === '' || changed.has(path)))
        .sort(([, a], [, b]) => b - a);
      const names = objects.map(([path]) => path).filter((path) => path !== '');
      const more = names.length > maxNames ? ` and ${names.length - maxNames} more` : '';
      const suffix = names.length === 0 ? '' : `: ${names.slice(0, maxNames).join(', ')}${more}`;
      return {
        count: objects.reduce((sum, [, count]) => sum + count, 0),
        text: description + suffix,
      };
    });
    return summaries
      .filter(({ count }) => count > 0)
      .sort((a, b) => b.count - a.count)
      .slice(0, maxReportLines)
      .map(({ count, text }) => `${count} x ${text}`);
  }

  readonly #onWrite: WriteObserver = (request, reply) => {
    if (request.resource.virtual || request.resource.kind === 'Lease') return;
    this.inFlight.add(request);
    void reply
      .then(() => {
        this.#count(request);
      })
      .catch(() => undefined)
      .finally(() => this.inFlight.delete(request));
  };

  #count(request: RestRequest): void {
    const { resource, namespace, name = '' } = request;
    const description = describeWrite(request);
    const requests = this.#requests.get(description) ?? {
      storagePath: this.#deps.layout.path(resource),
      counts: new Map<string, number>(),
    };
    this.#requests.set(description, requests);
    const isNamespaced = name !== '' && resource.scope === 'Namespaced';
    const path = isNamespaced ? `${namespace ?? ''}/${name}` : name;
    requests.counts.set(path, (requests.counts.get(path) ?? 0) + 1);
  }
}
