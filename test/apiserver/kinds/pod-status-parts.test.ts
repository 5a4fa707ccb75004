// What the status of a Pod may name of its spec, in the words of a real kube-apiserver; and which claims its node may read.
import { expect, it } from '@jest/globals';
import { referencesOf } from '../../../apiserver/kinds/core/pod/references.js';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import { created, lines, objectOf, strategyOf } from './support.js';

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
    'another claim',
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
    'a claim for a resource that nobody asks for',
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
  ['the state of a resource', allocated(gpu), []],
  ['the state of a claim', allocated('claim:own'), []],
  [
    'an odd state of another resource',
    allocated('cpu', 'Fine'),
    [
      'status.containerStatuses[0].allocatedResourcesStatus[0].name: Invalid value: "cpu": must match one of the container\'s resource requests',
      'status.containerStatuses[0].allocatedResourcesStatus[0].resources[0].health: Unsupported value: "Fine": supported values: "Healthy", "Unhealthy", "Unknown"',
    ],
  ],
  [
    'a node for a Pod that has one',
    { nominatedNodeName: 'm' },
    [
      'status.nominatedNodeName: Forbidden: may not be set on pods that are already bound to a node',
    ],
  ],
])('%s', (_what, status, expected) => {
  const next = { ...pod, status: { ...(pod['status'] as JsonObject), ...status } }; // as: a Pod has one
  expect(lines(strategy.validateStatusUpdate?.(next, pod) ?? [])).toEqual(expected);
});

it('names a claim only where it was made for the Pod', () => {
  const resourceClaimStatuses = ['made', 'own', 'x'].map((name) => ({
    name,
    resourceClaimName: `for-${name}`,
  }));
  const named: string[] = [];
  referencesOf({ ...pod, status: { resourceClaimStatuses } }, (plural, name) => {
    if (plural === 'resourceclaims') named.push(name);
  });
  expect(named).toEqual(['o', 'for-made']);
});
