// Records each request to a test cluster and each version of each object, for the checks of `try`
// and `test-controller`. Unlike the server's request log, it keeps the objects' contents, has no
// size limit, and also sees the built-in controllers. It learns of objects from the responses to
// writes, and knows that one is gone only after `refresh()`. Times are those of
// `performance.now()`.
import { ApiError } from '../../apiserver/apimachinery/api-error.ts';
import { parseTrustedJson } from '../../apiserver/apimachinery/json/json.ts';
import {
  apiVersionOf,
  type JsonObject,
  type KubeObject,
} from '../../apiserver/apimachinery/kube-object.ts';
import type { KindRef, LocalClient } from '../../apiserver/apimachinery/local-client-types.ts';
import type { Observed } from '../../apiserver/kinds/objects.ts';
import type { Resource, Verb } from '../../apiserver/kinds/resource.ts';
import type { RestReply, RestRequest } from '../../apiserver/rest/rest-request.ts';
import type { RunningServer } from '../../cluster/server/server.ts';
import { append } from '../../runtime/collections/collections.ts';
import { decodeUtf8 } from '../../runtime/text/utf8.ts';
import { groupKindOf, type GroupKind } from '../group-kind.ts';
import { readSentFields } from './request-body.ts';

export type RecordedObject = Observed & KubeObject & JsonObject;

/** A request that was authorized, and has been answered. */
export interface RecordedRequest {
  readonly startedAtMs: number;
  readonly endedAtMs: number;
  readonly user: string;
  /** The first token of the User-Agent header. */
  readonly userAgent: string;
  readonly verb: Verb;
  readonly resource: Resource;
  readonly subresource: string | undefined;
  readonly namespace: string | undefined;
  readonly name: string | undefined;
  readonly query: URLSearchParams;
  /** Defined if the request was rejected. */
  readonly error: ApiError | undefined;
  /**
   * Returns the object that the request has sent, or a partial object for each value of a JSON
   * patch. It is defined only if the request was rejected as invalid (422).
   */
  readonly readSentFields?: (() => JsonObject[]) | undefined;
  /** The texts of the response's warnings. The built-in controllers' requests have none. */
  readonly warnings: readonly string[];
}

/** The effect of an accepted request on one object. */
export interface ObjectWrite {
  readonly request: RecordedRequest;
  /**
   * `unchanged` is a write without effect. `indirect` is a binding, an eviction or a scale, whose
   * response does not show the object.
   */
  readonly effect: 'created' | 'changed' | 'unchanged' | 'deleted' | 'indirect';
  /** The object after the write. For `indirect`, and for some deletions, the last known state. */
  readonly object: RecordedObject;
}

/** The life of one UID. An object that is deleted and created again has two records. */
export interface ObjectRecord extends GroupKind {
  readonly uid: string;
  /** Oldest first. Empty for an object that the cluster started with and that was never written. */
  readonly writes: readonly ObjectWrite[];
  /** The newest state that a response or `refresh` has shown. */
  readonly latest: RecordedObject;
  /** Whether the last `refresh` of its kind no longer listed the object. */
  readonly isGone: boolean;
}

interface MutableRecord extends ObjectRecord {
  readonly writes: ObjectWrite[];
  latest: RecordedObject;
  isGone: boolean;
}

type WriteListener = (record: ObjectRecord, write: ObjectWrite) => void;

/** Returns a key such as `apps/Deployment/shop/web`. The namespace and the name are optional. */
const objectPathOf = ({ group, kind }: GroupKind, ...rest: string[]): string =>
  [group, kind, ...rest].join('/');

export class ClusterRecorder {
  /** All reads and writes, in the order of their responses. A watch is answered when it starts. */
  readonly requests: RecordedRequest[] = [];
  readonly #byUid = new Map<string, MutableRecord>();
  /**
   * Lists each record under three keys, such as `apps/Deployment`, `apps/Deployment/shop` and
   * `apps/Deployment/shop/web`. Each list has the oldest record first.
   */
  readonly #index = new Map<string, MutableRecord[]>();
  readonly #writtenKinds = new Map<string, KindRef>();
  readonly #listeners: WriteListener[] = [];

  constructor(server: Pick<RunningServer, 'observeReads' | 'observeWrites'>) {
    server.observeReads((request, pending) => {
      this.#recordRequest(request, pending);
    });
    server.observeWrites((request, pending) => {
      const { resource, query } = request;
      const isEvent = resource.kind === 'Event' && resource.isCustom !== true;
      // Events, dry runs and kinds without storage get a recorded request, but no object record.
      const hasObjectRecord = !resource.virtual && !isEvent && !query.has('dryRun');
      this.#recordRequest(request, pending, hasObjectRecord ? this.#recordObjectWrites : undefined);
    });
  }

  /** All records, in the order in which their objects were first seen. */
  get records(): ObjectRecord[] {
    return [...this.#byUid.values()];
  }

  /** The kinds that were written, apart from Events, each in its storage version. */
  get writtenKinds(): KindRef[] {
    return [...this.#writtenKinds.values()];
  }

  get(uid: string): ObjectRecord | undefined {
    return this.#byUid.get(uid);
  }

  /** Returns the records of a kind in one namespace, or in all of them. */
  list(kind: GroupKind, namespace?: string): readonly ObjectRecord[] {
    return (
      this.#index.get(
        namespace === undefined ? objectPathOf(kind) : objectPathOf(kind, namespace),
      ) ?? []
    );
  }

  /** Returns one record for each time that an object with this name was created. */
  named(kind: GroupKind, namespace: string | undefined, name: string): readonly ObjectRecord[] {
    return this.#index.get(objectPathOf(kind, namespace ?? '', name)) ?? [];
  }

  /** Calls `listener` after each write has been recorded, which is before its response is sent. */
  onWrite(listener: WriteListener): void {
    this.#listeners.push(listener);
  }

  /**
   * Lists the objects of the kinds. A record of these kinds whose object is not listed is marked as
   * gone.
   */
  async refresh(client: LocalClient, kinds: Iterable<KindRef> = this.writtenKinds): Promise<void> {
    for (const { apiVersion, kind } of kinds) {
      const groupKind = groupKindOf({ apiVersion, kind });
      // This is copied first, so that an object created during the list is not marked as gone.
      const earlierRecords = [...(this.#index.get(objectPathOf(groupKind)) ?? [])];
      let items: readonly RecordedObject[] = [];
      try {
        ({ items } = await client.list<RecordedObject>({ apiVersion, kind }));
      } catch (error) {
        // A deleted CRD has no objects left. After another error, such as that of a conversion
        // webhook, the recorded state stands.
        const isCrdDeleted = error instanceof ApiError && error.code === 404;
        if (!isCrdDeleted) continue;
      }
      for (const record of earlierRecords) record.isGone = true;
      for (const item of items) {
        const record = this.#upsertRecord(groupKind, { ...item, apiVersion, kind });
        record.isGone = false;
      }
    }
  }

  /** Records the request once it is answered. `onAccepted` runs only if it was accepted. */
  #recordRequest(
    request: RestRequest,
    pending: Promise<RestReply>,
    onAccepted?: (request: RecordedRequest, reply: RestReply) => void,
  ): void {
    const startedAtMs = performance.now();
    const addRequest = (error?: ApiError): RecordedRequest => {
      const { verb, resource, subresource, name, query, userAgent } = request;
      const recorded: RecordedRequest = {
        startedAtMs,
        endedAtMs: performance.now(),
        user: request.user.name,
        userAgent,
        verb,
        resource,
        subresource,
        namespace: resource.scope === 'Namespaced' ? request.namespace : undefined,
        name,
        query,
        error,
        readSentFields: error?.code === 422 ? () => readSentFields(request) : undefined,
        warnings: request.warnings ?? [],
      };
      this.requests.push(recorded);
      return recorded;
    };
    pending.then(
      (reply) => {
        const recorded = addRequest();
        onAccepted?.(recorded, reply);
      },
      (error: unknown) => {
        if (error instanceof ApiError) addRequest(error);
      },
    );
  }

  /** Adds a write to the record of each object that an accepted request has affected. */
  readonly #recordObjectWrites = (request: RecordedRequest, reply: RestReply): void => {
    const { resource } = request;
    // `refresh` lists the storage version, which works even while a conversion webhook is down.
    const { group, version } = resource.converter?.stored ?? resource;
    const { kind } = resource;
    this.#writtenKinds.set(objectPathOf(resource), {
      apiVersion: apiVersionOf(group, version),
      kind,
    });
    const objects = objectsOf(reply).filter((object) => object.kind === kind);
    if (objects.length === 0) this.#recordWriteByName(request);
    for (const object of objects) {
      const previous = this.#byUid.get(object.metadata.uid)?.latest;
      const effect = effectOf(request, reply, isNewer(object, previous));
      const record = this.#upsertRecord(resource, object);
      this.#addWrite(record, { request, effect, object });
    }
  };

  /** Records a write whose response does not show the object, such as a Status for a deletion. */
  #recordWriteByName(request: RecordedRequest): void {
    const { resource, subresource = '', namespace = '', name } = request;
    const affectsObject = isDeletion(request) || indirectSubresources.includes(subresource);
    if (name === undefined || !affectsObject) return;
    const record = this.#index.get(objectPathOf(resource, namespace, name))?.at(-1);
    if (record === undefined) return;
    const effect = isDeletion(request) ? 'deleted' : 'indirect';
    this.#addWrite(record, { request, effect, object: record.latest });
  }

  #addWrite(record: MutableRecord, write: ObjectWrite): void {
    record.writes.push(write);
    for (const listener of this.#listeners) listener(record, write);
  }

  /** Returns the object's record, which it creates or brings up to date. */
  #upsertRecord({ group, kind }: GroupKind, object: RecordedObject): MutableRecord {
    const { uid, namespace = '', name } = object.metadata;
    const known = this.#byUid.get(uid);
    if (known !== undefined) {
      // The responses to concurrent writes can arrive in another order than their revisions.
      if (!isNewer(known.latest, object)) known.latest = object;
      return known;
    }
    const record: MutableRecord = { group, kind, uid, writes: [], latest: object, isGone: false };
    this.#byUid.set(uid, record);
    append(this.#index, objectPathOf(record), record);
    append(this.#index, objectPathOf(record, namespace), record);
    append(this.#index, objectPathOf(record, namespace, name), record);
    return record;
  }
}

const indirectSubresources = ['binding', 'eviction', 'scale'];

const isDeletion = ({ verb }: RecordedRequest): boolean =>
  verb === 'delete' || verb === 'deletecollection';

function effectOf(
  request: RecordedRequest,
  reply: RestReply,
  hasNewVersion: boolean,
): ObjectWrite['effect'] {
  if (reply.type === 'object' && reply.code === 201) return 'created';
  if (isDeletion(request)) return 'deleted';
  return hasNewVersion ? 'changed' : 'unchanged';
}

const isNewer = (object: RecordedObject, other: RecordedObject | undefined): boolean =>
  Number(object.metadata.resourceVersion) > Number(other?.metadata.resourceVersion ?? 0);

function objectsOf(reply: RestReply): RecordedObject[] {
  if (reply.type !== 'object' && reply.type !== 'list') return [];
  const entries = reply.type === 'object' ? [reply.entry] : reply.page.entries;
  // Safe because each entry is a stored API object.
  return entries.map(({ bytes }) => parseTrustedJson(decodeUtf8(bytes)) as RecordedObject);
}
