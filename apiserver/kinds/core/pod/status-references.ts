// Validates that the claims and resources in a Pod's status exist in its spec, and that the
// reported user IDs are in range.
import type { JsonObject, KubeObject } from '../../../apimachinery/kube-object.js';
import {
  type FieldValidator,
  objectValidator,
  ifSet,
  isRepeated,
  list,
  mustBeNonEmpty,
  type ObjectValidator,
  unique,
} from '../../validation/validators.js';
import {
  asString,
  getObject,
  getObjects,
  isSet,
  getString,
} from '../../validation/field-accessors.js';
import {
  between,
  maxBytes,
  dnsLabel,
  oneOf,
  subdomain,
  stringWhere,
} from '../../validation/value-validators.js';

const claimStatusValidator = (names: ReadonlySet<string>): FieldValidator =>
  objectValidator({
    name: [
      stringWhere(
        (name) => names.has(name),
        'must match the name of an entry in `spec.resourceClaims`',
      ),
      unique,
    ],
    resourceClaimName: ifSet(subdomain),
  });

type Containers = ReadonlyMap<string, JsonObject>;

/** Validates a mapping from a container's extended resource to a request of the ResourceClaim. */
const requestMappingValidator = (containers: Containers): FieldValidator =>
  objectValidator((mapping, at) => {
    const [name, resource] = [
      getString(mapping, 'containerName'),
      getString(mapping, 'resourceName'),
    ];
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
    if (isRepeated(`${name}\n${resource}\n${getString(mapping, 'requestName')}`, at))
      for (const field of ['containerName', 'resourceName', 'requestName'])
        at.duplicate(field, getString(mapping, field));
  });

const id = between(0, 2 ** 31 - 1);
const user = objectValidator({ linux: { uid: id, gid: id, supplementalGroups: list(id) } });

const health = list({
  health: oneOf('Healthy', 'Unhealthy', 'Unknown'),
  message: ifSet(mustBeNonEmpty('must be non-empty if specified', maxBytes(1024))),
  resourceID: unique,
});

/** `name` is either `claim:<name>/<request>` or the name of a requested resource. */
function isRequested(container: JsonObject, name: string): boolean {
  if (!name.startsWith('claim:')) return isSet(container, 'resources', 'requests', name);
  return getObjects(container, 'resources', 'claims').some((claim) => {
    const request = getString(claim, 'request');
    return name === `claim:${getString(claim, 'name')}${request === '' ? '' : `/${request}`}`;
  });
}

const containerStatusValidator = (containers: Containers): FieldValidator =>
  objectValidator({ user }, (status, at) => {
    const container = containers.get(getString(status, 'name'));
    at.each(
      'allocatedResourcesStatus',
      getObjects(status, 'allocatedResourcesStatus'),
      (resourceStatus, at) => {
        const name = getString(resourceStatus, 'name');
        if (container !== undefined && !isRequested(container, name))
          at.invalid(
            'name',
            name,
            name.startsWith('claim:')
              ? "must match one of the container's resource claims in a format 'claim:<claimName>/<request>' or 'claim:<claimName>' if request is empty"
              : "must match one of the container's resource requests",
          );
        at.check('resources', resourceStatus['resources'], health);
      },
    );
  });

const indexByName = (containers: readonly JsonObject[]): Containers =>
  new Map(containers.map((container) => [getString(container, 'name'), container]));

export const checkStatusReferences: ObjectValidator<KubeObject> = (pod, at) => {
  const [spec, status] = [getObject(pod, 'spec'), getObject(pod, 'status') ?? {}];
  const [regular, init] = [getObjects(spec, 'containers'), getObjects(spec, 'initContainers')];
  const claims = getObjects(spec, 'resourceClaims').map(({ name }) => asString(name));
  const validators: Record<string, FieldValidator> = {
    resourceClaimStatuses: list(claimStatusValidator(new Set(claims))),
    extendedResourceClaimStatus: objectValidator({
      requestMappings: mustBeNonEmpty(
        'at least one request mapping is required',
        list(requestMappingValidator(indexByName([...init, ...regular]))),
      ),
      resourceClaimName: mustBeNonEmpty(subdomain),
    }),
    containerStatuses: list(containerStatusValidator(indexByName(regular))),
    initContainerStatuses: list(containerStatusValidator(indexByName(init))),
  };
  for (const [field, validator] of Object.entries(validators))
    if (isSet(status, field)) at.check(`status.${field}`, status[field], validator);
};
