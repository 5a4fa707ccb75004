// Builds the request attributes that webhooks receive and CEL expressions see: an admission.k8s.io
// AdmissionRequest without its objects.
import { isNamespaces } from '../apimachinery/api-error.ts';
import type { JsonObject, GroupVersionKind } from '../apimachinery/kube-object.ts';
import type { Resource } from '../kinds/resource.ts';
import type { AdmissionRequest } from './chain.ts';

const groupVersionKind = ({ group, version, kind }: GroupVersionKind): JsonObject => ({
  group,
  version,
  kind,
});
const groupVersionResource = ({ group, version, plural }: Resource): JsonObject => ({
  group,
  version,
  resource: plural,
});

/** A request for a Namespace reports the Namespace's own name as its namespace. */
export const namespaceOf = ({ resource, name, namespace = '' }: AdmissionRequest): string =>
  isNamespaces(resource) ? name : namespace;

/** `matched` is the resource in the API version that the rule matched. */
export function buildRequestAttributes(request: AdmissionRequest, matched: Resource): JsonObject {
  const { resource, subresource, name, operation, user, isDryRun } = request;
  const namespace = namespaceOf(request);
  const kind = (target: Resource): JsonObject =>
    groupVersionKind(
      subresource === undefined ? target : (target.subresources[subresource]?.kind ?? target),
    );
  return {
    kind: kind(matched),
    resource: groupVersionResource(matched),
    ...(subresource !== undefined && { subResource: subresource }),
    requestKind: kind(resource),
    requestResource: groupVersionResource(resource),
    ...(subresource !== undefined && { requestSubResource: subresource }),
    ...(name !== '' && { name }),
    ...(namespace !== '' && { namespace }),
    operation,
    userInfo: {
      username: user.name,
      ...(user.uid !== '' && { uid: user.uid }),
      groups: [...user.groups],
      // Safe because the values of `extra` are string arrays.
      ...(Object.keys(user.extra).length > 0 && { extra: { ...user.extra } as JsonObject }),
    },
    dryRun: isDryRun,
  };
}
