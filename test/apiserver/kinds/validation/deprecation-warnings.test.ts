// Checks that deprecation warnings match those of kube-apiserver.
import { defaultRelease } from '../../../../apiserver/releases/release.ts';
import type { JsonObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import { objectOf, strategyOf, template } from '../support.ts';

const annotated = (...names: readonly string[]): JsonObject => ({
  metadata: { annotations: Object.fromEntries(names.map((name) => [name, 'x'])) },
});
const zone = { key: 'failure-domain.beta.kubernetes.io/zone', operator: 'In', values: ['a'] };
const terms = [{ matchExpressions: [zone] }];
const fractions = { resources: { requests: { storage: '1500m' } } };

it.each<[string, JsonObject, string[]]>([
  [
    'persistentvolumes',
    {
      ...annotated('volume.beta.kubernetes.io/storage-class'),
      spec: { rbd: {}, nodeAffinity: { required: { nodeSelectorTerms: terms } } },
    },
    [
      'metadata.annotations[volume.beta.kubernetes.io/storage-class]: deprecated since v1.8; use "storageClassName" attribute instead',
      'spec.rbd: deprecated in v1.28, non-functional in v1.31+',
      'spec.nodeAffinity.required.nodeSelectorTerms[0].matchExpressions[0].key: failure-domain.beta.kubernetes.io/zone is deprecated since v1.17; use "topology.kubernetes.io/zone" instead',
    ],
  ],
  [
    'persistentvolumeclaims',
    { spec: fractions },
    [
      'spec.resources.requests[storage]: fractional byte value "1500m" is invalid, must be an integer',
    ],
  ],
  [
    'storageclasses.storage.k8s.io',
    { allowedTopologies: [{ matchLabelExpressions: [zone] }] },
    [
      'allowedTopologies[0].matchLabelExpressions[0].key: deprecated since v1.17; use "topology.kubernetes.io/zone" instead',
    ],
  ],
  [
    'csistoragecapacities.storage.k8s.io',
    {
      nodeTopology: { matchExpressions: [zone], matchLabels: { 'beta.kubernetes.io/os': 'linux' } },
    },
    [
      'nodeTopology.matchExpressions[0].key: failure-domain.beta.kubernetes.io/zone is deprecated since v1.17; use "topology.kubernetes.io/zone" instead',
      'nodeTopology.matchLabels.beta.kubernetes.io/os: deprecated since v1.14; use "kubernetes.io/os" instead',
    ],
  ],
  [
    'runtimeclasses.node.k8s.io',
    { scheduling: { nodeSelector: { 'beta.kubernetes.io/os': 'linux' } } },
    ['scheduling.nodeSelector: deprecated since v1.14; use "kubernetes.io/os" instead'],
  ],
  [
    'ingresses.networking.k8s.io',
    annotated('kubernetes.io/ingress.class'),
    [
      `annotation "kubernetes.io/ingress.class" is deprecated, please use 'spec.ingressClassName' instead`,
    ],
  ],
  [
    'services',
    annotated('service.kubernetes.io/topology-aware-hints'),
    [
      'annotation service.kubernetes.io/topology-aware-hints is deprecated, please use service.kubernetes.io/topology-mode instead',
    ],
  ],
  [
    'serviceaccounts',
    annotated('kubernetes.io/enforce-mountable-secrets'),
    [
      'metadata.annotations[kubernetes.io/enforce-mountable-secrets]: deprecated in v1.32+; prefer separate namespaces to isolate access to mounted secrets',
    ],
  ],
  [
    'deployments.apps',
    {
      spec: {
        template: {
          ...template,
          ...annotated('container.apparmor.security.beta.kubernetes.io/web'),
        },
      },
    },
    [
      'spec.template.metadata.annotations[container.apparmor.security.beta.kubernetes.io/web]: deprecated since v1.30; use the "appArmorProfile" field instead',
    ],
  ],
  [
    'statefulsets.apps',
    { spec: { template, volumeClaimTemplates: [{ spec: fractions }] } },
    [
      'spec.volumeClaimTemplates[0].resources.requests[storage]: fractional byte value "1500m" is invalid, must be an integer',
    ],
  ],
])('%s return warnings', (name, rest, warnings) => {
  const object = objectOf('Any', 'a', rest);
  expect(strategyOf(name).warnings?.(object, undefined, defaultRelease)).toEqual(warnings);
});

it('a workload update does not warn about an unchanged template', () => {
  const old = objectOf('Deployment', 'a', {
    metadata: { generation: 1 },
    spec: { template: { ...template, ...annotated('seccomp.security.alpha.kubernetes.io/pod') } },
  });
  const { warnings } = strategyOf('deployments.apps');
  expect(warnings?.(old, old)).toEqual([]);
  expect(warnings?.({ ...old, metadata: { generation: 2 } }, old)).toHaveLength(1);
});
