// The cluster of one run of `try`, what the run has found so far, and the ways to wait for it.
import type { LocalClient } from '../../apiserver/apimachinery/local-client-types.js';
import { apiVersions } from '../../apiserver/kinds/objects.js';
import { ClusterError } from '../../cluster/cluster-error.js';
import type { WaitOptions } from '../../cluster/test-controls/settle.js';
import type { CheckedCluster } from '../checked-cluster.js';
import { History } from './history.js';
import type { TrySettings } from './options.js';
import type { Problem } from './problem.js';
import { readinessTypes, Workloads } from './readiness.js';
import type { Readiness } from './types.js';
import { judge, type Verdict } from './verdict.js';
import { VersionCheck } from './versions/version-check.js';

const rbac = 'rbac.authorization.k8s.io/v1';

/** The checks read these kinds even if no request wrote one. */
const baseKinds = Object.entries({
  ...apiVersions,
  ClusterRole: rbac,
  ClusterRoleBinding: rbac,
  Event: 'v1',
  PriorityClass: 'scheduling.k8s.io/v1',
  Role: rbac,
  RoleBinding: rbac,
  ServiceAccount: 'v1',
}).map(([kind, apiVersion]) => ({ apiVersion, kind }));

const readinessKinds = baseKinds.filter(({ kind }) => readinessTypes.includes(kind));
const quietMs = 200;
/** This covers a Deployment's default progress deadline and a Job's default retries. */
const maxSimulatedMs = 15 * 60_000;

/** The cluster after it has come to rest, with the readiness of each workload by its UID. */
export interface Outcome {
  readonly history: History;
  readonly readiness: ReadonlyMap<string, Readiness>;
}

export class Trial {
  readonly cluster: CheckedCluster;
  readonly settings: TrySettings;
  readonly kubeconfigPath: string;
  /** Its requests do not count as the user's. */
  readonly client: LocalClient;
  readonly versions: VersionCheck;
  readonly problems: Problem[] = [];
  /** Rejected manifests, and waits that timed out. */
  readonly errors: string[] = [];
  /** The times at which the run had waited for the cluster, and went on with another step. */
  readonly waitTimesMs: number[] = [];

  constructor(cluster: CheckedCluster, settings: TrySettings, kubeconfigPath: string) {
    this.cluster = cluster;
    this.settings = settings;
    this.kubeconfigPath = kubeconfigPath;
    this.client = cluster.adminClient('system:apiserver');
    this.versions = new VersionCheck(cluster, settings.kubernetesVersion, (problem) => {
      this.problems.push(problem);
    });
  }

  readonly aliasesOf = (kind: string): string[] =>
    this.cluster
      .resources()
      .filter((resource) => resource.kind === kind)
      .flatMap(({ singular, plural, shortNames, group }) => [
        plural,
        ...shortNames,
        `${singular}.${group}`,
        `${plural}.${group}`,
      ]);

  judge(problems: readonly Problem[] = this.problems): Verdict {
    return judge(problems, { ...this.settings, aliasesOf: this.aliasesOf });
  }

  /** Reads the current objects, and returns a snapshot. */
  async observe(scope: 'all' | 'workloads' = 'all'): Promise<History> {
    const { recorder } = this.cluster;
    const others = recorder.writtenKinds.filter(
      (it) =>
        !baseKinds.some(({ kind, apiVersion }) => it.kind === kind && it.apiVersion === apiVersion),
    );
    await recorder.refresh(
      this.client,
      scope === 'all' ? [...baseKinds, ...others] : readinessKinds,
    );
    return new History(recorder.records, recorder.requests);
  }

  /** Resolves to false, and adds an error, if the cluster keeps changing. */
  settle(): Promise<boolean> {
    return this.#wait(this.cluster.settled({ quietMs, ...this.#waitOptions }));
  }

  /** Like `settle`, but waits only for the simulated controllers. */
  idle(): Promise<boolean> {
    return this.advanceTime(0);
  }

  advanceTime(ms: number): Promise<boolean> {
    const idle = (): Promise<void> => this.cluster.idle(this.#waitOptions);
    return this.#wait(this.cluster.simulation?.advanceTime(ms, idle));
  }

  /** Lets the cluster settle, and skips time while a workload is not ready and a timer is due. */
  async waitForWorkloads(): Promise<Outcome> {
    const readiness = new Map<string, Readiness>();
    let isSettled = await this.settle();
    let history = await this.observe();
    let elapsedMs = 0;
    for (;;) {
      const workloads = new Workloads(history);
      for (const { object } of history.installed) {
        const { uid } = object.metadata;
        // A result stands once it is ready, so that it does not depend on the other workloads.
        const result = readiness.get(uid)?.ready === true ? undefined : workloads.readinessOf(uid);
        if (result !== undefined) readiness.set(uid, result);
      }
      const leftMs = maxSimulatedMs - elapsedMs;
      const isReady = [...readiness.values()].every(({ ready }) => ready);
      const timers = this.cluster.simulation?.pendingWork(leftMs).timers ?? [];
      if (!isSettled || isReady || leftMs === 0 || timers.length === 0) break;
      // The steps double in length, so that a long wait needs few snapshots.
      const stepMs = Math.min(leftMs, elapsedMs + 5000);
      isSettled = await this.advanceTime(stepMs);
      elapsedMs += stepMs;
      history = await this.observe('workloads');
    }
    return { history: elapsedMs > 0 ? await this.observe() : history, readiness };
  }

  get #waitOptions(): WaitOptions {
    const { timeoutMs, signal } = this.settings;
    return { timeoutMs, ...(signal && { signal }) };
  }

  async #wait(waiting: Promise<void> | undefined): Promise<boolean> {
    try {
      await waiting;
      return true;
    } catch (error) {
      if (!(error instanceof ClusterError)) throw error;
      this.errors.push(error.message);
      return false;
    }
  }
}
