// Maintains an APIService for each group version that a CRD serves, like kube-apiserver's
// crd-autoregister controller. APIServices created by clients are left alone. Each write is
// conditional on the CRDs that it was based on, because a cluster reset can restore them at any
// time.
import { notFound } from '../../apimachinery/api-error.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import type { LocalClient } from '../../apimachinery/local-client-types.js';
import { formatTime } from '../../apimachinery/time.js';
import {
  customApiService,
  managedLabel,
  type GroupVersion,
} from '../../kinds/apiregistration/local-api-services.js';
import { child } from '../../kinds/validation/field-accessors.js';
import { readDefinition } from '../../crd/crd.js';
import { cacheOf, type RestDeps } from '../../rest/rest-deps.js';
import { unchanged, type Guard, type KeyCondition } from '../../storage/preconditions.js';
import { inform } from '../../storage/informer.js';
import type { ControllerContext } from '../framework/types.js';
import { ownClient, unlessGone } from '../framework/client.js';
import { WorkQueue } from '../framework/work-queue.js';
import { nothingNewer, type ToldDefinitions } from './observed-crds.js';

interface Serving {
  /** The CRD's revision. */
  readonly revision: number;
  /** The names of the APIServices that the CRD needs. */
  readonly names: ReadonlySet<string>;
}

export class CrdApiServices {
  readonly #rest: RestDeps;
  readonly #told: ToldDefinitions;
  readonly #queue: WorkQueue<GroupVersion>;
  /** Keyed by CRD name. */
  readonly #serving = new Map<string, Serving>();

  constructor(context: ControllerContext, told: ToldDefinitions) {
    this.#rest = context.rest;
    this.#told = told;
    const settle = async (served: GroupVersion): Promise<void> => {
      await told.synced();
      await this.#settle(served);
    };
    this.#queue = new WorkQueue(settle, context);
    this.#followServices(context);
  }

  /** Handles a CRD change. `object` is undefined if the CRD was deleted. */
  look(name: string, object: KubeObject | undefined, revision = 0): void {
    const before = this.#serving.get(name)?.names ?? new Set();
    const served = object === undefined ? [] : servedBy(object);
    const now = new Set(served.map(nameOf));
    if (object === undefined) this.#serving.delete(name);
    else this.#serving.set(name, { revision, names: now });
    for (const one of now) if (!before.has(one)) this.#add(one);
    for (const one of before) if (!now.has(one)) this.#add(one);
  }

  /**
   * Watches APIServices, to remove those orphaned while there was no leader and to recreate deleted
   * ones.
   */
  #followServices(context: ControllerContext): void {
    const { catalog } = this.#rest;
    inform({
      ...context,
      cache: () => {
        const row = catalog.find('apiregistration.k8s.io', 'v1', 'apiservices');
        return row && cacheOf(this.#rest, row);
      },
      tell: ({ path, before, after }) => {
        if (before === undefined || after === undefined) this.#add(path);
      },
    });
  }

  #add(name: string): void {
    const dot = name.indexOf('.');
    this.#queue.add(name, { version: name.slice(0, dot), group: name.slice(dot + 1) });
  }

  async #settle(served: GroupVersion): Promise<void> {
    const name = nameOf(served);
    const isNeeded = this.#definitionFor(name) !== undefined;
    const asDecided = (): readonly Guard[] => [this.#asDecided(name, isNeeded)];
    const client = ownClient(this.#rest, 'crd-autoregister', asDecided);
    if (isNeeded) {
      await make(client, customApiService(served, formatTime(this.#rest.clock.now())));
      return;
    }
    const service = { apiVersion: 'apiregistration.k8s.io/v1', kind: 'APIService', name };
    const found = await unlessGone(client.get(service));
    if (found?.metadata.labels?.[managedLabel] !== 'true') return;
    const { uid } = found.metadata;
    await unlessGone(client.delete(service, { preconditions: { uid } }));
  }

  /** Returns the key and revision of any CRD that serves the APIService's group version. */
  #definitionFor(service: string): KeyCondition | undefined {
    for (const [name, { names, revision }] of this.#serving) {
      if (!names.has(service)) continue;
      return { key: this.#rest.layout.key(this.#told.resource, undefined, name), revision };
    }
    return undefined;
  }

  /**
   * Builds the precondition for each write attempt. Throws if the decision is out of date; the
   * change that invalidated it has already queued another reconcile.
   */
  #asDecided(service: string, isNeeded: boolean): Guard {
    const definition = this.#definitionFor(service);
    if (isNeeded !== (definition !== undefined)) throw notFound(this.#told.resource, service);
    return unchanged(definition ?? nothingNewer(this.#rest, this.#told));
  }
}

async function make(client: LocalClient, service: KubeObject): Promise<void> {
  await unlessGone(client.create(service)); // A conflict means that it already exists.
  const tell = (found: KubeObject): boolean => {
    const isOurs = found.metadata.labels?.[managedLabel] === 'true';
    if (!isOurs || child(found, 'status')?.['conditions'] !== undefined) return false;
    found['status'] = service['status'];
    return true;
  };
  await unlessGone(client.change(service, tell, { subresource: 'status' }));
}

const nameOf = ({ group, version }: GroupVersion): string => `${version}.${group}`;

function servedBy(object: KubeObject): GroupVersion[] {
  const { group, versions } = readDefinition(object);
  return versions
    .filter(({ isServed }) => isServed)
    .map(({ name: version }) => ({ group, version }));
}
