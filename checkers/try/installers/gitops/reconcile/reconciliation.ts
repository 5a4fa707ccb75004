// Brings the cluster to one version of all deliveries, in the order of delivery-graph.ts. A failure
// holds back only the deliveries that depend on it.
//
// Flux and Argo CD retry until everything that a delivery needs exists. To reach the same result
// with few attempts, a delivery also waits for those that have its CRDs and Namespaces, if it can.
import { ApiError } from '../../../../../apiserver/apimachinery/api-error.js';
import type { KubeObject } from '../../../../../apiserver/apimachinery/kube-object.js';
import { adminName } from '../../../../../apiserver/pki/pki.js';
import { isCrd } from '../../../../../client/apply/apply-order.js';
import { inParallel } from '../../../../../runtime/in-parallel.js';
import { describeObject } from '../../../../report.js';
import { hasStandInCrd, waitUntilServed } from '../../../prerequisites/stand-ins.js';
import { deliveryFailedRule, impossibleOrderRule } from '../../../rules/installation/deliveries.js';
import type { UnappliedCrd } from '../../../rules/moments.js';
import { problemOf, type RuleProblem } from '../../../rules/rule.js';
import { hiddenValuePrefix } from '../../../rules/shared/hidden-values.js';
import type { Trial } from '../../../trial/trial.js';
import type { StepError } from '../../step.js';
import { applyDelivery, findLive, listRecovered, type Outcome } from './apply-objects.js';
import { definedKindOf, DeliveryGraph, namespaceObject, type Need } from './delivery-graph.js';
import {
  maxParallelPrograms,
  type FluxRelease,
  type Delivery,
  type GitOpsContext,
} from '../model/delivery.js';
import { isAboutHiddenValue } from '../model/encryption.js';
import type { Deletions, Inventories } from './inventories.js';
import { Pruning } from './pruning.js';
import { deployRelease, forgetFailedRelease, uninstallReleases } from './releases.js';
import { waitForDeletions, waitForHealth, type UnreadyWorkload } from './waits.js';

export interface ReconciliationOptions {
  readonly inventories: Inventories;
  /** The project's own manifests, which have just been applied, and the errors of those. */
  readonly project: {
    readonly objects: readonly KubeObject[];
    readonly errors: readonly StepError[];
  };
  /** Whether a Flux or Argo CD object that has left the project's own manifests is deleted. */
  readonly prunesProject: boolean;
  /** The deliveries that have failed with the same content, and are not tried again. */
  readonly knownFailures: ReadonlySet<Delivery>;
}

export type DeliveryResult = Outcome & {
  /**
   * `hidden` means that a release has failed for the substitute of an unknown value, and `absent`
   * that the cluster lacks the delivery's own object.
   */
  readonly type: 'applied' | 'unchanged' | 'failed' | 'hidden' | 'absent';
  readonly unappliedCrds?: readonly UnappliedCrd[];
};

export interface Reconciled extends Outcome {
  /** A delivery that is missing here has been held back. */
  readonly results: ReadonlyMap<Delivery, DeliveryResult>;
  /** Names what has held a delivery back. */
  readonly explainHeldBack: (delivery: Delivery) => string;
}

const unchanged: DeliveryResult = { type: 'unchanged', errors: [], problems: [] };

/** Flux cannot run without the CRDs of these groups, so every cluster with Flux has them. */
const fluxGroup = /\.toolkit\.fluxcd\.io$|^fluxcd\.controlplane\.io$/;

export class Reconciliation {
  readonly #context: GitOpsContext;
  readonly #trial: Trial;
  readonly #options: ReconciliationOptions;
  readonly #graph: DeliveryGraph;
  readonly #results = new Map<Delivery, DeliveryResult>();
  readonly #errors: StepError[] = [];
  readonly #problems: RuleProblem[] = [];
  readonly #pruning: Pruning;
  readonly #needs: ReadonlyMap<Delivery, Need[][]>;
  /** The deliveries whose health no longer holds their dependents back. */
  readonly #passedHealthChecks = new Set<Delivery>();
  /** The workloads that were not ready when the dependents of their delivery had to start. */
  readonly #blocking: (UnreadyWorkload & { readonly delivery: Delivery })[] = [];
  /** Counts the deliveries that have been applied. A retry is useful only after it has grown. */
  #appliedCount = 0;
  readonly #appliedCountAtFailure = new Map<Delivery, number>();

  constructor(all: readonly Delivery[], context: GitOpsContext, options: ReconciliationOptions) {
    const { inventories, project } = options;
    this.#context = context;
    this.#trial = context.trial;
    this.#options = options;
    this.#graph = new DeliveryGraph(all);
    this.#needs = new Map(all.map((it) => [it, this.#graph.needsOf(it)]));
    this.#pruning = new Pruning(this.#graph, inventories, project.objects, context.trial);
  }

  async run(): Promise<Reconciled> {
    this.#reportCycles();
    this.#noteDeletions(await this.#pruning.pruneProject(this.#options.prunesProject));
    while (await this.#advance());
    for (const { object, description, delivery } of await listRecovered(
      this.#blocking,
      this.#trial,
    ))
      this.#problems.push(
        problemOf(impossibleOrderRule, {
          object,
          message: `it needs an object of a delivery that waits until ${delivery.key} is healthy: ${description}`,
          advice: '; deliver that object earlier, or remove the dependency',
        }),
      );
    return {
      results: this.#results,
      errors: this.#errors,
      problems: this.#problems,
      explainHeldBack: (delivery) => this.#explainHeldBack(delivery),
    };
  }

  /** Takes the safest step that is possible. Resolves to false if there is none. */
  async #advance(): Promise<boolean> {
    this.#trial.settings.signal?.throwIfAborted();
    const startable = this.#graph.all.filter(
      (it) => !this.#results.has(it) && this.#isStartable(it),
    );
    const healthy = startable.filter((it) => this.#pendingHealthChecksOf(it).length === 0);
    const provided = healthy.filter((it) => this.#unmetNeedsOf(it).length === 0);
    if (provided.length > 0) return this.#reconcileAll(provided);
    const retries = [...this.#appliedCountAtFailure].filter(
      ([, count]) => count < this.#appliedCount,
    );
    if (retries.length > 0) return this.#reconcileAll(retries.map(([delivery]) => delivery));

    const unready = new Map<Delivery, UnreadyWorkload[]>();
    for (const delivery of new Set(startable.flatMap((it) => this.#pendingHealthChecksOf(it)))) {
      const workloads = await waitForHealth(this.#trial, this.#graph.healthChecksOf(delivery));
      unready.set(delivery, workloads);
      if (workloads.length === 0) this.#passedHealthChecks.add(delivery);
    }
    if ([...unready.values()].some((it) => it.length === 0)) return true;
    if (healthy.length > 0) {
      for (const delivery of healthy) await this.#meetNeeds(delivery);
      return this.#reconcileAll(healthy);
    }
    // The cause may lie in a source that was not rendered, so the dependents are still checked.
    for (const [delivery, workloads] of unready) {
      this.#blocking.push(...workloads.map((it) => ({ ...it, delivery })));
      this.#passedHealthChecks.add(delivery);
    }
    return unready.size > 0;
  }

  /** The dependencies within a cycle are ignored, so that its deliveries are still checked. */
  #prerequisitesOf(delivery: Delivery): Delivery[] {
    return this.#graph.awaitedBy(delivery).filter((it) => !this.#graph.precedes(delivery, it));
  }

  #isStartable(delivery: Delivery): boolean {
    const hasSucceeded = (it: Delivery): boolean =>
      (this.#results.get(it)?.type ?? 'failed') !== 'failed';
    return this.#isObjectApplied(delivery) && this.#prerequisitesOf(delivery).every(hasSucceeded);
  }

  /** Whether the server has accepted the delivery's own Flux or Argo CD object. */
  #isObjectApplied({ parent, key }: Delivery): boolean {
    const isRejectedBy = (errors: readonly StepError[]): boolean =>
      errors.some(
        (it) => it.type === 'object' && describeObject({ apiVersion: '', ...it.object }) === key,
      );
    if (parent === undefined) return !isRejectedBy(this.#options.project.errors);
    const result = this.#results.get(parent);
    if (result === undefined || result.type === 'hidden' || result.type === 'absent') return false;
    if (result.type !== 'failed') return true;
    return (
      parent.release === undefined && parent.errors.length === 0 && !isRejectedBy(result.errors)
    );
  }

  #explainHeldBack(delivery: Delivery): string {
    const failed = this.#graph.all.find(
      (it) => this.#results.get(it)?.type === 'failed' && this.#graph.precedes(it, delivery),
    );
    return failed === undefined
      ? 'it, or what it depends on, was not applied'
      : `it depends on ${failed.key}, which has failed`;
  }

  #pendingHealthChecksOf(delivery: Delivery): Delivery[] {
    if (!this.#hasWork(delivery)) return [];
    return this.#prerequisitesOf(delivery).filter((it) => !this.#passedHealthChecks.has(it));
  }

  #unmetNeedsOf(delivery: Delivery): Need[][] {
    const needs = this.#needs.get(delivery) ?? [];
    return needs.filter((choices) => !choices.some(({ provider }) => this.#results.has(provider)));
  }

  #digestOf({ release, digest }: Delivery): string | undefined {
    if (release === undefined) return digest;
    return release.digest + (release.followsCommits ? this.#context.repository.root : '');
  }

  #hasWork(delivery: Delivery): boolean {
    if (delivery.locations.length === 0 && delivery.errors.length === 0) return false;
    const inventory = this.#options.inventories.find(delivery);
    const digest = this.#digestOf(delivery);
    return (
      digest === undefined ||
      digest !== inventory?.appliedDigest ||
      delivery.errors.length > 0 ||
      delivery.release?.identity !== inventory.release?.identity
    );
  }

  #reportCycles(): void {
    for (const [first, ...others] of this.#graph.findCycles()) {
      const names = others.map(({ key }) => key).join(', ');
      const message = `it never starts, because it ${names === '' ? 'waits for itself' : `and ${names} wait for each other`}`;
      const advice =
        '; remove an entry of dependsOn, or the wait of the Kustomization that delivers it';
      this.#problems.push(
        problemOf(impossibleOrderRule, { object: first?.object, message, advice }),
      );
    }
  }

  /** Applies the CRDs and Namespaces whose own deliveries cannot run first. */
  async #meetNeeds(delivery: Delivery): Promise<void> {
    const trial = this.#trial;
    for (const choices of this.#unmetNeedsOf(delivery)) {
      const [need] = choices;
      if (need === undefined) continue;
      const { definition } = need;
      const isStandIn = isCrd(definition) && hasStandInCrd(trial, definedKindOf(definition));
      if (!isStandIn && (await findLive(trial, definition)) !== undefined) continue;
      // Argo CD can order the two with waves.
      const isImpossible = choices.every(({ provider }) =>
        this.#graph.precedes(delivery, provider),
      );
      if (isImpossible && delivery.policy.tool === 'Flux')
        this.#reportImpossibleNeed(delivery, need);
      await this.#create(definition);
    }
  }

  #reportImpossibleNeed({ object }: Delivery, { provider, definition }: Need): void {
    const { group, kind } = definedKindOf(definition);
    const isDeclared = this.#trial.settings.apis.some((api) => api.group === group);
    if (isCrd(definition) && (isDeclared || fluxGroup.test(group))) return;
    const needed = isCrd(definition)
      ? `the CRD of ${kind}`
      : `the Namespace ${definition.metadata.name ?? ''}`;
    this.#problems.push(
      problemOf(impossibleOrderRule, {
        object,
        // The set-up of a cluster often creates Namespaces by hand.
        severity: isCrd(definition) ? 'error' : 'warning',
        message: `it fails on a new cluster: it needs ${needed} from ${provider.key}, which starts only after it`,
        advice:
          '; move what needs it to a later Kustomization, or pass it with -f if your cluster starts with it',
      }),
    );
  }

  /** An error is ignored, because the delivery that has the object reports it. */
  async #create(definition: KubeObject): Promise<void> {
    const metadata = { ...definition.metadata };
    delete metadata.namespace;
    try {
      const options = { fieldManager: 'frontdesk', force: true };
      await this.#trial.cluster.adminClient(adminName).apply({ ...definition, metadata }, options);
      if (isCrd(definition))
        await waitUntilServed(this.#trial, definedKindOf(definition), definition);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
    }
  }

  /** Manifests come first, because only they are retried. Releases then run in parallel. */
  async #reconcileAll(deliveries: readonly Delivery[]): Promise<true> {
    const withManifests = deliveries.filter(({ release }) => release === undefined);
    for (const delivery of withManifests) await this.#reconcile(delivery);
    if (withManifests.length > 0) return true;
    // Two releases that create the same object would race, so the second waits for the next round.
    const { keyOf } = this.#options.inventories;
    const takenKeys = new Set<string>();
    const batch = deliveries.filter(({ objects }) => {
      const keys = objects.map(keyOf);
      const isFree = !keys.some((key) => takenKeys.has(key));
      if (isFree) for (const key of keys) takenKeys.add(key);
      return isFree;
    });
    await inParallel(batch, (delivery) => this.#reconcile(delivery), maxParallelPrograms);
    const hasUpgraded = batch.some((it) => this.#results.get(it)?.unappliedCrds !== undefined);
    // A chart may have dropped a Flux object.
    if (hasUpgraded) this.#noteDeletions(await this.#pruning.finalize());
    return true;
  }

  async #reconcile(delivery: Delivery): Promise<void> {
    const result = await this.#apply(delivery);
    this.#results.set(delivery, result);
    if (result.type === 'applied') this.#appliedCount += 1;
    const isRetried = result.errors.some(({ type }) => type === 'object') && !delivery.release;
    if (isRetried) this.#appliedCountAtFailure.set(delivery, this.#appliedCount);
    else this.#appliedCountAtFailure.delete(delivery);
  }

  async #apply(delivery: Delivery): Promise<DeliveryResult> {
    const trial = this.#trial;
    const { release, createdNamespace } = delivery;
    if (this.#options.knownFailures.has(delivery)) return { ...unchanged, type: 'failed' };
    // An annotation may have kept the object from being applied, or its Namespace has been deleted.
    if ((await findLive(trial, delivery.manifest)) === undefined)
      return { ...unchanged, type: 'absent' };
    const hasWork = this.#hasWork(delivery);
    const inventory = this.#options.inventories.open(delivery);
    if (!hasWork) return unchanged;
    const errors = delivery.errors.map((error) => ({ ...error, isFromSource: true }));
    if (errors.length > 0) return { type: 'failed', errors, problems: [] };
    // A controller would retry until the webhooks of earlier deliveries are ready.
    trial.settledTimesMs.push(trial.clock.monotonic());
    const namespace =
      createdNamespace === undefined ? undefined : namespaceObject(createdNamespace);
    if (namespace && (await findLive(trial, namespace)) === undefined)
      await this.#create(namespace);
    const result = await (release ? this.#deploy(delivery, release) : this.#sync(delivery));
    const isComplete = result.type === 'applied' && (result.unapplied ?? []).length === 0;
    inventory.appliedDigest = isComplete ? this.#digestOf(delivery) : undefined;
    return result;
  }

  async #deploy(delivery: Delivery, release: FluxRelease): Promise<DeliveryResult> {
    const trial = this.#trial;
    const inventory = this.#options.inventories.open(delivery);
    if (inventory.release !== undefined && inventory.release.identity !== release.identity) {
      const errors = await uninstallReleases([inventory.release], trial);
      if (errors.length > 0) return { type: 'failed', errors, problems: [] };
      inventory.release = undefined;
      await waitForDeletions(trial);
    }
    const { failedInstallation } = inventory;
    if (failedInstallation?.release !== undefined)
      await forgetFailedRelease(failedInstallation.release, failedInstallation.objects, trial);
    const verb = inventory.release === undefined ? 'install' : 'upgrade';
    const { errors, unappliedCrds } = await deployRelease(
      release,
      verb,
      delivery.objects,
      this.#context,
    );
    const hasFailed = errors.length > 0;
    inventory.failedInstallation = hasFailed && verb === 'install' ? delivery : undefined;
    if (!hasFailed) inventory.release = release;
    const upgrade = verb === 'upgrade' ? { unappliedCrds } : {};
    const isHidden = ({ message }: StepError): boolean =>
      release.hiddenFields.length > 0 &&
      isAboutHiddenValue(message.split('\nto see ')[0] ?? '', release.hiddenFields);
    if (!hasFailed || !errors.every(isHidden))
      return { type: hasFailed ? 'failed' : 'applied', errors, problems: [], ...upgrade };
    const problems = errors.map(({ message }) =>
      problemOf(deliveryFailedRule, {
        object: delivery.object,
        message,
        evidence: hiddenValuePrefix,
      }),
    );
    return { type: 'hidden', errors: [], problems };
  }

  async #sync(delivery: Delivery): Promise<DeliveryResult> {
    const { inventories } = this.#options;
    const { policy, manifests, omissions = [] } = delivery;
    const outcome = await applyDelivery(delivery, this.#trial);
    const inventory = inventories.open(delivery);
    const current = new Map(
      manifests
        .filter(({ object }) => policy.applyOptionsOf(object).hook === undefined)
        .map(({ object }) => [inventories.keyOf(object), object]),
    );
    const dropped = [...inventory.objects].flatMap(([key, object]) =>
      current.has(key) ? [] : object,
    );
    // Nothing is pruned after a failure, or if a source that was not rendered may have the object.
    const isComplete = outcome.errors.length === 0 && omissions.length === 0;
    inventory.objects = isComplete ? current : new Map([...inventory.objects, ...current]);
    if (isComplete && dropped.length > 0)
      this.#noteDeletions(await this.#pruning.prune(delivery, dropped));
    return { ...outcome, type: outcome.errors.length > 0 ? 'failed' : 'applied' };
  }

  /** Lets each delivery that still has a deleted object apply it again. */
  #noteDeletions({ keys, errors }: Deletions): void {
    const { inventories } = this.#options;
    this.#errors.push(...errors);
    if (keys.length === 0) return;
    const deletedKeys = new Set(keys);
    for (const delivery of this.#graph.all) {
      const objects = [delivery.manifest, ...delivery.objects];
      const isAffected = objects.some((it) => deletedKeys.has(inventories.keyOf(it)));
      if (!isAffected || this.#results.get(delivery)?.type === 'failed') continue;
      this.#results.delete(delivery);
      const inventory = inventories.find(delivery);
      if (inventory !== undefined) inventory.appliedDigest = undefined;
    }
  }
}
