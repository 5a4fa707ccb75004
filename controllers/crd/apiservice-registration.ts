// Maintains an APIService for each group version that a CRD serves, like kube-apiserver's
// crd-autoregister controller. APIServices created by clients are left alone. Each write is
// conditional on the CRDs that it was based on, because a cluster reset can restore them at any
// time.
import { notFound } from '../../apiserver/apimachinery/api-error.ts';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import type { LocalClient } from '../../apiserver/apimachinery/local-client-types.ts';
import { formatTime } from '../../apiserver/apimachinery/time.ts';
import {
  customApiService,
  autoManagedLabel,
  type GroupVersion,
} from '../../apiserver/kinds/apiregistration/local-api-services.ts';
import { getObject } from '../../apiserver/apimachinery/field-accessors.ts';
import { parseCrd } from '../../apiserver/crd/crd.ts';
import {
  requireUnchanged,
  type WritePrecondition,
  type KeyCondition,
} from '../../apiserver/storage/preconditions.ts';
import type { ControllerContext } from '../framework/types.ts';
import { loopbackClient, ignoreNotFoundOrConflict } from '../framework/client.ts';
import { WorkQueue } from '../../runtime/concurrency/work-queue.ts';
import { noNewerCrds, type ObservedCrds } from './observed-crds.ts';
import type { ControllerApi } from '../framework/controller-api.ts';
import { listerFor } from '../framework/listed-kinds.ts';

interface CrdEntry {
  readonly revision: number;
  /** The names of the APIServices that the CRD needs. */
  readonly names: ReadonlySet<string>;
}

export class CrdApiServiceRegistrar {
  readonly #api: ControllerApi;
  readonly #observed: ObservedCrds;
  readonly #queue: WorkQueue<GroupVersion>;
  /** Keyed by CRD name. */
  readonly #crds = new Map<string, CrdEntry>();

  constructor(context: ControllerContext, observed: ObservedCrds) {
    this.#api = context.api;
    this.#observed = observed;
    const reconcile = async (served: GroupVersion): Promise<void> => {
      await observed.synced(served.group);
      await this.#reconcile(served);
    };
    this.#queue = new WorkQueue(reconcile, context);
    this.#watchApiServices(context);
  }

  /** Handles a CRD change. `object` is undefined if the CRD was deleted. */
  onCrdChange(name: string, object: KubeObject | undefined, revision = 0): void {
    const before = this.#crds.get(name)?.names ?? new Set();
    const served = object === undefined ? [] : servedGroupVersions(object);
    const after = new Set(served.map(apiServiceName));
    if (object === undefined) this.#crds.delete(name);
    else this.#crds.set(name, { revision, names: after });
    for (const service of after) if (!before.has(service)) this.#enqueue(service);
    for (const service of before) if (!after.has(service)) this.#enqueue(service);
  }

  /**
   * Watches APIServices, to remove those orphaned while there was no leader and to recreate deleted
   * ones.
   */
  #watchApiServices({ api, signal }: ControllerContext): void {
    listerFor(api, 'APIService').watch({
      signal,
      onChange: ({ path, before, after }) => {
        if (before === undefined || after === undefined) this.#enqueue(path);
      },
    });
  }

  #enqueue(name: string): void {
    const dot = name.indexOf('.');
    this.#queue.add(name, { version: name.slice(0, dot), group: name.slice(dot + 1) });
  }

  async #reconcile(served: GroupVersion): Promise<void> {
    const name = apiServiceName(served);
    const isNeeded = this.#findServingCrd(name) !== undefined;
    const preconditions = (): readonly WritePrecondition[] => [
      this.#buildPrecondition(name, isNeeded),
    ];
    const client = loopbackClient(this.#api, 'crd-autoregister', preconditions);
    if (isNeeded) {
      await ensureApiService(client, customApiService(served, formatTime(this.#api.clock.now())));
      return;
    }
    const service = { apiVersion: 'apiregistration.k8s.io/v1', kind: 'APIService', name };
    const found = await ignoreNotFoundOrConflict(client.get(service));
    if (found?.metadata.labels?.[autoManagedLabel] !== 'true') return;
    const { uid } = found.metadata;
    await ignoreNotFoundOrConflict(client.delete(service, { preconditions: { uid } }));
  }

  /** Returns the key and revision of any CRD that serves the APIService's group version. */
  #findServingCrd(service: string): KeyCondition | undefined {
    for (const [name, { names, revision }] of this.#crds) {
      if (!names.has(service)) continue;
      return {
        key: this.#api.storage.layout.key(this.#observed.resource, undefined, name),
        revision,
      };
    }
    return undefined;
  }

  /**
   * Builds the precondition for each write attempt. Throws if the decision is out of date; the
   * change that invalidated it has already queued another reconcile.
   */
  #buildPrecondition(service: string, isNeeded: boolean): WritePrecondition {
    const crd = this.#findServingCrd(service);
    if (isNeeded !== (crd !== undefined)) throw notFound(this.#observed.resource, service);
    return requireUnchanged(crd ?? noNewerCrds(this.#api, this.#observed));
  }
}

async function ensureApiService(client: LocalClient, service: KubeObject): Promise<void> {
  await ignoreNotFoundOrConflict(client.create(service)); // A conflict means that it already exists.
  const setInitialStatus = (found: KubeObject): boolean => {
    const isManaged = found.metadata.labels?.[autoManagedLabel] === 'true';
    if (!isManaged || getObject(found, 'status')?.['conditions'] !== undefined) return false;
    found['status'] = service['status'];
    return true;
  };
  await ignoreNotFoundOrConflict(
    client.change(service, setInitialStatus, { subresource: 'status' }),
  );
}

const apiServiceName = ({ group, version }: GroupVersion): string => `${version}.${group}`;

function servedGroupVersions(object: KubeObject): GroupVersion[] {
  const { group, versions } = parseCrd(object);
  return versions
    .filter(({ isServed }) => isServed)
    .map(({ name: version }) => ({ group, version }));
}
