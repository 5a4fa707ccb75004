// Helpers with which admission plugins select requests, change objects and build errors.
import { errorMessage } from '../../runtime/text/error-message.ts';
import { forbidden, ApiError, type StatusCause, notFound } from '../apimachinery/api-error.ts';
import type { StoredEntry } from '../storage/cache/entry.ts';
import { requireInput } from './inputs.ts';
import { displayName, type AdmissionRequest, type Operation } from './chain.ts';
import type { KubeObject } from '../apimachinery/kube-object.ts';
import { type EntryGetter, namespaces } from './listers.ts';

/** Builds the 403 Forbidden error with which an admission plugin rejects a request. */
export const admissionForbidden = (
  request: AdmissionRequest,
  message: string,
  causes?: readonly StatusCause[],
): ApiError => forbidden(request.resource, displayName(request), message, causes);

/** Returns the request's object if the resource and operation match and there is no subresource. */
export function matchObject(
  request: AdmissionRequest,
  group: string,
  plural: string,
  operations: readonly Operation[] = ['CREATE'],
): KubeObject | undefined {
  const { resource, subresource, operation, object } = request;
  const isMatch = resource.plural === plural && resource.group === group;
  return isMatch && subresource === undefined && operations.includes(operation)
    ? object
    : undefined;
}

/**
 * Replaces an object's fields in place, because other code holds references to the request's
 * object.
 */
export function replaceFields(object: KubeObject, changed: KubeObject): void {
  for (const name of Object.keys(object))
    if (changed[name] === undefined) Reflect.deleteProperty(object, name);
  Object.assign(object, changed);
}

/**
 * Builds the error that kube-apiserver returns when a plugin fails without a Status: code 500, no
 * reason and the plain message.
 */
export const unclassifiedError = (error: unknown): ApiError =>
  new ApiError(500, '', errorMessage(error));

/** Reads the settings of the request's Namespace, which must not change before the commit. */
export async function readNamespace<T>(
  { namespace = '', preconditions }: AdmissionRequest,
  getEntry: EntryGetter,
  read: (entry: StoredEntry) => T,
): Promise<T> {
  const entry = await getEntry(namespaces, namespace);
  if (entry === undefined) throw notFound(namespaces, namespace);
  preconditions.push(requireInput(entry));
  try {
    return read(entry);
  } catch (error) {
    throw unclassifiedError(error);
  }
}
