// Finds the owner of a reference that is invalid because the owner is in another namespace. The
// result only explains a decision. See "Owners and dependents" in the Kubernetes documentation.
import type { OwnerReference } from '../../apiserver/apimachinery/kube-object.ts';
import { keyFor } from '../../apiserver/apimachinery/object-key.ts';
import { yieldBeforeItem } from '../../runtime/scheduler/yield.ts';
import { anyVersion } from '../framework/controller-api.ts';
import { listerFor } from '../framework/listed-kinds.ts';
import type { ControllerContext } from '../framework/types.ts';
import { findOwnerResource, isAggregated, type Item } from './item.ts';
import { tryReadMetadata } from './owner-references.ts';

const maxAbsentUids = 10_000;

export class ForeignOwners {
  readonly #context: ControllerContext;
  /** The owners that are in no namespace. This saves the search in an ordinary deletion. */
  readonly #absentUids = new Set<string>();

  constructor(context: ControllerContext) {
    this.#context = context;
  }

  markAbsent(uid: string): void {
    if (this.#absentUids.size >= maxAbsentUids) this.#absentUids.clear();
    this.#absentUids.add(uid);
  }

  /** Returns true if this server stores the owner in a namespace other than the dependent's. */
  async isForeign(dependent: Item, reference: OwnerReference): Promise<boolean> {
    if (this.#absentUids.has(reference.uid)) return false;
    const { api } = this.#context;
    const resource = findOwnerResource(this.#context, reference);
    if (resource?.scope !== 'Namespaced' || isAggregated(resource)) return false;
    const owners = api.lister(resource);
    await owners.sync();
    for (const { name } of await listerFor(api, 'Namespace').list(undefined, anyVersion)) {
      const owner = owners.getCached(keyFor(name, reference.name));
      if (owner.state !== 'present') continue;
      await yieldBeforeItem(owner.value.sizeBytes);
      if (tryReadMetadata(owner.value)?.uid === reference.uid) return name !== dependent.namespace;
    }
    this.markAbsent(reference.uid);
    return false;
  }
}

export const foreignOwnerMessage = (
  { namespace = '' }: Item,
  { apiVersion, kind, name, uid }: OwnerReference,
): string =>
  `ownerRef [${apiVersion}/${kind}, namespace: ${namespace}, name: ${name}, uid: ${uid}] does not exist in namespace "${namespace}"`;
