// Records what happens to each object during a run. The request log cannot, as it holds no bodies.
import { decodeUtf8 } from '../../runtime/utf8.js';
import { parseTrustedJson } from '../../apiserver/apimachinery/json/json.js';
import { apiVersionOf, type KubeObject } from '../../apiserver/apimachinery/kube-object.js';
import type { KindRef, LocalClient } from '../../apiserver/apimachinery/local-client-types.js';
import type { RunningServer } from '../../cluster/server/server.js';
import { changedPaths, flatten } from './flatten.js';
import { isIgnored, type IgnoreRule } from './scenario.js';

type WriteObserver = Parameters<RunningServer['observeWrites']>[0];
type WriteRequest = Parameters<WriteObserver>[0];
type WriteReply = Awaited<Parameters<WriteObserver>[1]>;

/** The history of one UID. */
export interface ObjectHistory {
  readonly latest: KubeObject;
  /** Whether the controller or a step has written it. Only such objects are compared. */
  readonly isTouched: boolean;
  readonly isCreatedByController: boolean;
  /** Whether its deletion has been requested. */
  readonly isDeleted: boolean;
  /**
   * Whether it was created after the deletion of its owner. Any controller does that if it sees the
   * garbage collector delete a dependent before it sees that the owner is gone.
   */
  readonly hadDeletedOwner: boolean;
  /** How often the controller has changed each field. */
  readonly changes: ReadonlyMap<string, number>;
}

export interface Snapshot {
  /** The existing objects of each kind that has been written. */
  readonly objects: readonly KubeObject[];
  readonly histories: ReadonlyMap<string, ObjectHistory>;
  /** The kinds whose status is compared. Any other status belongs to a built-in controller. */
  readonly statusKinds: ReadonlySet<string>;
}

export interface JournalOptions {
  readonly controllerUser: string;
  readonly stepUser: string;
  readonly ignore: readonly IgnoreRule[];
}

/** Before Leases, leader election kept its record in this annotation of a ConfigMap. */
export const leaderAnnotation = 'control-plane.alpha.kubernetes.io/leader';

export class Journal {
  /** The number of changes by any writer. */
  changeCount = 0;
  controllerChangeCount = 0;
  /** The controller's leader election records, by UID. */
  readonly locks = new Map<string, KubeObject>();
  readonly #options: JournalOptions;
  readonly #kinds = new Map<string, KindRef>();
  readonly #statusKinds = new Set<string>();
  readonly #histories = new Map<string, ObjectHistory>();

  constructor(server: RunningServer, options: JournalOptions) {
    this.#options = options;
    server.observeWrites((request, pending) => {
      const { resource, query } = request;
      if (resource.virtual || resource.kind === 'Event' || query.has('dryRun')) return;
      pending.then(
        (reply) => {
          this.#record(request, reply);
        },
        () => undefined,
      );
    });
  }

  async snapshot(client: LocalClient): Promise<Snapshot> {
    // The list of a kind fails if a step has deleted its CRD.
    const lists = [...this.#kinds.values()].map((kind) =>
      client.list(kind).then(
        ({ items }) => items.map((item) => ({ ...item, ...kind })),
        () => [],
      ),
    );
    const objects = (await Promise.all(lists)).flat();
    return {
      objects: objects.filter(({ metadata }) => !this.locks.has(metadata.uid)),
      histories: new Map(this.#histories),
      statusKinds: new Set(this.#statusKinds),
    };
  }

  #record(request: WriteRequest, reply: WriteReply): void {
    const { resource, subresource, user, verb } = request;
    const { kind } = resource;
    const isController = user.name === this.#options.controllerUser;
    if (kind === 'Lease' && !isController) return;
    if (kind !== 'Lease') {
      // Listing the storage version works while a conversion webhook is down.
      const { group, version } = resource.converter?.stored ?? resource;
      const key = `${group}/${kind}`;
      if (!this.#kinds.has(key))
        this.#kinds.set(key, { apiVersion: apiVersionOf(group, version), kind });
      if (resource.isCustom === true || (isController && subresource === 'status'))
        this.#statusKinds.add(kind);
    }
    const isCreated = reply.type === 'object' && reply.code === 201 && subresource === undefined;
    const objects = objectsOf(reply).filter((object) => object.kind === kind);
    for (const object of objects) this.#recordObject(object, request, isCreated);
    // The reply to a deletion, a binding, an eviction or a scale is not the object.
    if (objects.length > 0 || kind === 'Lease' || reply.type === 'list') return;
    const history = [...this.#histories.values()].findLast(
      ({ latest }) =>
        latest.kind === kind &&
        latest.metadata.name === request.name &&
        latest.metadata.namespace === request.namespace,
    );
    // Such a write is recorded for the last known state. It counts as a change, except for a scale.
    if (history !== undefined && (subresource === 'scale' || verb !== 'patch'))
      this.#recordObject(history.latest, request, false, subresource !== 'scale');
  }

  /** @param isChange Counts the write as a change even if `object` has no newer resourceVersion. */
  #recordObject(
    object: KubeObject,
    { user, verb }: WriteRequest,
    isCreated: boolean,
    isChange = verb.startsWith('delete'),
  ): void {
    const { controllerUser, stepUser, ignore } = this.#options;
    const { kind, metadata } = object;
    const { uid = '', name = '', annotations, resourceVersion, ownerReferences = [] } = metadata;
    const isController = user.name === controllerUser;
    // Leader election records are renewed all the time, so they get no history.
    if (kind === 'Lease' || annotations?.[leaderAnnotation] !== undefined) {
      if (isController) this.locks.set(uid, object);
      return;
    }
    if (isIgnored(ignore, { kind, name })) return;
    const before = this.#histories.get(uid);
    const isNewer = Number(resourceVersion) > Number(before?.latest.metadata.resourceVersion ?? 0);
    const paths =
      before !== undefined && isNewer && isController
        ? changedPaths(flatten([before.latest]), flatten([object]))
        : [];
    const counted = paths.filter((path) => !isIgnored(ignore, { kind, name }, path));
    const changes = new Map(before?.changes);
    for (const path of counted) changes.set(path, (changes.get(path) ?? 0) + 1);
    this.#histories.set(uid, {
      latest: isNewer ? object : (before?.latest ?? object),
      isTouched: before?.isTouched === true || isController || user.name === stepUser,
      isCreatedByController: before?.isCreatedByController ?? (isCreated && isController),
      isDeleted: before?.isDeleted === true || verb.startsWith('delete'),
      hadDeletedOwner:
        before?.hadDeletedOwner ??
        ownerReferences.some((owner) => this.#histories.get(owner.uid)?.isDeleted),
      changes,
    });
    const isOnlyIgnored = paths.length > 0 && counted.length === 0;
    if (!isChange && (!isNewer || isOnlyIgnored)) return;
    this.changeCount += 1;
    if (isController) this.controllerChangeCount += 1;
  }
}

function objectsOf(reply: WriteReply): KubeObject[] {
  const entries =
    reply.type === 'object' ? [reply.entry] : reply.type === 'list' ? reply.page.entries : [];
  // Safe because each entry is an API object.
  return entries.map(({ bytes }) => parseTrustedJson(decodeUtf8(bytes)) as KubeObject);
}
