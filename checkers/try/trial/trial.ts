// A temporary cluster, with what `try` has put into it. For example, the restart phase patches a
// Deployment through `trial.client`, calls `trial.waitForWorkloads()`, and gives the resulting
// snapshot to the rules.
import { getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { LocalClient } from '../../../apiserver/apimachinery/local-client-types.ts';
import { apiVersions } from '../../../apiserver/kinds/objects.ts';
import { ClusterError } from '../../../cluster/cluster-error.ts';
import type { WaitOptions } from '../../../cluster/test-controls/settle.ts';
import { systemClock, type Clock } from '../../../runtime/time/clock.ts';
import { groupKindOf, isKind, type GroupKind } from '../../group-kind.ts';
import type { CheckedCluster } from '../../live/checked-cluster.ts';
import { listAliases } from '../../ignore-pattern.ts';
import type { ObjectName } from '../../report.ts';
import type { UnknownKind } from '../../live/unknown-kinds.ts';
import { asksForCharts, skipsWebhooks, type TrySettings } from '../input/options.ts';
import { ignorableNames } from '../rules/all-rules.ts';
import { kubernetesVersionRule } from '../rules/installation/cluster-apis.ts';
import type { RunContext } from '../rules/moments.ts';
import { problemOf, type Problem, type Rule, type RuleProblem } from '../rules/rule.ts';
import type { Candidate } from '../rules/shared/ignore-pattern.ts';
import { ReadinessTracker, readinessTypes, type ClusterState } from '../snapshot/readiness.ts';
import { Snapshot, toEntry } from '../snapshot/snapshot.ts';
import { VersionCheck } from '../versions/version-check.ts';
import { GitOpsState } from './gitops-state.ts';
import { Origins } from './origins.ts';
import { StepLog } from './step-log.ts';
import { judge, type TryVerdict } from './verdict.ts';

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
/** The cluster has settled when nothing has been written for this long. */
const quietMs = 200;
/** The length of the first skip of simulated time. */
const firstSkipMs = 5000;
/**
 * The most simulated time to skip. It covers a Deployment's default progress deadline and a Job's
 * default retries.
 */
const maxSimulatedMs = 15 * 60_000;

export class Trial {
  readonly cluster: CheckedCluster;
  readonly settings: TrySettings;
  readonly kubeconfigPath: string;
  /**
   * The recorder uses the same monotonic time, so its timestamps can be compared with this clock.
   */
  readonly clock: Clock = systemClock;
  /** The client for frontdesk's own requests, which the checks do not attribute to the user. */
  readonly client: LocalClient;
  readonly versions: VersionCheck;
  /** Knows the manifest, with its file and line, from which each object came. */
  readonly origins: Origins;
  readonly gitOps = new GitOpsState();

  /**
   * The times at which the run had just waited for the cluster, which it does before each step. The
   * check of webhooks uses them to tell whether a webhook had time to become ready.
   */
  readonly settledTimesMs: number[] = [];
  /** The kinds for which the run has generated a stand-in CRD, because the project has none. */
  readonly standIns: UnknownKind[] = [];
  /** The description of each dependency that was added to a chart from the cache or a server. */
  readonly pulledDependencies = new Set<string>();
  /** The device resources, such as GPUs, that the run has given to its Nodes. */
  readonly providedDevices = new Set<string>();

  /**
   * When the installation of the project began, or 0 before that. Older objects, such as those of
   * `-f`, belong to the cluster and not to the project.
   */
  projectStartMs = 0;
  hasStartedUpgrade = false;

  /**
   * If true, manifests are applied over HTTP and not in process, so that the request log has them.
   */
  logsRequests = false;
  #stepLog = new StepLog();
  #lastExclusiveWork: Promise<unknown> = Promise.resolve();

  constructor(cluster: CheckedCluster, settings: TrySettings, kubeconfigPath: string) {
    this.cluster = cluster;
    this.settings = settings;
    this.kubeconfigPath = kubeconfigPath;
    this.client = cluster.adminClient('system:apiserver');
    this.origins = new Origins(cluster.recorder);
    this.versions = new VersionCheck(cluster, settings, ({ requiredGate, ...problem }) => {
      const advice =
        requiredGate === undefined
          ? ''
          : `; if your cluster has the gate, pass --feature-gates=${requiredGate}=true`;
      this.report(kubernetesVersionRule, { ...problem, advice });
    });
  }

  readonly aliasesOf = (kind: string): string[] => listAliases(kind, this.cluster.resources());

  /** Returns the name that a manifest's object gets in the cluster. */
  nameOfManifest(manifest: KubeObject): ObjectName {
    const { apiVersion, kind, metadata } = manifest;
    const served = this.cluster.resources().find((it) => isKind(it, groupKindOf(manifest)));
    const namespace = getString(metadata, 'namespace') || (this.settings.namespace ?? 'default');
    const name = getString(metadata, 'name') || getString(metadata, 'generateName');
    return {
      apiVersion,
      kind,
      namespace: served?.scope === 'Cluster' ? undefined : namespace,
      name,
    };
  }

  /** Whether the user has created an object of the kind before the project, as with `-f`. */
  isDescribedByUser(kind: GroupKind): boolean {
    return this.cluster.recorder
      .list(kind)
      .map(toEntry)
      .some(({ isUserCreated, createdAtMs }) => isUserCreated && createdAtMs < this.projectStartMs);
  }

  /** Returns what a check needs to know about the run, for a step or phase that began at `sinceMs`. */
  runContext(sinceMs = 0): RunContext {
    return {
      sinceMs,
      projectStartMs: this.projectStartMs,
      settledTimesMs: this.settledTimesMs,
      resources: this.cluster.resources(),
      newestMinor: this.versions.newestMinor,
      skipsWebhooks: skipsWebhooks(this.settings),
      asksForCharts: asksForCharts(this.settings),
      behaviors: this.cluster.simulation?.settings.behaviors ?? { rules: [] },
      ignorableNames,
      notRendered: this.gitOps.notRendered,
      assumesBaseWorks: this.settings.assumesBaseWorks,
    };
  }

  get stepLog(): StepLog {
    return this.#stepLog;
  }

  /** Returns the log of the phase that has ended, and starts an empty one. */
  takeStepLog(): StepLog {
    const log = this.#stepLog;
    this.#stepLog = new StepLog();
    return log;
  }

  /** Runs `work` after that of earlier calls, so that parallel releases do not add a stand-in twice. */
  runExclusively<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#lastExclusiveWork.then(work);
    this.#lastExclusiveWork = result.catch(() => undefined);
    return result;
  }

  /** Adds a problem that a step has met to the current phase. */
  report<Facts>(rule: Rule<Facts>, problem: Problem<Facts>): void {
    this.#stepLog.problems.push(problemOf(rule, problem));
  }

  /**
   * Turns the problems into findings and notes, and decides whether they pass.
   * @param sideTrials Those of the side installations, whose objects may have ignore annotations.
   */
  judge(problems: readonly RuleProblem[], sideTrials: readonly Trial[] = []): TryVerdict {
    return judge(problems, {
      ...this.settings,
      aliasesOf: this.aliasesOf,
      sourceOf: (problem) => this.origins.sourceOf(problem),
      notRendered: this.gitOps.incomplete,
      isIgnoredByAnnotation: (candidate) =>
        [this, ...sideTrials]
          .flatMap(({ origins }) => origins.patternsOf(candidate))
          .some((it) => it.matches(candidate, this.aliasesOf)),
    });
  }

  /** Whether --ignore or an annotation accepts a problem. */
  isIgnored(candidate: Candidate): boolean {
    const patterns = [...this.settings.patterns, ...this.origins.patternsOf(candidate)];
    return patterns.some((it) => it.matches(candidate, this.aliasesOf));
  }

  /** Reads the current objects, and returns a snapshot. `workloads` reads only what readiness needs. */
  async observe(scope: 'all' | 'workloads' = 'all'): Promise<Snapshot> {
    const { recorder } = this.cluster;
    const otherWrittenKinds = recorder.writtenKinds.filter(
      (it) =>
        !baseKinds.some(({ kind, apiVersion }) => it.kind === kind && it.apiVersion === apiVersion),
    );
    await recorder.refresh(
      this.client,
      scope === 'all' ? [...baseKinds, ...otherWrittenKinds] : readinessKinds,
    );
    return new Snapshot(recorder.records, recorder.requests);
  }

  /**
   * Waits until nothing has been written for `quietMs`. Resolves to false, and adds an error, if the
   * cluster keeps changing.
   */
  settle(): Promise<boolean> {
    return this.#waitOrAddError(this.cluster.settled({ quietMs, ...this.#waitOptions }));
  }

  /** Like `settle`, but waits only for the simulated controllers. */
  idle(): Promise<boolean> {
    // `advanceTime` waits for the controllers even if the clock does not move.
    return this.advanceTime(0);
  }

  /** Moves the simulation's clock forward, and lets the controllers act on each timer on the way. */
  advanceTime(ms: number): Promise<boolean> {
    const idle = (): Promise<void> => this.cluster.idle(this.#waitOptions);
    return this.#waitOrAddError(this.cluster.simulation?.advanceTime(ms, idle));
  }

  /**
   * Skips simulated time once, and resolves to the length of that skip. The result is 0 if the
   * caller should stop: no timer is due before `maxSimulatedMs` is used up, or the cluster keeps
   * changing. `alreadySkippedMs` is the sum of the caller's earlier skips in this wait.
   */
  async skipAhead({ alreadySkippedMs }: { alreadySkippedMs: number }): Promise<number> {
    const leftMs = maxSimulatedMs - alreadySkippedMs;
    const timers = this.cluster.simulation?.pendingWork(leftMs).timers ?? [];
    if (leftMs <= 0 || timers.length === 0) return 0;
    // After a total of 0, 5 and 15 s, the next skip is 5, 10 and 20 s. The skips thus double, so
    // that a long wait needs few snapshots.
    const skipLengthMs = Math.min(leftMs, alreadySkippedMs + firstSkipMs);
    return (await this.advanceTime(skipLengthMs)) ? skipLengthMs : 0;
  }

  /**
   * Waits for the cluster to settle, and then skips simulated time while a workload is not ready.
   */
  async waitForWorkloads(until: 'settled' | 'idle' = 'settled'): Promise<ClusterState> {
    const hasSettled = await (until === 'settled' ? this.settle() : this.idle());
    const tracker = new ReadinessTracker();
    const snapshot = await this.observe();
    tracker.update(snapshot);
    let hasSkipped = false;
    let skippedSinceProgressMs = 0;
    while (hasSettled && !tracker.isAllReady) {
      const skipLengthMs = await this.skipAhead({ alreadySkippedMs: skippedSinceProgressMs });
      if (skipLengthMs === 0) break;
      hasSkipped = true;
      const { hasProgressed } = tracker.update(await this.observe('workloads'));
      // Pods that start one after another may together need more than `maxSimulatedMs`, so that
      // limit counts from the last progress.
      skippedSinceProgressMs = hasProgressed ? 0 : skippedSinceProgressMs + skipLengthMs;
    }
    return { snapshot: hasSkipped ? await this.observe() : snapshot, readiness: tracker.byUid };
  }

  get #waitOptions(): WaitOptions {
    const { timeoutMs, signal } = this.settings;
    return { timeoutMs, ...(signal && { signal }) };
  }

  async #waitOrAddError(waiting: Promise<void> | undefined): Promise<boolean> {
    try {
      await waiting;
      return true;
    } catch (error) {
      if (!(error instanceof ClusterError)) throw error;
      this.#stepLog.errors.push({ message: error.message });
      return false;
    }
  }
}
