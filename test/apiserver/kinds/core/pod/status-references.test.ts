// Tests references from Pod status to the spec, with kube-apiserver's error messages, and which
// ResourceClaims the node can read.
import { visitPodReferences } from '../../../../../apiserver/kinds/core/pod/references.ts';
import type { JsonObject } from '../../../../../apiserver/apimachinery/kube-object.ts';
import { created, lines, objectOf, strategyOf } from '../../support.ts';

const strategy = strategyOf('pods');
const gpu = 'example.com/gpu';
const resources = { requests: { [gpu]: '1' }, limits: { [gpu]: '1' }, claims: [{ name: 'own' }] };
const spec: JsonObject = {
  nodeName: 'n',
  containers: [{ name: 'a', image: 'i:1', resources }],
  resourceClaims: [
    { name: 'made', resourceClaimTemplateName: 't' },
    { name: 'own', resourceClaimName: 'o' },
  ],
};
const pod = created(strategy, objectOf('Pod', 'p', { spec }));
const mapping = { containerName: 'a', resourceName: gpu, requestName: 'r' };
const allocated = (name: string, health = 'Healthy'): JsonObject => ({
  containerStatuses: [
    { name: 'a', allocatedResourcesStatus: [{ name, resources: [{ resourceID: 'x', health }] }] },
  ],
});

it.each<[string, JsonObject, string[]]>([
  ['a claim', { resourceClaimStatuses: [{ name: 'made', resourceClaimName: 'm' }] }, []],
  [
    'an unknown claim',
    { resourceClaimStatuses: [{ name: 'x', resourceClaimName: 'm' }] },
    [
      'status.resourceClaimStatuses[0].name: Invalid value: "x": must match the name of an entry in `spec.resourceClaims`',
    ],
  ],
  [
    'a claim for a resource',
    { extendedResourceClaimStatus: { resourceClaimName: 'e', requestMappings: [mapping] } },
    [],
  ],
  [
    'a claim for an unrequested resource',
    {
      extendedResourceClaimStatus: {
        resourceClaimName: 'e',
        requestMappings: [{ ...mapping, resourceName: 'x.y/z' }],
      },
    },
    [
      'status.extendedResourceClaimStatus.requestMappings[0].resourceName: Invalid value: "x.y/z": must match the extended resource name of an entry in spec.initContainers.resources.requests or spec.containers.resources.requests',
    ],
  ],
  ['the health of a resource', allocated(gpu), []],
  ['the health of a claim', allocated('claim:own'), []],
  [
    'an invalid health for an unrequested resource',
    allocated('cpu', 'Fine'),
    [
      'status.containerStatuses[0].allocatedResourcesStatus[0].name: Invalid value: "cpu": must match one of the container\'s resource requests',
      'status.containerStatuses[0].allocatedResourcesStatus[0].resources[0].health: Unsupported value: "Fine": supported values: "Healthy", "Unhealthy", "Unknown"',
    ],
  ],
  [
    'a nominated node for a bound Pod',
    { nominatedNodeName: 'm' },
    [
      'status.nominatedNodeName: Forbidden: may not be set on pods that are already bound to a node',
    ],
  ],
])('validates a status with %s', (_what, status, expected) => {
  // Safe because a created Pod has a status.
  const next = { ...pod, status: { ...(pod['status'] as JsonObject), ...status } };
  expect(lines(strategy.validateStatusUpdate?.(next, pod) ?? [])).toEqual(expected);
});

it('references a ResourceClaim from the status only if it was generated for the Pod', () => {
  const resourceClaimStatuses = ['made', 'own', 'x'].map((name) => ({
    name,
    resourceClaimName: `for-${name}`,
  }));
  const named: string[] = [];
  visitPodReferences({ ...pod, status: { resourceClaimStatuses } }, (plural, name) => {
    if (plural === 'resourceclaims') named.push(name);
  });
  expect(named).toEqual(['o', 'for-made']);
});
