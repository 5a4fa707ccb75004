// A ReplicaSet must keep the template that its Deployment stored under an earlier version.
// Otherwise the Deployment controller would create ReplicaSets endlessly.
import type { JsonObject, KubeObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import { builtInResources } from '../../../../apiserver/kinds/built-in-resources.ts';
import { defaultRelease } from '../../../../apiserver/releases/release.ts';
import { dropDisabledFields } from '../../../../apiserver/rest/release-rules.ts';
import { kubernetesTypes } from '../../../../apiserver/schema/type-registry.ts';
import { kinds } from '../../../support/objects/kinds.ts';
import { created, objectOf } from '../support.ts';

const sets = builtInResources(kinds).find(({ kind }) => kind === 'ReplicaSet')?.strategy ?? {};
const replicaSetOwnedBy = (kind: string): KubeObject => {
  const container: JsonObject = {
    name: 'a',
    image: 'i:1',
    lifecycle: { stopSignal: 'SIGUSR1' },
    resources: { requests: { cpu: '62500u', memory: '1024Mi' } },
  };
  const claim = { resources: { requests: { storage: '1000500u' } }, dataSource: { kind: 'A' } };
  const volumes = [{ name: 'v', ephemeral: { volumeClaimTemplate: { spec: claim } } }];
  const template = { metadata: { labels: { a: 'b' } }, spec: { containers: [container], volumes } };
  const selector = { matchLabels: { a: 'b' } };
  const set = objectOf('ReplicaSet', 'r', { spec: { selector, template } });
  set.metadata.ownerReferences = [
    { apiVersion: 'apps/v1', kind, name: 'd', uid: 'u', controller: true },
  ];
  const deps = { release: defaultRelease, types: kubernetesTypes };
  dropDisabledFields(deps, 'io.k8s.api.apps.v1.ReplicaSet', set);
  return created(sets, set);
};
const path = 'spec.template.spec.containers.0';
const claimPath = 'spec.template.spec.volumes.0.ephemeral.volumeClaimTemplate.spec';

it('a ReplicaSet owned by a Deployment keeps unrounded quantities and disabled fields', () => {
  const set = replicaSetOwnedBy('Deployment');
  expect(set).toHaveProperty(`${path}.resources.requests`, { cpu: '62500u', memory: '1Gi' });
  expect(set).toHaveProperty(`${path}.lifecycle`, { stopSignal: 'SIGUSR1' });
  expect(set).toHaveProperty(claimPath, {
    resources: { requests: { storage: '1000500u' } },
    dataSource: { kind: 'A' },
    volumeMode: 'Filesystem',
  });
});

it('any other ReplicaSet has its quantities rounded and disabled fields dropped', () => {
  const set = replicaSetOwnedBy('Other');
  expect(set).toHaveProperty(`${path}.resources.requests`, { cpu: '63m', memory: '1Gi' });
  expect(set).not.toHaveProperty(`${path}.lifecycle`);
});
