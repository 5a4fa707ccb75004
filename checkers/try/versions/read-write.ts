// Reads what a request wrote. A stored object would also show the defaults of the current release.
import { getString } from '../../../apiserver/apimachinery/field-accessors.js';
import { apiVersionOf } from '../../../apiserver/apimachinery/kube-object.js';
import type { RestRequest } from '../../../apiserver/rest/rest-request.js';
import { readSentFields } from '../../request-body.js';
import type { Write } from './compare.js';
import { findUses } from './find-uses.js';

/** Returns undefined unless the request uses a feature. */
export function readWrite(request: RestRequest): Write | undefined {
  const { verb, resource, subresource, contentType, query } = request;
  if (resource.isCustom === true || subresource !== undefined || verb.startsWith('delete'))
    return undefined;
  const type = { apiVersion: apiVersionOf(resource.group, resource.version), kind: resource.kind };
  const parts = readSentFields(request);
  const uses = parts.flatMap((part) => findUses(type, part));
  if (uses.length === 0) return undefined;
  const namespace = resource.scope === 'Namespaced' ? request.namespace : undefined;
  const nameIn = (key: string): string => getString(parts[0], 'metadata', key);
  const name = request.name ?? (nameIn('name') || nameIn('generateName'));
  // Protobuf has no unknown fields that a server would report.
  const isValidated =
    query.get('fieldValidation') === 'Strict' && !contentType.endsWith('protobuf');
  const isStrict = isValidated || contentType.startsWith('application/apply-patch');
  return { object: { ...type, namespace, name }, uses, isStrict };
}
