// Validates that the claims and resources in a Pod's status exist in its spec, and that the
// reported user IDs are in range.
import type { JsonObject, KubeObject } from '../../../apimachinery/kube-object.js';
import {
  type Fact,
  facts,
  given,
  isRepeated,
  list,
  required,
  type Rule,
  unique,
} from '../../validation/validators.js';
import { asText, child, children, isSet, text } from '../../validation/field-accessors.js';
import {
  between,
  bytesMax,
  dnsLabel,
  oneOf,
  subdomain,
  textThat,
} from '../../validation/value-validators.js';

const claimOf = (names: ReadonlySet<string>): Fact =>
  facts({
    name: [
      textThat(
        (name) => names.has(name),
        'must match the name of an entry in `spec.resourceClaims`',
      ),
      unique,
    ],
    resourceClaimName: given(subdomain),
  });

type Containers = ReadonlyMap<string, JsonObject>;

/** Validates a mapping from a container's extended resource to a request of the ResourceClaim. */
const mappingOf = (containers: Containers): Fact =>
  facts((mapping, at) => {
    const [name, resource] = [text(mapping, 'containerName'), text(mapping, 'resourceName')];
    const container = containers.get(name);
    if (container === undefined)
      at.invalid(
        'containerName',
        name,
        'must match the name of an entry in spec.initContainers.name or spec.containers.name',
      );
    else if (!isSet(container, 'resources', 'requests', resource))
      at.invalid(
        'resourceName',
        resource,
        'must match the extended resource name of an entry in spec.initContainers.resources.requests or spec.containers.resources.requests',
      );
    at.check('requestName', mapping['requestName'], dnsLabel);
    if (isRepeated(`${name}\n${resource}\n${text(mapping, 'requestName')}`, at))
      for (const field of ['containerName', 'resourceName', 'requestName'])
        at.duplicate(field, text(mapping, field));
  });

const id = between(0, 2 ** 31 - 1);
const user = facts({ linux: { uid: id, gid: id, supplementalGroups: list(id) } });

const health = list({
  health: oneOf('Healthy', 'Unhealthy', 'Unknown'),
  message: given(required('must be non-empty if specified', bytesMax(1024))),
  resourceID: unique,
});

/** `name` is either `claim:<name>/<request>` or the name of a requested resource. */
function isAskedFor(container: JsonObject, name: string): boolean {
  if (!name.startsWith('claim:')) return isSet(container, 'resources', 'requests', name);
  return children(container, 'resources', 'claims').some((claim) => {
    const request = text(claim, 'request');
    return name === `claim:${text(claim, 'name')}${request === '' ? '' : `/${request}`}`;
  });
}

const statusOf = (containers: Containers): Fact =>
  facts({ user }, (status, at) => {
    const container = containers.get(text(status, 'name'));
    at.each('allocatedResourcesStatus', children(status, 'allocatedResourcesStatus'), (one, at) => {
      const name = text(one, 'name');
      if (container !== undefined && !isAskedFor(container, name))
        at.invalid(
          'name',
          name,
          name.startsWith('claim:')
            ? "must match one of the container's resource claims in a format 'claim:<claimName>/<request>' or 'claim:<claimName>' if request is empty"
            : "must match one of the container's resource requests",
        );
      at.check('resources', one['resources'], health);
    });
  });

const named = (containers: readonly JsonObject[]): Containers =>
  new Map(containers.map((container) => [text(container, 'name'), container]));

export const checkStatusParts: Rule<KubeObject> = (pod, at) => {
  const [spec, status] = [child(pod, 'spec'), child(pod, 'status') ?? {}];
  const [main, first] = [children(spec, 'containers'), children(spec, 'initContainers')];
  const claims = children(spec, 'resourceClaims').map(({ name }) => asText(name));
  const parts: Record<string, Fact> = {
    resourceClaimStatuses: list(claimOf(new Set(claims))),
    extendedResourceClaimStatus: facts({
      requestMappings: required(
        'at least one request mapping is required',
        list(mappingOf(named([...first, ...main]))),
      ),
      resourceClaimName: required(subdomain),
    }),
    containerStatuses: list(statusOf(named(main))),
    initContainerStatuses: list(statusOf(named(first))),
  };
  for (const [field, fact] of Object.entries(parts))
    if (isSet(status, field)) at.check(`status.${field}`, status[field], fact);
};
