// The Flux Operator's ResourceSet generates objects from templates, which are not evaluated.
// https://fluxcd.control-plane.io/operator/resourceset/
import { getObjects, isSet } from '../../../apiserver/apimachinery/field-accessors.ts';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { stringifyYaml } from '../../../apiserver/apimachinery/yaml/writer.ts';
import { passivePolicy, type DeliveryContext, type GitOpsKind } from '../model/delivery.ts';
import { NotRendered } from '../model/not-rendered.ts';

/** A provider may be selected by its labels, in which case all of the namespace count. */
function describeProviders(set: KubeObject, { manifests }: DeliveryContext): string {
  const references = getObjects(set, 'spec', 'inputsFrom');
  const providers = manifests
    .listCurrentManifests()
    .filter(
      ({ kind, metadata }) =>
        kind === 'ResourceSetInputProvider' && metadata.namespace === set.metadata.namespace,
    )
    .filter(({ metadata }) =>
      references.some((it) => isSet(it, 'selector') || it['name'] === metadata.name),
    );
  return [...new Set(providers.map((it) => stringifyYaml(it)))].sort().join();
}

export const fluxResourceSet: GitOpsKind = {
  group: 'fluxcd.controlplane.io',
  kind: 'ResourceSet',
  load: () => Promise.reject(new NotRendered('its templates are not evaluated')),
  targetNamespaceOf: () => '',
  policyOf: () => passivePolicy,
  describeKnownInputs: describeProviders,
  templatesOf: (set) =>
    isSet(set, 'spec', 'resourcesTemplate') ? [] : getObjects(set, 'spec', 'resources'),
  fields: { honored: '', withoutEffect: '', notChecked: '' },
};
