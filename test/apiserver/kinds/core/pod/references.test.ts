import { visitPodReferences } from '../../../../../apiserver/kinds/core/pod/references.ts';

const named = { name: 'a' };
const volume = (source) => ({ volumes: [{ name: 'data', ...source }] });

function referencesOf(spec, status) {
  const found = [];
  visitPodReferences({ metadata: { name: 'web' }, spec, status }, (...reference) =>
    found.push(reference.join('/')),
  );
  return found;
}

it.each([
  ['serviceaccounts/a', { serviceAccountName: 'a' }],
  ['secrets/a', { imagePullSecrets: [named, {}] }],
  ['secrets/a', { containers: [{ envFrom: [{ secretRef: named }] }] }],
  ['configmaps/a', { initContainers: [{ envFrom: [{ configMapRef: named }] }] }],
  [
    'secrets/a',
    { ephemeralContainers: [{ env: [named, { valueFrom: { secretKeyRef: named } }] }] },
  ],
  ['configmaps/a', { containers: [{ env: [{ valueFrom: { configMapKeyRef: named } }] }] }],
  ['secrets/a', volume({ secret: { secretName: 'a' } })],
  ['secrets/a', volume({ rbd: { secretRef: named } })],
  ['secrets/a', volume({ csi: { nodePublishSecretRef: named } })],
  ['secrets/a', volume({ projected: { sources: [{ secret: named }] } })],
  ['configmaps/a', volume({ projected: { sources: [{ configMap: named }] } })],
  ['configmaps/a', volume({ configMap: named })],
  ['persistentvolumeclaims/a', volume({ persistentVolumeClaim: { claimName: 'a' } })],
  ['persistentvolumeclaims/web-data', volume({ ephemeral: {} })],
])('a Pod references only %s with the spec %j', (reference, spec) => {
  expect(referencesOf(spec)).toEqual([reference]);
});

it("a Pod's status adds only the claims that are generated for it", () => {
  const resourceClaims = [
    { name: 'fixed', resourceClaimName: 'a' },
    { name: 'templated', resourceClaimTemplateName: 'b' },
  ];
  const status = {
    resourceClaimStatuses: ['fixed', 'templated', 'undeclared'].map((name) => ({
      name,
      resourceClaimName: name,
    })),
    extendedResourceClaimStatus: { resourceClaimName: 'extended' },
  };
  expect(referencesOf({ resourceClaims }, status)).toEqual(
    ['a', 'templated', 'extended'].map((name) => `resourceclaims/${name}`),
  );
});
