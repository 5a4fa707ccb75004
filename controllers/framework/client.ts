// In-process API clients for controllers. Requests take the normal request path, and each
// controller has its own field manager.
import {
  ApiError,
  StaleObjectError,
  WebhookDenialError,
} from '../../apiserver/apimachinery/api-error.ts';
import {
  apiVersionOf,
  parseApiVersion,
  type KubeObject,
} from '../../apiserver/apimachinery/kube-object.ts';
import type {
  ChangeOptions,
  LocalClient,
} from '../../apiserver/apimachinery/local-client-types.ts';
import {
  apiServer,
  authenticatedGroup,
  type UserInfo,
} from '../../apiserver/apimachinery/user-info.ts';
import type { Resource } from '../../apiserver/kinds/resource.ts';
import {
  requireUnchanged,
  type Condition,
  type WritePrecondition,
} from '../../apiserver/storage/preconditions.ts';
import type { ClientOptions, ControllerApi } from './controller-api.ts';
import type { Identity } from './reconcile/reconciler.ts';

/**
 * Returns a client for a kube-controller-manager controller. It authenticates as the ServiceAccount
 * to which the default RBAC roles are bound.
 */
export const controllerClient = (
  api: ControllerApi,
  name: string,
  options?: Omit<ClientOptions, 'fieldManager'>,
): LocalClient => api.client(controllerUser(name), { fieldManager: name, ...options });

export const controllerUser = (name: string): UserInfo => ({
  name: `system:serviceaccount:kube-system:${name}`,
  uid: '',
  groups: ['system:serviceaccounts', 'system:serviceaccounts:kube-system', authenticatedGroup],
  extra: {},
});

/** Returns a client with the API server's own identity, for its built-in controllers. */
export const loopbackClient = (
  api: ControllerApi,
  name: string,
  preconditions?: ClientOptions['preconditions'],
): LocalClient => api.client(apiServer, { fieldManager: name, preconditions });

/** Returns the identity of a reconciler whose field manager and Event source are `name`. */
export const identityFor = (user: UserInfo, name: string): Identity => ({
  user,
  fieldManager: name,
  source: { component: name },
});

/** The reconciler's counterpart of `controllerClient`. */
export const controllerIdentity = (name: string): Identity =>
  identityFor(controllerUser(name), name);

/** The reconciler's counterpart of `loopbackClient`. */
export const loopbackIdentity = (name: string): Identity => identityFor(apiServer, name);

/** Identifies one object for a controller and its client. */
export interface ObjectRef {
  readonly resource: Resource;
  readonly apiVersion: string;
  readonly kind: string;
  readonly namespace: string | undefined;
  readonly name: string;
}

export const objectRef = (
  resource: Resource,
  namespace: string | undefined,
  name: string,
): ObjectRef => ({
  resource,
  apiVersion: apiVersionOf(resource.group, resource.version),
  kind: resource.kind,
  namespace,
  name,
});

/**
 * Returns the version in which to change an object's metadata. For a custom resource, that is the
 * storage version if it is served, because another would need the conversion webhook.
 */
export function versionForWrites({ resources }: ControllerApi, resource: Resource): Resource {
  if (resource.isCustom !== true) return resource;
  const { version } = parseApiVersion(resource.storage.apiVersion);
  const stored = resources.find(resource.group, version, resource.plural);
  // A built-in resource can shadow a version of a CRD.
  return stored?.isCustom === true ? stored : resource;
}

/**
 * Returns a precondition that makes writes to other objects fail with 409 Conflict once this object
 * has changed. It fences late writes from a former leader, and writes after a cluster reset has
 * restored the object. The change itself triggers another reconcile.
 */
export const whileUnchanged = (
  resource: Resource,
  name: string,
  seen: Condition,
): WritePrecondition => ({
  ...requireUnchanged(seen),
  onFailure: () => new StaleObjectError(resource, name),
});

/**
 * Updates an object only if it still has `resourceVersion`, because a decision based on that
 * version may not hold after a concurrent write or a cluster reset. The newer version triggers
 * another reconcile.
 * @returns the resulting resourceVersion, or undefined if the object was changed or deleted.
 */
export async function updateIfUnchanged(
  client: LocalClient,
  ref: ObjectRef,
  resourceVersion: string | undefined,
  change: (object: KubeObject) => boolean,
  options?: ChangeOptions,
): Promise<string | undefined> {
  const changeIfUnchanged = (object: KubeObject): boolean => {
    if (object.metadata.resourceVersion === resourceVersion) return change(object);
    throw new StaleObjectError(ref.resource, ref.name);
  };
  return (await ignoreNotFoundOrConflict(client.change(ref, changeIfUnchanged, options)))?.metadata
    .resourceVersion;
}

/** Returns true if the object was deleted, changed or replaced since the caller read it. */
export const isNotFoundOrConflict = (error: ApiError): boolean =>
  (error.code === 404 || error.code === 409) && !(error instanceof WebhookDenialError);

/** Returns undefined instead of throwing an error for which `isNotFoundOrConflict` holds. */
export async function ignoreNotFoundOrConflict<T>(request: Promise<T>): Promise<T | undefined> {
  try {
    return await request;
  } catch (error) {
    if (error instanceof ApiError && isNotFoundOrConflict(error)) return undefined;
    throw error;
  }
}
