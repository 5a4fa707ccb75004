// How controllers call the API: as everybody does, each as a user of its own who owns what it sets under its own name.
import { ApiError, conflict, staleObject } from '../../apimachinery/api-error.js';
import { apiVersionOf, type KubeObject } from '../../apimachinery/kube-object.js';
import type { ChangeOptions, LocalClient } from '../../apimachinery/local-client-types.js';
import { apiServer, authenticatedGroup, type UserInfo } from '../../apimachinery/user-info.js';
import type { Resource } from '../../kinds/resource.js';
import { localClient } from '../../rest/local-client.js';
import type { RestCall } from '../../rest/rest-request.js';
import type { RestDeps } from '../../rest/rest-deps.js';
import { unchanged, type Condition, type Guard } from '../../storage/preconditions.js';

/** One of kube-controller-manager's, with the service account that the default roles are bound to. */
export const controllerClient = (
  rest: RestDeps,
  name: string,
  guards?: RestCall['guards'],
): LocalClient => localClient(rest, serviceAccount(name), { manager: name, guards });

const serviceAccount = (name: string): UserInfo => ({
  name: `system:serviceaccount:kube-system:${name}`,
  uid: '',
  groups: ['system:serviceaccounts', 'system:serviceaccounts:kube-system', authenticatedGroup],
  extra: {},
});

/** One of those that belong to the API server itself, without which it does not serve what it should. */
export const ownClient = (rest: RestDeps, name: string, guards?: RestCall['guards']): LocalClient =>
  localClient(rest, apiServer, { manager: name, guards });

/** One object, as controllers and the client name it. */
export interface ObjectRef {
  readonly resource: Resource;
  readonly apiVersion: string;
  readonly kind: string;
  readonly namespace: string | undefined;
  readonly name: string;
}

export const refOf = (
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
 * For writes to others that are only right while an object is as it was seen: a leader of before may be late with them, and a
 * cluster that was reset has the object again. Anything newer refuses them (409), and is looked at by itself.
 */
export const onlyWhile = (resource: Resource, name: string, seen: Condition): Guard => ({
  ...unchanged(seen),
  lost: () => conflict(resource, name, staleObject),
});

/**
 * A change that is only right while the object is as it was seen: what was found out about it may not hold for what a reset has
 * brought back since, or somebody has changed. Whoever follows the object comes by it again. Gives the resourceVersion that it
 * has then; undefined: it is another by now.
 */
export async function changeAsSeen(
  client: LocalClient,
  ref: ObjectRef,
  resourceVersion: string | undefined,
  change: (object: KubeObject) => boolean,
  options?: ChangeOptions,
): Promise<string | undefined> {
  const changeSeen = (object: KubeObject): boolean => {
    if (object.metadata.resourceVersion === resourceVersion) return change(object);
    throw conflict(ref.resource, ref.name, staleObject);
  };
  return (await unlessGone(client.change(ref, changeSeen, options)))?.metadata.resourceVersion;
}

/** A webhook may refuse with any code, also with that of an object that is gone. */
export const isRefusal = ({ message }: ApiError): boolean =>
  message.startsWith('admission webhook ');

/** Undefined: the object is gone, or another one has its name by now. */
export async function unlessGone<T>(call: Promise<T>): Promise<T | undefined> {
  try {
    return await call;
  } catch (error) {
    const isGone = error instanceof ApiError && (error.code === 404 || error.code === 409);
    if (isGone && !isRefusal(error)) return undefined;
    throw error;
  }
}
