// A helper with which plugins select the requests that they handle.
import type { KubeObject } from '../apimachinery/kube-object.js';
import type { AdmissionRequest, Operation } from './chain.js';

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
