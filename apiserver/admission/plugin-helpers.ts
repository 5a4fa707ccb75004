// Helpers with which admission plugins select requests, change objects and build errors.
import { errorMessage } from '../../runtime/error-message.js';
import { forbidden, ApiError } from '../apimachinery/api-error.js';
import { displayName, type AdmissionRequest, type Operation } from './chain.js';
import type { KubeObject } from '../apimachinery/kube-object.js';

/** Builds the 403 Forbidden error with which an admission plugin rejects a request. */
export const admissionForbidden = (request: AdmissionRequest, message: string): ApiError =>
  forbidden(request.resource, displayName(request), message);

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
