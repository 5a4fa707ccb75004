// In-process API clients for controllers. Requests take the normal request path, and each
// controller has its own field manager.
import { ApiError, conflict, staleObject } from '../../apimachinery/api-error.js';
import { apiVersionOf, type KubeObject } from '../../apimachinery/kube-object.js';
import type { ChangeOptions, LocalClient } from '../../apimachinery/local-client-types.js';
import { apiServer, authenticatedGroup, type UserInfo } from '../../apimachinery/user-info.js';
import type { Resource } from '../../kinds/resource.js';
import { localClient } from '../../rest/local-client.js';
import type { RestRequest } from '../../rest/rest-request.js';
import type { RestDeps } from '../../rest/rest-deps.js';
import {
  requireUnchanged,
  type Condition,
  type WritePrecondition,
} from '../../storage/preconditions.js';

/**
 * Returns a client for a kube-controller-manager controller. It authenticates as the ServiceAccount
 * to which the default RBAC roles are bound.
 */
export const controllerClient = (
  deps: RestDeps,
  name: string,
  preconditions?: RestRequest['preconditions'],
): LocalClient => localClient(deps, controllerUser(name), { manager: name, preconditions });

export const controllerUser = (name: string): UserInfo => ({
  name: `system:serviceaccount:kube-system:${name}`,
  uid: '',
  groups: ['system:serviceaccounts', 'system:serviceaccounts:kube-system', authenticatedGroup],
  extra: {},
});

/** Returns a client with the API server's own identity, for its built-in controllers. */
export const loopbackClient = (
  deps: RestDeps,
  name: string,
  preconditions?: RestRequest['preconditions'],
): LocalClient => localClient(deps, apiServer, { manager: name, preconditions });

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
  onFailure: () => conflict(resource, name, staleObject),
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
    throw conflict(ref.resource, ref.name, staleObject);
  };
  return (await ignoreNotFoundOrConflict(client.change(ref, changeIfUnchanged, options)))?.metadata
    .resourceVersion;
}

/** Recognizes a webhook denial by its message. A webhook may use any status code, including 404. */
export const isWebhookDenial = ({ message }: ApiError): boolean =>
  message.startsWith('admission webhook ');

/**
 * Returns undefined instead of throwing on 404 NotFound or 409 Conflict, which mean that the object
 * was deleted, changed or replaced. Webhook denials are still thrown.
 */
export async function ignoreNotFoundOrConflict<T>(call: Promise<T>): Promise<T | undefined> {
  try {
    return await call;
  } catch (error) {
    const isStale = error instanceof ApiError && (error.code === 404 || error.code === 409);
    if (isStale && !isWebhookDenial(error)) return undefined;
    throw error;
  }
}
