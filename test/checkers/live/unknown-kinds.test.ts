import { findUnknownKinds, standInCrd } from '../../../checkers/live/unknown-kinds.ts';

const served = [
  { group: '', kind: 'Service' },
  { group: 'apiextensions.k8s.io', kind: 'CustomResourceDefinition' },
  { group: 'apps', kind: 'StatefulSet' },
  { group: 'networking.k8s.io', kind: 'Ingress' },
  { group: 'networking.k8s.io', kind: 'NetworkPolicy' },
  { group: 'rbac.authorization.k8s.io', kind: 'Role' },
];
const object = (apiVersion, kind, fields = {}) => ({ apiVersion, kind, metadata: {}, ...fields });

describe('findUnknownKinds', () => {
  it.each([
    ['cert-manager.io/v1', 'Certificate'],
    ['serving.knative.dev/v1', 'Service'],
    ['apps.kruise.io/v1', 'StatefulSet'],
    ['projectcalico.org/v3', 'NetworkPolicy'],
    ['gateway.networking.k8s.io/v1', 'Gateway'],
  ])('returns %s %s', (apiVersion, kind) => {
    const [group, version] = apiVersion.split('/');
    expect(findUnknownKinds([object(apiVersion, kind)], served)).toEqual([
      { group, kind, versions: [version] },
    ]);
  });

  it.each([
    ['app/v1', 'StatefulSet'],
    ['apps.k8s.io/v1', 'StatefulSet'],
    ['apps/v1', 'StatefulSets'],
    ['rbac.k8s.io/v1', 'Role'],
    ['rbac.authorisation.k8s.io/v1', 'Role'],
    ['networking.io/v1', 'Ingress'],
    ['networking.k8.io/v1', 'Ingress'],
  ])('leaves out the mistake %s %s', (apiVersion, kind) => {
    expect(findUnknownKinds([object(apiVersion, kind)], served)).toEqual([]);
  });

  it('leaves out a misspelled kind in a group that the objects define', () => {
    const crd = standInCrd({ group: 'example.com', kind: 'Widget', versions: ['v1'] });
    expect(findUnknownKinds([crd, object('example.com/v1', 'Wigdet')], served)).toEqual([]);
  });
});

it.each([
  ['example.com/v1', 'ProviderClass', undefined, 'Cluster'],
  ['example.com/v1', 'ProviderClass', 'shop', 'Namespaced'],
  ['hive.openshift.io/v1', 'ClusterDeployment', 'shop', 'Namespaced'],
  ['secrets-store.csi.x-k8s.io/v1', 'SecretProviderClass', undefined, 'Namespaced'],
  ['cert-manager.io/v1', 'ClusterIssuer', 'shop', 'Cluster'],
])('a stand-in for %s %s in the namespace %s is %s', (apiVersion, kind, namespace, scope) => {
  const objects = [object(apiVersion, kind, { metadata: { namespace } }), object(apiVersion, kind)];
  expect(findUnknownKinds(objects, served).map(standInCrd)).toMatchObject([{ spec: { scope } }]);
});

it.each([
  ['Gateway', 'gateways', 'Namespaced'],
  ['ClusterPolicy', 'clusterpolicies', 'Cluster'],
  ['GatewayClass', 'gatewayclasses', 'Cluster'],
  ['Cluster', 'clusters', 'Namespaced'],
])('standInCrd gives %s the plural %s and the scope %s', (kind, plural, scope) => {
  expect(standInCrd({ group: 'a.io', kind, versions: ['v1'] }).spec).toMatchObject({
    names: { plural },
    scope,
  });
});
