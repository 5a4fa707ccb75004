// The writes that a reconciler can request, as data, and how each is sent. A write to an observed
// object is conditional on the version or UID that the reconciler saw.
import type { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import type { JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type {
  DeleteOptions,
  LocalClient,
} from '../../../apiserver/apimachinery/local-client-types.ts';
import { getObject, semanticDeepEqual } from '../../../apiserver/apimachinery/field-accessors.ts';
import type { Observed, Pod } from '../../../apiserver/kinds/objects.ts';
import type { Event } from './events.ts';
import type { ClientOptions } from '../controller-api.ts';

export interface WriteEvents {
  /** Receives the object with its stored metadata, which includes a generated name. */
  readonly onSuccess?: ((object: Observed) => Event) | undefined;
  /** Not called if the write failed only because the observed object was out of date. */
  readonly onFailure?: ((error: ApiError) => Event) | undefined;
}

type DeleteSettings = Pick<DeleteOptions, 'gracePeriodSeconds' | 'propagationPolicy'>;

interface WriteOptions extends WriteEvents, Pick<ClientOptions, 'preconditions'> {
  readonly subresource?: string;
  /** Sends only the metadata and the status, which saves copying and decoding the spec. */
  readonly omitsSpec?: true;
}

export type Write = WriteOptions &
  (
    | { readonly verb: 'create'; readonly object: KubeObject }
    | { readonly verb: 'update'; readonly object: Observed }
    | { readonly verb: 'patch'; readonly object: Observed; readonly patch: JsonObject }
    | { readonly verb: 'apply'; readonly object: Observed; readonly fields: JsonObject }
    | { readonly verb: 'delete'; readonly object: Observed; readonly options: DeleteSettings }
    | { readonly verb: 'scale'; readonly object: Observed; readonly replicas: number }
    | { readonly verb: 'bind'; readonly object: Observed; readonly nodeName: string }
  );

export const create = (object: KubeObject, events?: WriteEvents): Write => ({
  verb: 'create',
  object,
  ...events,
});

/** `object` is a modified copy of an observed object. */
export const update = (object: Observed & JsonObject, options?: WriteOptions): Write => ({
  verb: 'update',
  object,
  ...options,
});

/** Updates a subresource with a copy that `mutate` has changed, unless it returns false. */
export function updateCopy<T extends Observed & JsonObject>(
  object: T,
  subresource: string,
  mutate: (copy: T) => boolean,
): Write | undefined {
  const copy = structuredClone(object);
  return mutate(copy) ? update(copy, { subresource }) : undefined;
}

export function addFinalizer(object: Observed & JsonObject, finalizer: string): Write {
  const finalizers = [...(object.metadata.finalizers ?? []), finalizer];
  return update({ ...object, metadata: { ...object.metadata, finalizers } });
}

export function removeFinalizer(object: Observed & JsonObject, finalizer: string): Write {
  const finalizers = (object.metadata.finalizers ?? []).filter((other) => other !== finalizer);
  return update({ ...object, metadata: { ...object.metadata, finalizers } });
}

/** Replaces the status. Returns undefined if it is unchanged. */
export function updateStatus<T extends Observed & { status: JsonObject }>(
  object: T,
  status: T['status'],
  events?: WriteEvents,
): Write | undefined {
  if (isSameStatus(getObject(object, 'status') ?? {}, status)) return undefined;

  return {
    verb: 'update',
    subresource: 'status',
    omitsSpec: true,
    object: { ...object, status },
    ...events,
  };
}

/** The API server omits most counters that are zero. */
const isSameStatus = (old: JsonObject, next: JsonObject): boolean =>
  Object.keys({ ...old, ...next }).every((key) => semanticDeepEqual(old[key] ?? 0, next[key] ?? 0));

/** Sends a strategic merge patch. It applies to any version of the object with this UID. */
export const patch = (object: Observed, body: JsonObject, options?: WriteOptions): Write => ({
  verb: 'patch',
  object,
  patch: body,
  ...options,
});

/** Sets fields by a forced server-side apply. The UID keeps it from recreating a deleted object. */
export const apply = (object: Observed, fields: JsonObject): Write => ({
  verb: 'apply',
  object,
  fields,
});

/** Deletes the object with this UID. It is not an error if the object is already gone. */
export const remove = (
  object: Observed,
  { onSuccess, onFailure, ...options }: WriteEvents & DeleteSettings = {},
): Write => ({ verb: 'delete', object, options, onSuccess, onFailure });

/** Sets the replica count through the scale subresource. */
export const scale = (object: Observed, replicas: number, events?: WriteEvents): Write => ({
  verb: 'scale',
  object,
  replicas,
  ...events,
});

export const bind = (pod: Pod, nodeName: string, events?: WriteEvents): Write => ({
  verb: 'bind',
  object: pod,
  nodeName,
  ...events,
});

/**
 * Sends a write and returns the resulting metadata. `versions` maps a UID to the resourceVersion
 * that an earlier update of the same pass produced, so that an object can be updated twice.
 */
export async function sendWrite(
  client: LocalClient,
  write: Write,
  versions: Map<string, string>,
  signal: AbortSignal,
): Promise<Pick<Observed, 'metadata'>> {
  if (write.verb === 'create') return client.create(write.object, { signal });
  const { object, subresource } = write;
  const { apiVersion, kind } = object;
  const { namespace, name, uid } = object.metadata;
  switch (write.verb) {
    case 'update': {
      const resourceVersion = versions.get(uid) ?? object.metadata.resourceVersion;
      const metadata = { ...object.metadata, resourceVersion };
      const body = write.omitsSpec
        ? { apiVersion, kind, status: getObject(object, 'status') }
        : object;
      const updated = await client.update({ ...body, metadata }, { subresource, signal });
      versions.set(uid, updated.metadata.resourceVersion);
      return updated;
    }
    case 'patch': {
      const body = { ...write.patch, metadata: { ...getObject(write.patch, 'metadata'), uid } };
      return client.patch(object, body, { type: 'strategic', subresource, signal });
    }
    case 'apply': {
      const body = { ...write.fields, apiVersion, kind, metadata: { namespace, name, uid } };
      return client.apply(body, { force: true, signal });
    }
    case 'delete':
      await client.delete(object, { ...write.options, preconditions: { uid }, signal });
      return object;
    case 'scale': {
      const metadata = { namespace, name, uid, resourceVersion: object.metadata.resourceVersion };
      const spec = { replicas: write.replicas };
      const body = { apiVersion: 'autoscaling/v1', kind: 'Scale', metadata, spec };
      await client.subresource(object, 'scale').update(body, { signal });
      return object;
    }
    case 'bind': {
      const target = { kind: 'Node', name: write.nodeName };
      const binding = { apiVersion, kind: 'Binding', metadata: { namespace, name, uid }, target };
      await client.subresource(object, 'binding').create(binding, { signal });
      return object;
    }
  }
}
