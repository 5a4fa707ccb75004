// Finds the "features" that a write request uses: kinds, fields and values that not every
// Kubernetes release has. It reads the request's body, because the stored object would also show
// the defaults that this server has added. compare.ts then decides what another release would do
// with the write.
import { getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import { apiVersionOf } from '../../../apiserver/apimachinery/kube-object.ts';
import type { RestRequest } from '../../../apiserver/rest/rest-request.ts';
import { readSentFields } from '../../live/request-body.ts';
import type { Write } from './compare.ts';
import { findUses } from './find-uses.ts';

/** Describes a write request. It returns undefined unless the request uses a feature. */
export function describeWrite(request: RestRequest): Write | undefined {
  const { verb, resource, subresource, contentType, query } = request;
  if (resource.isCustom === true || subresource !== undefined || verb.startsWith('delete'))
    return undefined;
  const type = { apiVersion: apiVersionOf(resource.group, resource.version), kind: resource.kind };
  // A JSON patch has one part for each value that it sets. Any other body is a single part.
  const parts = readSentFields(request);
  const uses = parts.flatMap((part) => findUses(type, part));
  if (uses.length === 0) return undefined;
  const namespace = resource.scope === 'Namespaced' ? request.namespace : undefined;
  const sentMetadata = (key: string): string => getString(parts[0], 'metadata', key);
  const name = request.name ?? (sentMetadata('name') || sentMetadata('generateName'));
  // A strict request fails on an unknown field. Server-side apply is always strict, and a server
  // never reports such fields in Protobuf.
  const asksForStrict =
    query.get('fieldValidation') === 'Strict' && !contentType.endsWith('protobuf');
  const isStrict = asksForStrict || contentType.startsWith('application/apply-patch');
  return { object: { ...type, namespace, name }, uses, isStrict };
}
