// Remembers which permission a rejected request lacked. It can differ from the request's own verb
// and resource: an apply of a missing object needs `create`, for example.
import { qualifiedName, type ApiError } from '../../apimachinery/api-error.ts';

interface Target {
  readonly group: string;
  readonly plural: string;
  readonly subresource: string;
}

/** This is not a field of ApiError, because clients see the same class. */
const permissions = new WeakMap<ApiError, string>();

/** Returns kubectl's notation, such as `deployments.apps/scale`. */
export function formatResource({ group, plural, subresource }: Target): string {
  const qualified = qualifiedName({ group, plural });
  return subresource === '' ? qualified : `${qualified}/${subresource}`;
}

/** Returns text such as `update deployments.apps/scale` or `get /metrics`. */
export const formatPermission = (verb: string, target: Target | string): string =>
  `${verb} ${typeof target === 'string' ? target : formatResource(target)}`;

/** @param target A resource, or a path that is not one. */
export function markDenied(error: ApiError, verb: string, target: Target | string): ApiError {
  permissions.set(error, formatPermission(verb, target));
  return error;
}

/** Returns undefined for any other error, such as the 403 of an exceeded quota. */
export const deniedPermissionOf = (error: ApiError): string | undefined => permissions.get(error);
