// Decides which objects an upgrade deletes. An object that moves to another delivery survives only if
// that one is certain to apply it first. Otherwise the two race, and this takes the worse outcome.
import type { KubeObject } from '../../../../../apiserver/apimachinery/kube-object.ts';
import { append } from '../../../../../runtime/collections/collections.ts';
import { pluralize } from '../../../../../runtime/text/pluralize.ts';
import type { Trial } from '../../../trial/trial.ts';
import type { Delivery } from '../../../../repository/model/delivery.ts';
import type { DeliveryGraph } from './delivery-graph.ts';
import type { AdoptionCheck, Deletions, Inventories } from './inventories.ts';

/** Whether an annotation or a label keeps Flux or Argo CD from pruning the object. */
function isProtected({ metadata }: KubeObject): boolean {
  const settings = { ...metadata.labels, ...metadata.annotations };
  return (
    settings['kustomize.toolkit.fluxcd.io/prune'] === 'disabled' ||
    /\bPrune=(false|confirm)\b/.test(settings['argocd.argoproj.io/sync-options'] ?? '')
  );
}

const concat = (a: Deletions, b: Deletions): Deletions => ({
  keys: [...a.keys, ...b.keys],
  errors: [...a.errors, ...b.errors],
});

/** Objects are identified by `Inventories.keyOf`. */
export class Pruning {
  readonly #graph: DeliveryGraph;
  readonly #inventories: Inventories;
  readonly #trial: Trial;
  readonly #projectKeys: ReadonlySet<string>;
  /** The deliveries that have each object in the new version. */
  readonly #declarers = new Map<string, Delivery[]>();
  /** The objects that each delivery had before this version. */
  readonly #earlierKeys = new Map<Delivery, ReadonlySet<string>>();

  /** `projectObjects` are the project's own manifests, which are applied before any delivery. */
  constructor(
    graph: DeliveryGraph,
    inventories: Inventories,
    projectObjects: readonly KubeObject[],
    trial: Trial,
  ) {
    this.#graph = graph;
    this.#inventories = inventories;
    this.#trial = trial;
    this.#projectKeys = new Set(projectObjects.map(inventories.keyOf));
    for (const delivery of graph.all) {
      this.#earlierKeys.set(delivery, new Set(inventories.find(delivery)?.objects.keys()));
      for (const object of delivery.objects)
        append(this.#declarers, inventories.keyOf(object), delivery);
    }
  }

  /** Deletes the objects that have left a delivery, as far as its policy allows. */
  async prune(delivery: Delivery, dropped: readonly KubeObject[]): Promise<Deletions> {
    const isAdopted = this.#adoptionCheckFor(delivery);
    let keptCount = 0;
    const deletions = await this.#inventories.delete(dropped, (live, key) => {
      if (isAdopted(key)) return false;
      const isPruned = delivery.policy.prunes(live, delivery.manifests.length);
      if (!isPruned && !this.#declarers.has(key)) keptCount += 1;
      return isPruned;
    });
    if (keptCount > 0)
      this.#trial.stepLog.notChecked.push(
        `the deletion of ${pluralize(keptCount, 'object')} that ${delivery.key} no longer has, and does not prune`,
      );
    return concat(deletions, await this.finalize(delivery));
  }

  /**
   * Removes the deliveries whose objects have left the project's own manifests.
   * @param candidates The earlier manifests that are deleted here, as after `flux bootstrap`.
   */
  async pruneProject(candidates: readonly KubeObject[]): Promise<Deletions> {
    const { all } = this.#inventories;
    if (all.length === 0) return { keys: [], errors: [] };

    const isDelivered = (key: string): boolean =>
      this.#declarers.has(key) || all.some(({ objects }) => objects.has(key));
    const deletions = await this.#inventories.delete(
      candidates,
      (live, key) => !this.#projectKeys.has(key) && !isDelivered(key) && !isProtected(live),
    );
    return concat(deletions, await this.finalize());
  }

  /** Removes the deliveries of deleted objects. `pruner` is the delivery that has deleted them. */
  finalize(pruner?: Delivery): Promise<Deletions> {
    return this.#inventories.finalize(this.#adoptionCheckFor(pruner));
  }

  #adoptionCheckFor(pruner: Delivery | undefined): AdoptionCheck {
    // Helm leaves the labels by which a Kustomization recognizes its objects.
    const appliesFirst = (other: Delivery): boolean =>
      pruner !== undefined &&
      (other === pruner || (other.release === undefined && this.#graph.precedes(other, pruner)));
    return (key) =>
      this.#projectKeys.has(key) ||
      (this.#declarers.get(key) ?? []).some(
        (other) => appliesFirst(other) || this.#earlierKeys.get(other)?.has(key) === true,
      );
  }
}
