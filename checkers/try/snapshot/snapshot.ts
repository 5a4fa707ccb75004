// The view of the cluster that the checks of `frontdesk try` read. It has one `Entry` for each
// object that has ever existed: its state, its writes, whether the user or a controller created it,
// and when it was deleted. It also has the objects that are gone, such as Helm hooks, so a check
// can ask whether a Secret existed while a hook's Job needed it.
import { getObjects, isSet } from '../../../apiserver/apimachinery/field-accessors.ts';
import { keyFor } from '../../../apiserver/apimachinery/object-key.ts';
import { controllerOf, isTerminating } from '../../../apiserver/kinds/objects.ts';
import type { Resource } from '../../../apiserver/kinds/resource.ts';
import { append } from '../../../runtime/collections/collections.ts';
import type {
  ObjectRecord,
  ObjectWrite,
  RecordedObject,
  RecordedRequest,
} from '../../live/recorder.ts';
import type { ObjectName } from '../../report.ts';

export type AnyObject = RecordedObject;

export interface Entry {
  /**
   * Identifies the group and the kind: `Service` is the built-in kind, and a custom one always has
   * its group, as in `Service.serving.knative.dev`.
   */
  readonly type: string;
  /** The latest state. For an object that is gone, it is the last one before the deletion began. */
  readonly object: AnyObject;
  readonly writes: readonly ObjectWrite[];
  /** Undefined for an object that the cluster started with. */
  readonly resource: Resource | undefined;
  /** Whether the manifests or the command created the object, as opposed to a controller. */
  readonly isUserCreated: boolean;
  /** Whether Helm created it as a hook. */
  readonly isHook: boolean;
  readonly createdAtMs: number;
  /** When the user asked to delete it. */
  readonly deletedAtMs: number | undefined;
  readonly isGone: boolean;
}

export const nameOf = ({ object: { apiVersion, kind, metadata } }: Entry): ObjectName => ({
  apiVersion,
  kind,
  namespace: metadata.namespace,
  name: metadata.name,
});

/** Names an object in a message, as in `Deployment web`. */
export const labelOf = ({ kind, metadata }: AnyObject): string => `${kind} ${metadata.name}`;

/** Whether the object is the Secret in which Helm stores a revision of a release. */
export const isReleaseRecord = (object: AnyObject): boolean =>
  object['type'] === 'helm.sh/release.v1';

const maxListedObjects = 3;

/** Names objects in one line, as in `Secret a, Secret b, Secret c and 2 more`. */
export function listObjects(entries: readonly Entry[]): string {
  const labels = [...new Set(entries.map(({ object }) => labelOf(object)))];
  const listed = labels.slice(0, maxListedObjects).join(', ');
  const omittedCount = labels.length - maxListedObjects;
  return omittedCount > 0 ? `${listed} and ${omittedCount} more` : listed;
}

/** Whether the object exists, and is not being deleted. */
export const isLive = (entry: Entry | undefined): entry is Entry =>
  entry !== undefined && !entry.isGone && !isTerminating(entry.object);

/** Whether the object is in the namespace, or is cluster-scoped. */
export const isVisibleIn = (namespace: string | undefined, { metadata }: AnyObject): boolean =>
  metadata.namespace === undefined || metadata.namespace === namespace;

/** Marks the Secrets and ConfigMaps that stubs.ts creates in place of missing ones. */
export const stubAnnotation = 'frontdesk.test/placeholder';

export const isStub = ({ metadata }: Pick<AnyObject, 'metadata'>): boolean =>
  metadata.annotations?.[stubAnnotation] !== undefined;

/**
 * Matches the users of the cluster's own controllers and Nodes, and `system:apiserver`, which `try`
 * uses for its own requests. Any other request comes from the user's manifests or command.
 */
const builtInUser = /^system:(apiserver$|kube-|node:|serviceaccount:kube-system:)/;

export const isUserRequest = ({ user }: Pick<RecordedRequest, 'user'>): boolean =>
  !builtInUser.test(user);

export const isHelmRequest = ({ userAgent }: Pick<RecordedRequest, 'userAgent'>): boolean =>
  /^helm/i.test(userAgent);

export const isRead = ({ verb }: Pick<RecordedRequest, 'verb'>): boolean =>
  ['get', 'list', 'watch'].includes(verb);

/** Returns the `type` of the entries of a resource. */
export const typeOf = ({ kind, group, isCustom }: Resource): string =>
  isCustom === true ? `${kind}.${group}` : kind;

export function toEntry({ kind, writes, latest, isGone }: ObjectRecord): Entry {
  const creation = writes[0]?.effect === 'created' ? writes[0].request : undefined;
  const deletion = writes.find(
    ({ effect, request }) => effect === 'deleted' && isUserRequest(request),
  );
  const lastLive = isGone ? writes.findLast(({ object }) => !isTerminating(object)) : undefined;
  // The annotation has no effect when another tool applies the output of `helm template`.
  const hasHookAnnotation = latest.metadata.annotations?.['helm.sh/hook'] !== undefined;
  return {
    type: creation === undefined ? kind : typeOf(creation.resource),
    object: lastLive?.object ?? latest,
    writes,
    resource: creation?.resource,
    isUserCreated: creation !== undefined && isUserRequest(creation),
    isHook: creation !== undefined && isHelmRequest(creation) && hasHookAnnotation,
    createdAtMs: creation?.endedAtMs ?? 0,
    deletedAtMs: deletion?.request.startedAtMs,
    isGone,
  };
}

/** This limit ends a cycle of owner references. */
const maxOwnerDepth = 8;

/** Returns the user's object that is or controls this one, such as the Deployment of a Pod. */
export function findRoot(
  entry: Entry | undefined,
  get: (uid: string) => Entry | undefined,
): Entry | undefined {
  for (let depth = 0; entry !== undefined && depth < maxOwnerDepth; depth++) {
    if (entry.isUserCreated) return entry;
    entry = get(controllerOf(entry.object)?.uid ?? '');
  }
  return undefined;
}

export class Snapshot {
  /** All entries, in the order of creation. */
  readonly entries: readonly Entry[];
  readonly customResources: readonly Entry[];
  /** The user's reads and writes, in the order of their responses. */
  readonly requests: readonly RecordedRequest[];
  readonly #byUid: ReadonlyMap<string, Entry>;
  /**
   * Lists each entry under a key such as `default/Secret`, and under `Secret` for all namespaces.
   */
  readonly #byType = new Map<string, Entry[]>();
  /** Has the same keys followed by the name, such as `default/Secret/db` and `Secret/db`. */
  readonly #byName = new Map<string, Entry[]>();

  constructor(records: readonly ObjectRecord[], requests: readonly RecordedRequest[]) {
    // A stub only lets a Pod start, so the checks must still report that object as missing.
    this.entries = records.filter(({ latest }) => !isStub(latest)).map(toEntry);
    this.customResources = this.entries.filter(({ resource }) => resource?.isCustom === true);
    this.requests = requests.filter(isUserRequest);
    this.#byUid = new Map(this.entries.map((entry) => [entry.object.metadata.uid, entry]));
    for (const entry of this.entries) {
      const { namespace, name } = entry.object.metadata;
      // The two keys are the same for a cluster-scoped object.
      for (const key of new Set([entry.type, keyFor(namespace, entry.type)])) {
        append(this.#byType, key, entry);
        append(this.#byName, `${key}/${name}`, entry);
      }
    }
  }

  /**
   * The user's objects that remain. A Job that its TTL has removed counts, so that the result does
   * not depend on how long the run takes.
   */
  get installed(): Entry[] {
    return this.entries.filter(
      (entry) => entry.isUserCreated && (!entry.isGone || this.#isExpiredJob(entry)),
    );
  }

  #isExpiredJob(entry: Entry): boolean {
    const { type, object, deletedAtMs } = entry;
    if (type !== 'Job' || !isSet(object, 'spec', 'ttlSecondsAfterFinished')) return false;
    const isFinished = getObjects(object, 'status', 'conditions').length > 0;
    const isReplaced = this.latest(type, object.metadata.namespace, object.metadata.name) !== entry;
    return isFinished && deletedAtMs === undefined && !isReplaced;
  }

  /** The entries of a type in one namespace, or in all of them. */
  list(type: string, namespace?: string): readonly Entry[] {
    return this.#byType.get(keyFor(namespace, type)) ?? [];
  }

  /** A name has several entries if its object was created again. */
  named(type: string, namespace: string | undefined, name: string): readonly Entry[] {
    return this.#byName.get(`${keyFor(namespace, type)}/${name}`) ?? [];
  }

  /** Returns the newest entry of that name, which may be gone. */
  latest(type: string, namespace: string | undefined, name: string): Entry | undefined {
    return this.named(type, namespace, name).at(-1);
  }

  get(uid: string | undefined): Entry | undefined {
    return this.#byUid.get(uid ?? '');
  }

  /** Returns the user's object that is or controls this one. The cluster's own objects have none. */
  rootOf(entry: Entry | undefined): Entry | undefined {
    return findRoot(entry, (uid) => this.get(uid));
  }

  /**
   * Like `rootOf`, but takes an object, so a Pod gives its Deployment and not its ReplicaSet. Only
   * the UID is used, so the object may come from another snapshot, or from `podOf`.
   */
  ownerOf(object: AnyObject | undefined): Entry | undefined {
    return this.rootOf(this.get(object?.metadata.uid));
  }
}
