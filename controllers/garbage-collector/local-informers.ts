// Watches every deletable resource that this server stores, including those that CRDs add.
import type { Resource } from '../../apiserver/kinds/resource.ts';
import type { Informer, InformerEvent } from '../../apiserver/storage/informer.ts';
import { stopOnAbort } from '../framework/leader-election.ts';
import {
  absent,
  findKeyIn,
  unknown,
  unreadableReason,
  type Absent,
  type Unknown,
} from '../framework/lookup.ts';
import type { ControllerContext } from '../framework/types.ts';
import { resourceId, type AnyResource } from './item.ts';

export interface LocalInformersDeps extends Pick<ControllerContext, 'api' | 'signal'> {
  readonly onChange: (resource: Resource, change: InformerEvent) => void;
  /** Called when objects of the resource have stopped being unknown. */
  readonly onKnown: (resource: Resource) => void;
}

interface Watched {
  readonly resource: Resource;
  readonly informer: Informer;
}

export class LocalInformers {
  readonly #deps: LocalInformersDeps;
  /** By resource ID. */
  readonly #watched = new Map<string, Watched>();
  /** The registry's generation at the last scan for new resources. */
  #generation = 0;

  constructor(deps: LocalInformersDeps) {
    this.#deps = deps;
  }

  start(): void {
    const { api, signal } = this.#deps;
    stopOnAbort(signal, api.resources.onChange(this.#watchNewResources));
    this.#watchNewResources();
  }

  /** Resolves when each resource has been listed once. */
  async synced(): Promise<void> {
    await Promise.all([...this.#watched.values()].map(({ informer }) => informer.synced));
  }

  /** Returns true if a list of the resource is in progress, which `onKnown` will follow. */
  isListing(resource: AnyResource): boolean {
    return this.#watched.get(resourceId(resource))?.informer.isSynced === false;
  }

  /** Looks for served objects that have not been reported, in one namespace or anywhere. */
  findUnseen(namespace: string | undefined): Absent | Unknown {
    if (this.#generation !== this.#deps.api.resources.generation) this.#watchNewResources();
    for (const [id, { resource, informer }] of this.#watched) {
      if (namespace !== undefined && resource.scope === 'Cluster') continue;
      if (!informer.isSynced) return unknown(`the list of ${id} is incomplete`);
      const key = findKeyIn(namespace, informer.unreadablePaths());
      if (key !== undefined) return unknown(unreadableReason(resource.kind, key));
    }
    return absent;
  }

  readonly #watchNewResources = (): void => {
    const { api, signal } = this.#deps;
    if (signal.aborted) return;
    this.#generation = api.resources.generation;
    for (const resource of api.resources.all())
      if (isDeletable(resource) && !this.#watched.has(resourceId(resource))) this.#watch(resource);
  };

  #watch(resource: Resource): void {
    const { api, signal, onChange, onKnown } = this.#deps;
    const id = resourceId(resource);
    let served = resource;
    // A change of the CRD replaces the resource. Only a new CRD can have another scope.
    const find = (): Resource | undefined => {
      const current = api.resources
        .all()
        .find(
          (each) => resourceId(each) === id && isDeletable(each) && each.scope === served.scope,
        );
      served = current ?? served;
      return current;
    };
    const informer = api.watchResource(find, {
      signal,
      onChange: (change) => {
        onChange(served, change);
      },
      onKnown: () => {
        onKnown(served);
      },
    });
    this.#watched.set(id, { resource, informer });
    void informer.ended.then(() => {
      // After the term, the stopped informer must keep its resource unknown.
      if (signal.aborted) return;
      this.#watched.delete(id);
      // The resource may already be served again.
      this.#watchNewResources();
      onKnown(served);
    });
  }
}

const isDeletable = ({ virtual, verbs }: Resource): boolean => !virtual && verbs.includes('delete');
