// Records the objects of a run and their lifetimes, so that the checks also cover objects that are
// gone, such as Helm hooks. Times are those of `performance.now()`.
import { decodeUtf8 } from '../../runtime/utf8.js';
import { ApiError } from '../../apiserver/apimachinery/api-error.js';
import type { JsonObject } from '../../apiserver/apimachinery/kube-object.js';
import type { LocalClient } from '../../apiserver/apimachinery/local-client-types.js';
import {
  apiVersions,
  controllerOf,
  isTerminating,
  keyFor,
  type Observed,
} from '../../apiserver/kinds/objects.js';
import type { Resource } from '../../apiserver/kinds/resource.js';
import { getObjects, isSet } from '../../apiserver/apimachinery/field-accessors.js';
import type { RestReply, RestRequest } from '../../apiserver/rest/rest-request.js';
import type { RunningServer } from '../../cluster/server/server.js';
import { append } from '../append.js';
import type { ObjectName } from './rules.js';

export type AnyObject = Observed & JsonObject;

export interface Entry {
  /** The kind, followed by the group for a custom resource, as in `Certificate.cert-manager.io`. */
  readonly type: string;
  /** The latest state, or the last one before the deletion began. */
  object: AnyObject;
  /** The states that the user wrote, oldest first. */
  readonly versions: { readonly atMs: number; readonly object: AnyObject }[];
  /** Undefined for an object that the cluster started with. */
  readonly resource?: Resource;
  /** Whether the manifests or the command created the object, as opposed to a controller. */
  readonly isUserCreated: boolean;
  /** Whether Helm created it as a hook. */
  readonly isHook: boolean;
  readonly createdAtMs: number;
  /** When the user asked to delete it. */
  deletedAtMs?: number;
  isGone: boolean;
}

export const nameOf = ({ object: { apiVersion, kind, metadata } }: Entry): ObjectName => ({
  apiVersion,
  kind,
  namespace: metadata.namespace,
  name: metadata.name,
});

export const placeholderAnnotation = 'frontdesk.test/placeholder';

export const isPlaceholder = ({ metadata }: Observed): boolean =>
  metadata.annotations?.[placeholderAnnotation] !== undefined;

const builtInUser = /^system:(apiserver$|kube-|node:|serviceaccount:kube-system:)/;

/** The checks read these kinds even if no request wrote one. */
const baseKinds = {
  ...apiVersions,
  ClusterRole: 'rbac.authorization.k8s.io/v1',
  ClusterRoleBinding: 'rbac.authorization.k8s.io/v1',
  Event: 'v1',
  PriorityClass: 'scheduling.k8s.io/v1',
  Role: 'rbac.authorization.k8s.io/v1',
  RoleBinding: 'rbac.authorization.k8s.io/v1',
  ServiceAccount: 'v1',
};

/** A client that reads one of these resources can learn whether a Pod is ready. */
const readinessResources =
  /^(pods|deployments|(replica|stateful|daemon)sets|jobs|endpoint(slice)?s)$/;

const typeOf = ({ kind, group, isCustom }: Resource): string =>
  isCustom === true ? `${kind}.${group}` : kind;

export class History {
  /** The number of requests that the user has made. */
  requestCount = 0;
  /** The times at which the user checked the readiness of something. */
  readonly waitTimesMs: number[] = [];
  onCreate: ((entry: Entry) => void) | undefined;
  /** Returns the other names that kubectl accepts for a kind. */
  readonly aliasesOf: (kind: string) => string[];
  readonly #byUid = new Map<string, Entry>();
  /** The keys are `type` and `namespace/type`. Each list is in the order of creation. */
  readonly #byType = new Map<string, Entry[]>();
  readonly #kinds = new Map(
    Object.entries(baseKinds).map(([kind, apiVersion]) => [kind, { apiVersion, kind }]),
  );

  constructor(server: RunningServer) {
    this.aliasesOf = (kind) =>
      server
        .resources()
        .filter((resource) => resource.kind === kind)
        .flatMap(({ singular, plural, shortNames, group }) => [
          plural,
          ...shortNames,
          `${singular}.${group}`,
          `${plural}.${group}`,
        ]);
    server.observeWrites((request, pending) => {
      const isUser = this.#countIfUser(request);
      const { resource, namespace, name, verb } = request;
      if (resource.virtual || resource.kind === 'Event' || request.query.has('dryRun')) return;
      if (isUser && verb === 'delete' && name !== undefined) {
        const scope = resource.scope === 'Namespaced' ? namespace : undefined;
        const entry = this.named(typeOf(resource), scope, name).at(-1);
        if (entry !== undefined) entry.deletedAtMs ??= performance.now();
      }
      pending.then(this.#recordWrite.bind(this, request, isUser), () => undefined);
    });
    server.observeReads((request, pending) => {
      if (!this.#countIfUser(request) || !readinessResources.test(request.resource.plural)) return;
      pending.then(
        () => this.waitTimesMs.push(performance.now()),
        () => undefined,
      );
    });
  }

  /** All entries, in the order of creation. */
  get entries(): Entry[] {
    return [...this.#byUid.values()];
  }

  /**
   * The user's objects that remain. A Job that its TTL has removed counts, so that the result does
   * not depend on how long the run takes.
   */
  get installed(): Entry[] {
    return this.entries.filter((entry) => {
      const { type, object, isUserCreated, isGone, deletedAtMs } = entry;
      if (!isUserCreated || !isGone) return isUserCreated;
      const { namespace, name } = object.metadata;
      const hasTtl = type === 'Job' && isSet(object, 'spec', 'ttlSecondsAfterFinished');
      const isFinished = getObjects(object, 'status', 'conditions').length > 0;
      return (
        hasTtl &&
        isFinished &&
        deletedAtMs === undefined &&
        this.named(type, namespace, name).at(-1) === entry
      );
    });
  }

  get customTypes(): string[] {
    return [...this.#kinds.keys()].filter((type) => type.includes('.'));
  }

  /** The entries of a type in one namespace, or in all of them. */
  list(type: string, namespace?: string): readonly Entry[] {
    return this.#byType.get(keyFor(namespace, type)) ?? [];
  }

  /** A name has several entries if its object was created again. */
  named(type: string, namespace: string | undefined, name: string): Entry[] {
    return this.list(type, namespace).filter(({ object }) => object.metadata.name === name);
  }

  get(uid: string | undefined): Entry | undefined {
    return this.#byUid.get(uid ?? '');
  }

  /** Returns the user's object that is or controls this one, such as the Deployment of a Pod. */
  rootOf(entry: Entry | undefined): Entry | undefined {
    // The limit ends a cycle of owner references.
    for (let depth = 0; entry !== undefined && depth < 8; depth++) {
      if (entry.isUserCreated) return entry;
      entry = this.get(controllerOf(entry.object)?.uid);
    }
    return undefined;
  }

  /** Reads the current state of the types, and notes which of their objects are gone. */
  async refresh(client: LocalClient, types: Iterable<string> = this.#kinds.keys()): Promise<void> {
    for (const type of [...types]) {
      const kind = this.#kinds.get(type);
      if (kind === undefined) continue;
      const known = [...this.list(type)];
      const items = await client.list<AnyObject>(kind).then(
        (list) => list.items,
        // After another error, such as that of a conversion webhook, the recorded state stands.
        (error: unknown) => (error instanceof ApiError && error.code === 404 ? [] : undefined),
      );
      if (items === undefined) continue;
      // The next loop clears the flag for each object that is still listed.
      for (const entry of known) entry.isGone = true;
      for (const item of items) {
        const object = { ...item, ...kind };
        const entry =
          this.get(object.metadata.uid) ??
          this.#add({ type, object, isUserCreated: false, isHook: false, createdAtMs: 0 });
        Object.assign(entry, { object, isGone: false });
      }
    }
  }

  #countIfUser({ user }: RestRequest): boolean {
    const isUser = !builtInUser.test(user.name);
    if (isUser) this.requestCount += 1;
    return isUser;
  }

  #recordWrite(request: RestRequest, isUser: boolean, reply: RestReply): void {
    const { resource, subresource, userAgent } = request;
    if (reply.type !== 'object' || (subresource ?? 'status') !== 'status') return;
    // Safe because the reply is an API object.
    const object = JSON.parse(decodeUtf8(reply.entry.bytes)) as AnyObject;
    const { apiVersion, kind, metadata } = object;
    const atMs = performance.now();
    const type = typeOf(resource);
    let entry = this.get(metadata.uid);
    if (entry === undefined) {
      if (reply.code !== 201) return;
      // The annotation has no effect when another tool applies the output of `helm template`.
      const isHook = /^helm/i.test(userAgent) && 'helm.sh/hook' in (metadata.annotations ?? {});
      entry = this.#add({
        type,
        object,
        resource,
        isUserCreated: isUser,
        isHook,
        createdAtMs: atMs,
      });
      if (!Object.hasOwn(baseKinds, type)) this.#kinds.set(type, { apiVersion, kind });
      this.onCreate?.(entry);
    }
    if (isTerminating(object)) return;
    entry.object = object;
    if (isUser && subresource === undefined) entry.versions.push({ atMs, object });
  }

  #add(fields: Omit<Entry, 'versions' | 'isGone'>): Entry {
    const entry = { ...fields, versions: [], isGone: false };
    const { uid, namespace } = entry.object.metadata;
    this.#byUid.set(uid, entry);
    // The checks must still report a placeholder as missing.
    if (isPlaceholder(entry.object)) return entry;
    append(this.#byType, entry.type, entry);
    if (namespace !== undefined) append(this.#byType, keyFor(namespace, entry.type), entry);
    return entry;
  }
}
