// Validates that the claims and resources in a Pod's status exist in its spec, and that the
// reported user IDs are in range.
import {
  stringOrEmpty,
  type JsonObject,
  type KubeObject,
} from '../../../apimachinery/kube-object.ts';
import {
  type FieldValidator,
  fromRelease,
  ifAnySet,
  objectValidator,
  ifSet,
  isRepeated,
  eachItem,
  mustBeNonEmpty,
  type ObjectValidator,
  unique,
  reportAs,
  ifNonEmpty,
} from '../../validation/validators.ts';
import type { ValidationContext } from '../../validation/validation-context.ts';
import { getObject, getObjects, isSet, getString } from '../../../apimachinery/field-accessors.ts';
import {
  between,
  maxBytes,
  dnsLabel,
  oneOf,
  subdomain,
  forbidden,
} from '../../validation/value-validators.ts';

/** The validators in this file have the Pod's spec as their scope. */
type SpecScope = JsonObject | undefined;

/** Runs a validator with data that is derived from the spec only if the field is set. */
const withDerivedScope = <Scope>(
  derive: (spec: SpecScope) => Scope,
  validator: FieldValidator<Scope>,
): FieldValidator<SpecScope> =>
  ifSet((value, ctx: ValidationContext<SpecScope>) => {
    validator(value, ctx.withScope(derive(ctx.scope)));
  });

type ItemsByName = ReadonlyMap<string, JsonObject>;

const indexByName =
  (...lists: readonly string[]) =>
  (spec: SpecScope): ItemsByName => {
    const items = new Map<string, JsonObject>();
    for (const list of lists)
      for (const item of getObjects(spec, list)) items.set(getString(item, 'name'), item);
    return items;
  };

const knownClaim: FieldValidator<ItemsByName> = (value, ctx) => {
  const name = stringOrEmpty(value);
  if (!ctx.scope.has(name))
    ctx.invalid('', name, 'must match the name of an entry in `spec.resourceClaims`');
};

const claimStatus = objectValidator({
  name: [knownClaim, unique],
  resourceClaimName: ifSet(fromRelease(36, subdomain, reportAs('name', subdomain))),
});

/** Validates a mapping from a container's extended resource to a request of the ResourceClaim. */
const requestMapping = objectValidator<ItemsByName>((mapping, ctx) => {
  const [name, resource] = [
    getString(mapping, 'containerName'),
    getString(mapping, 'resourceName'),
  ];
  const container = ctx.scope.get(name);
  if (container === undefined)
    ctx.invalid(
      'containerName',
      name,
      'must match the name of an entry in spec.initContainers.name or spec.containers.name',
    );
  else if (!isSet(container, 'resources', 'requests', resource))
    ctx.invalid(
      'resourceName',
      resource,
      'must match the extended resource name of an entry in spec.initContainers.resources.requests or spec.containers.resources.requests',
    );
  // kube-apiserver leaves the list out of this error's path.
  ctx.checkElsewhere(2, 'requestName', mapping['requestName'], dnsLabel);
  // Before 1.35, a container's resource can have only one request.
  const keyFields = ['containerName', 'resourceName'];
  if (ctx.release.hasRule(35)) keyFields.push('requestName');
  if (isRepeated(keyFields.map((field) => getString(mapping, field)).join('\n'), ctx))
    for (const field of keyFields) ctx.duplicate(field, getString(mapping, field));
});

const id = between(0, 2 ** 31 - 1);
const uid = fromRelease(37, between(0, 2 ** 32 - 1), id);
const linuxUser = objectValidator({ uid, gid: id, supplementalGroups: eachItem(id) });
const users = eachItem<SpecScope>({
  user: {
    linux: ifSet((user, ctx: ValidationContext<SpecScope>) => {
      if (getString(ctx.scope, 'os', 'name') === 'windows')
        ctx.forbidden('', 'cannot be set for a windows pod');
      else linuxUser(user, ctx);
    }),
  },
});

const health = eachItem({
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

const containerStatus = objectValidator<ItemsByName>(
  ifAnySet(['allocatedResourcesStatus'], (status, ctx) => {
    const container = ctx.scope.get(getString(status, 'name'));
    ctx.each(
      'allocatedResourcesStatus',
      getObjects(status, 'allocatedResourcesStatus'),
      (resourceStatus, ctx) => {
        const name = getString(resourceStatus, 'name');
        const claimFormat = ctx.release.hasRule(37)
          ? "as 'claim:<claimName>/<requestName>' when container.resources.claims[*].request is set or 'claim:<claimName>' when it is empty"
          : "in a format 'claim:<claimName>/<request>' or 'claim:<claimName>' if request is empty";
        if (container !== undefined && !isRequested(container, name))
          ctx.invalid(
            'name',
            name,
            name.startsWith('claim:')
              ? `must match one of the container's resource claims ${claimFormat}`
              : "must match one of the container's resource requests",
          );
        ctx.check('resources', resourceStatus['resources'], health);
      },
    );
  }),
);

const statusReferences = objectValidator<SpecScope>(
  {
    resourceClaimStatuses: withDerivedScope(indexByName('resourceClaims'), eachItem(claimStatus)),
    extendedResourceClaimStatus: withDerivedScope(
      indexByName('initContainers', 'containers'),
      objectValidator({
        requestMappings: mustBeNonEmpty(
          'at least one request mapping is required',
          eachItem(requestMapping),
        ),
        resourceClaimName: mustBeNonEmpty(subdomain),
      }),
    ),
    containerStatuses: withDerivedScope(indexByName('containers'), eachItem(containerStatus)),
    initContainerStatuses: withDerivedScope(
      indexByName('initContainers'),
      eachItem(containerStatus),
    ),
  },
  {
    containerStatuses: users,
    initContainerStatuses: users,
    ephemeralContainerStatuses: [
      users,
      eachItem({
        allocatedResourcesStatus: ifNonEmpty(
          forbidden('must not be specified in container status'),
        ),
      }),
    ],
  },
);

export const checkStatusReferences: ObjectValidator<KubeObject> = (pod, ctx) => {
  ctx.withScope(getObject(pod, 'spec')).check('status', pod['status'], statusReferences);
};
