// Remembers what each delivery has put into the cluster, and deletes what Flux or Argo CD would: an
// object that has left a delivery, and everything of a delivery whose own object has been deleted.
// https://fluxcd.io/flux/components/kustomize/kustomizations/#prune
import { ApiError } from '../../../../../apiserver/apimachinery/api-error.ts';
import type { KubeObject } from '../../../../../apiserver/apimachinery/kube-object.ts';
import { groupKindOf } from '../../../../group-kind.ts';
import type { Trial } from '../../../trial/trial.ts';
import type { StepError } from '../../step.ts';
import { deleteObject, findLive } from './apply-objects.ts';
import { gitOpsKindOf } from '../../../../repository/clusters/collect-deliveries.ts';
import { targetOfObject } from './delivery-graph.ts';
import type { FluxRelease, Delivery } from '../../../../repository/model/delivery.ts';
import { uninstallReleases } from './releases.ts';
import { waitForDeletions } from './waits.ts';

export interface Inventory {
  /** The version that was last reconciled, whose policy applies when it is deleted. */
  delivery: Delivery;
  /** The applied manifests, by `keyOf`. Helm keeps track of a release's objects itself. */
  objects: Map<string, KubeObject>;
  /** The release that is installed. */
  release?: FluxRelease | undefined;
  /** Set if the last installation of its release has failed, which leaves a record in the cluster. */
  failedInstallation?: Delivery | undefined;
  /** The digest of the version that was last applied without an error. */
  appliedDigest?: string | undefined;
}

/** Decides whether an object that is about to be deleted has been adopted by another delivery. */
export type AdoptionCheck = (key: string) => boolean;

export class Inventories {
  /** The oldest comes first. */
  readonly #byDelivery = new Map<string, Inventory>();
  readonly #trial: Trial;

  constructor(trial: Trial) {
    this.#trial = trial;
  }

  get all(): Inventory[] {
    return [...this.#byDelivery.values()];
  }

  /** Identifies an object in any version of its API. */
  readonly keyOf = (object: KubeObject): string => {
    const { kind, namespace = '', name } = this.#trial.nameOfManifest(object);
    return [groupKindOf(object).group, kind, namespace, name].join('/');
  };

  find(delivery: Delivery): Inventory | undefined {
    return this.#byDelivery.get(delivery.key);
  }

  /** Returns the delivery's inventory, which is empty at first. */
  open(delivery: Delivery): Inventory {
    const inventory = this.find(delivery) ?? { delivery, objects: new Map() };
    inventory.delivery = delivery;
    this.#byDelivery.set(delivery.key, inventory);
    return inventory;
  }

  /**
   * Deletes the objects that `isDeleted` selects by their live state, the newest first.
   * @returns The keys of the deleted objects, and an error for each that the server has refused.
   */
  async delete(
    objects: readonly KubeObject[],
    isDeleted: (live: KubeObject, key: string) => boolean,
  ): Promise<Deletions> {
    const deletions: Deletions = { keys: [], errors: [] };
    for (const object of objects.toReversed()) {
      const key = this.keyOf(object);
      const live = await findLive(this.#trial, object);
      if (live === undefined || !isDeleted(live, key)) continue;
      try {
        // `finalize` does the work of the controller for which such a finalizer waits.
        if (gitOpsKindOf(live) !== undefined && live.metadata.finalizers !== undefined)
          await this.#trial.client.patch(
            live,
            { metadata: { finalizers: null } },
            { type: 'merge' },
          );
        await deleteObject(this.#trial, live);
        deletions.keys.push(key);
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        if (error.code === 404) continue;
        const message = `${live.kind} ${live.metadata.name ?? ''} cannot be deleted: ${error.message}`;
        deletions.errors.push({ type: 'object', message, object: targetOfObject(live) });
      }
    }
    return deletions;
  }

  /** Removes each delivery whose object has been deleted, and in turn those that it had delivered. */
  async finalize(isAdopted: AdoptionCheck): Promise<Deletions> {
    const trial = this.#trial;
    const deletions: Deletions = { keys: [], errors: [] };
    for (;;) {
      await waitForDeletions(trial);
      const deleted: Inventory[] = [];
      for (const inventory of this.all.toReversed()) {
        const live = await findLive(trial, inventory.delivery.manifest);
        if (live === undefined || live.metadata.deletionTimestamp !== undefined)
          deleted.push(inventory);
      }
      if (deleted.length === 0) return deletions;
      const releases = deleted.flatMap(({ release }) => release ?? []);
      deletions.errors.push(...(await uninstallReleases(releases, trial)));
      for (const { delivery, objects, release } of deleted) {
        this.#byDelivery.delete(delivery.key);
        if ((delivery.omissions ?? []).length > 0)
          trial.stepLog.notChecked.push(
            `what the deletion of ${delivery.key} deletes, because it was not rendered`,
          );
        const { keys, errors } = await this.delete(
          [...objects.values()],
          (live, key) => delivery.policy.deletes(live) && !isAdopted(key),
        );
        const uninstalled = release === undefined ? [] : delivery.objects.map(this.keyOf);
        deletions.keys.push(this.keyOf(delivery.manifest), ...keys, ...uninstalled);
        deletions.errors.push(...errors);
      }
    }
  }
}

export interface Deletions {
  readonly keys: string[];
  readonly errors: StepError[];
}
