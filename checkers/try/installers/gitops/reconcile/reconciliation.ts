// Brings the cluster to one version of all deliveries, by taking the actions that next-action.ts
// chooses. A failure holds back only the deliveries that depend on it.
import { ApiError } from '../../../../../apiserver/apimachinery/api-error.ts';
import type { KubeObject } from '../../../../../apiserver/apimachinery/kube-object.ts';
import { adminName } from '../../../../../apiserver/pki/pki.ts';
import { isCrd } from '../../../../../client/apply/apply-order.ts';
import { inParallel } from '../../../../../runtime/concurrency/in-parallel.ts';
import { hiddenValuePrefix } from '../../../../repository/model/hidden-values.ts';
import { hasStandInCrd, waitUntilServed } from '../../../prerequisites/stand-ins.ts';
import { deliveryFailedRule, impossibleOrderRule } from '../../../rules/installation/deliveries.ts';
import { problemOf, type RuleProblem } from '../../../rules/rule.ts';
import type { Trial } from '../../../trial/trial.ts';
import type { StepError } from '../../step.ts';
import {
  maxParallelDeliveries,
  type Delivery,
  type FluxRelease,
} from '../../../../repository/model/delivery.ts';
import type { GitOpsContext } from '../trial-context.ts';
import { applyDelivery, findLive, listRecovered, type Outcome } from './apply-objects.ts';
import { definedKindOf, DeliveryGraph, namespaceObject, type Need } from './delivery-graph.ts';
import {
  isAttempted,
  type Attempted,
  type DeliveryState,
  type StateLookup,
} from './delivery-state.ts';
import type { Deletions, Inventories } from './inventories.ts';
import {
  chooseNextAction,
  explainHeldBack,
  unmetNeedsOf,
  type Action,
  type Progress,
} from './next-action.ts';
import { Pruning } from './pruning.ts';
import {
  deployRelease,
  forgetFailedRelease,
  isCausedBySubstitute,
  needsReinstallation,
  uninstallReleases,
} from './releases.ts';
import { waitForDeletions, waitForHealth } from './waits.ts';

export interface ReconciliationOptions {
  readonly inventories: Inventories;
  /** The project's own manifests, which have just been applied, and the errors of those. */
  readonly project: {
    readonly objects: readonly KubeObject[];
    readonly errors: readonly StepError[];
  };
  /** The project's earlier manifests that are deleted if it no longer has them. */
  readonly prunable: readonly KubeObject[];
  /** The deliveries that have failed with the same content, and are not tried again. */
  readonly knownFailures: ReadonlyMap<Delivery, Attempted>;
  /** Whether an error neither holds back other deliveries nor prevents pruning. */
  readonly toleratesError: (error: StepError, delivery: Delivery) => boolean;
}

/** Its `errors` and `problems` are those that belong to no single delivery. */
export interface Reconciled extends Outcome {
  readonly stateOf: StateLookup;
  /** The deliveries that were not held back. */
  readonly attempts: ReadonlyMap<Delivery, Attempted>;
}

const unchanged: Attempted = { type: 'unchanged', errors: [], problems: [] };

/** Flux cannot run without the CRDs of these groups, so every cluster with Flux has them. */
const fluxGroup = /\.toolkit\.fluxcd\.io$|^fluxcd\.controlplane\.io$/;

export class Reconciliation {
  readonly #context: GitOpsContext;
  readonly #trial: Trial;
  readonly #options: ReconciliationOptions;
  readonly #graph: DeliveryGraph;
  readonly #states = new Map<Delivery, DeliveryState>();
  readonly #errors: StepError[] = [];
  readonly #problems: RuleProblem[] = [];
  readonly #pruning: Pruning;
  readonly #progress: Progress;

  constructor(all: readonly Delivery[], context: GitOpsContext, options: ReconciliationOptions) {
    const { inventories, project } = options;
    this.#context = context;
    this.#trial = context.trial;
    this.#options = options;
    this.#graph = new DeliveryGraph(all);
    this.#progress = {
      graph: this.#graph,
      stateOf: this.#stateOf,
      hasWork: (delivery) => this.#hasWork(delivery),
      projectErrors: project.errors,
    };
    this.#pruning = new Pruning(this.#graph, inventories, project.objects, context.trial);
  }

  async run(): Promise<Reconciled> {
    this.#reportCycles();
    this.#noteDeletions(await this.#pruning.pruneProject(this.#options.prunable));
    let action: Action;
    do {
      this.#trial.settings.signal?.throwIfAborted();
      action = chooseNextAction(this.#progress);
      await this.#take(action);
    } while (action.type !== 'finish');
    await this.#reportImpossibleWaits();
    return {
      stateOf: this.#stateOf,
      attempts: this.#attempts,
      errors: this.#errors,
      problems: this.#problems,
    };
  }

  readonly #stateOf: StateLookup = (delivery) => this.#states.get(delivery) ?? { type: 'pending' };

  get #attempts(): Map<Delivery, Attempted> {
    return new Map(
      [...this.#states].flatMap(([delivery, state]) =>
        isAttempted(state) ? [[delivery, state]] : [],
      ),
    );
  }

  #update(delivery: Delivery, fields: Pick<Attempted, 'health' | 'retry'>): void {
    const state = this.#stateOf(delivery);
    if (isAttempted(state)) this.#states.set(delivery, { ...state, ...fields });
  }

  async #take({ type, deliveries }: Action): Promise<void> {
    switch (type) {
      case 'apply':
        return this.#reconcileAll(deliveries);
      case 'provide-and-apply':
        for (const delivery of deliveries) await this.#meetNeeds(delivery);
        return this.#reconcileAll(deliveries);
      case 'check-health':
        for (const delivery of deliveries) {
          const unready = await waitForHealth(this.#trial, this.#graph.healthChecksOf(delivery));
          this.#update(delivery, {
            health: { type: unready.length === 0 ? 'healthy' : 'unhealthy', unready },
          });
        }
        return;
      case 'waive-health':
        for (const [delivery, { health }] of this.#attempts)
          if (health !== undefined && deliveries.includes(delivery))
            this.#update(delivery, { health: { ...health, type: 'waived' } });
        return;
      case 'finish':
        for (const delivery of deliveries)
          this.#states.set(delivery, {
            type: 'held-back',
            reason: explainHeldBack(delivery, this.#progress),
          });
    }
  }

  /** Reports the workloads that have become ready only after the deliveries that wait for them. */
  async #reportImpossibleWaits(): Promise<void> {
    const waived = [...this.#attempts].flatMap(([delivery, { health }]) =>
      health?.type === 'waived' ? health.unready.map((it) => ({ ...it, delivery })) : [],
    );
    for (const { object, description, delivery } of await listRecovered(waived, this.#trial))
      this.#problems.push(
        problemOf(impossibleOrderRule, {
          object,
          message: `it needs an object of a delivery that waits until ${delivery.key} is healthy: ${description}`,
          advice: '; deliver that object earlier, or remove the dependency',
        }),
      );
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
    for (const choices of unmetNeedsOf(delivery, this.#progress)) {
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
    // With --base, this fails the run only if the running cluster lacks the definition too.
    const effect =
      this.#trial.settings.assumesBaseWorks === true
        ? 'it cannot be applied'
        : 'it fails on a new cluster';
    this.#problems.push(
      problemOf(impossibleOrderRule, {
        object,
        // The set-up of a cluster often creates Namespaces by hand.
        severity: isCrd(definition) ? 'error' : 'warning',
        message: `${effect}: it needs ${needed} from ${provider.key}, which starts only after it`,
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
  async #reconcileAll(deliveries: readonly Delivery[]): Promise<void> {
    const withManifests = deliveries.filter(({ release }) => release === undefined);
    for (const delivery of withManifests) await this.#reconcile(delivery);
    if (withManifests.length > 0) return;
    // Two releases that create the same object would race, so the second waits for the next round.
    const { keyOf } = this.#options.inventories;
    const takenKeys = new Set<string>();
    const batch = deliveries.filter(({ objects }) => {
      const keys = objects.map(keyOf);
      const isFree = !keys.some((key) => takenKeys.has(key));
      if (isFree) for (const key of keys) takenKeys.add(key);
      return isFree;
    });
    await inParallel(batch, (delivery) => this.#reconcile(delivery), maxParallelDeliveries);
    const hasUpgraded = batch.some((it) => this.#attempts.get(it)?.unappliedCrds !== undefined);
    // A chart may have dropped a Flux object.
    if (hasUpgraded) this.#noteDeletions(await this.#pruning.finalize());
  }

  async #reconcile(delivery: Delivery): Promise<void> {
    const attempt = await this.#apply(delivery);
    const result = { isTolerated: this.#tolerates(attempt, delivery), ...attempt };
    // Another delivery may have lacked one of the objects that were just applied.
    for (const [other, { health, retry }] of this.#attempts) {
      if (health?.type === 'unhealthy') this.#update(other, { health: undefined });
      if (retry !== undefined && result.type === 'applied') this.#update(other, { retry: 'due' });
    }
    const isRetried = result.errors.some(({ type }) => type === 'object') && !delivery.release;
    this.#states.set(delivery, isRetried ? { ...result, retry: 'waiting' } : result);
  }

  #tolerates({ errors }: Outcome, delivery: Delivery): boolean {
    return errors.every((error) => this.#options.toleratesError(error, delivery));
  }

  async #apply(delivery: Delivery): Promise<Attempted> {
    const trial = this.#trial;
    const { release, createdNamespace } = delivery;
    const known = this.#options.knownFailures.get(delivery);
    if (known !== undefined)
      return { ...unchanged, type: 'failed', isTolerated: known.isTolerated === true };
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

  async #deploy(delivery: Delivery, release: FluxRelease): Promise<Attempted> {
    const trial = this.#trial;
    const inventory = this.#options.inventories.open(delivery);
    if (inventory.release !== undefined && needsReinstallation(inventory.release, release)) {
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

    if (!hasFailed || !errors.every((it) => isCausedBySubstitute(it, delivery)))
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

  async #sync(delivery: Delivery): Promise<Attempted> {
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
    const isComplete = this.#tolerates(outcome, delivery) && omissions.length === 0;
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
      if (!isAffected || this.#stateOf(delivery).type === 'failed') continue;
      this.#states.set(delivery, { type: 'pending' });
      const inventory = inventories.find(delivery);
      if (inventory !== undefined) inventory.appliedDigest = undefined;
    }
  }
}
