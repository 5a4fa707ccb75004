// Reads the kind, namespace and name that a call addresses. Arguments are checked at run time,
// because callers may use plain JavaScript.
import { inspect } from 'node:util';
import { ApiError, badRequest } from '../apimachinery/api-error.ts';
import type { KindRef, ObjectRef } from '../apimachinery/local-client-types.ts';

export interface Target {
  readonly apiVersion: string;
  readonly kind: string;
  /** Undefined stands for all namespaces. A backend ignores it for a cluster-scoped kind. */
  readonly namespace: string | undefined;
  readonly name: string | undefined;
  readonly subresource: string | undefined;
  /** Set if ignoring the namespace would delete the objects of the whole cluster. */
  readonly mustBeNamespaced?: boolean;
}

/** A backend calls this when it knows the scope of the kind. */
export function checkScope({ kind, mustBeNamespaced }: Target, isNamespaced: boolean): void {
  if (mustBeNamespaced === true && !isNamespaced)
    throw badRequest(
      `${kind} is cluster-scoped, so a namespace cannot limit the deletion; leave the namespace out`,
    );
}

/** Addresses a single object, which may not have a name yet. */
export function objectTarget(
  ref: ObjectRef,
  defaultNamespace: string,
  subresource: string | undefined,
): Target {
  assertKindRef(ref);
  const { apiVersion, kind } = ref;
  const { name, namespace = defaultNamespace } = nameOf(ref);
  return { apiVersion, kind, namespace, name, subresource: subresource || undefined };
}

/** Addresses a collection. Without a namespace or `defaultNamespace`, it spans all namespaces. */
export function collectionTarget(ref: KindRef, defaultNamespace?: string): Target {
  assertKindRef(ref);
  const { apiVersion, kind, namespace = defaultNamespace } = ref;
  return { apiVersion, kind, namespace, name: undefined, subresource: undefined };
}

export function assertKindRef(ref: unknown): asserts ref is KindRef {
  if (typeof ref !== 'object' || ref === null) throw invalidRefError(ref);
  const { apiVersion, kind }: Partial<KindRef> = ref;
  if (!isNonEmptyString(apiVersion) || !isNonEmptyString(kind))
    throw invalidRefError({ apiVersion, kind });
}

export function unknownKindError({ apiVersion, kind }: Target): ApiError {
  const message = `no matches for kind ${JSON.stringify(kind)} in version ${JSON.stringify(apiVersion)}`;
  return new ApiError(404, 'NotFound', message);
}

const invalidRefError = (input: unknown): ApiError =>
  badRequest(
    `expected an object with apiVersion and kind, such as { apiVersion: 'v1', kind: 'Pod', name: 'web' }, not ${inspect(input)}`,
  );

const isNonEmptyString = (value: unknown): value is string =>
  typeof value === 'string' && value !== '';

export const nameOf = (
  ref: ObjectRef,
): { name?: string | undefined; namespace?: string | undefined } =>
  ref.metadata === undefined && 'name' in ref ? ref : (ref.metadata ?? {});
