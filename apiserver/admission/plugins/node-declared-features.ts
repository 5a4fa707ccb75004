// The NodeDeclaredFeatureValidator plugin. Rejects an update of a bound Pod that needs a feature
// which the kubelet has not listed in its Node's status.declaredFeatures.
import { child, children, sameMeaning, text, texts } from '../../kinds/validation/field-accessors.js';
import { quote } from '../../apimachinery/api-error.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import type { AdmissionPlugin } from '../chain.js';
import type { Lookup } from '../listers.js';
import { refusal } from '../refusal.js';

const nodes = { group: '', version: 'v1', plural: 'nodes' };

/** For each feature, a predicate that reports whether a Pod update requires it. */
const features: Readonly<Record<string, (next: KubeObject, old: KubeObject) => boolean>> = {
  InPlacePodLevelResourcesVerticalScaling: (next, old) =>
    !sameMeaning(child(next, 'spec')?.['resources'], child(old, 'spec')?.['resources']),
  InPlacePodVerticalScalingInitContainers: (next, old) => {
    const after = children(next, 'spec', 'initContainers');
    return children(old, 'spec', 'initContainers').some(
      (container, index) =>
        text(container, 'restartPolicy') !== 'Always' &&
        !sameMeaning(container['resources'], after[index]?.['resources']),
    );
  },
};

export const nodeDeclaredFeatures = (look: Lookup): AdmissionPlugin => ({
  name: 'NodeDeclaredFeatureValidator',
  validate: async (request) => {
    const { resource, subresource = 'resize', operation, object, oldObject } = request;
    if (resource.group !== '' || resource.plural !== 'pods' || subresource !== 'resize') return;
    if (operation !== 'UPDATE' || object === undefined || oldObject === undefined) return;
    const name = text(object, 'spec', 'nodeName');
    if (name === '' || object.metadata.generation === oldObject.metadata.generation) return;
    const needed = Object.keys(features).filter((each) => features[each]?.(object, oldObject));
    if (needed.length === 0) return;
    const node = await look(nodes, name);
    if (node === undefined) throw refusal(request, `node ${quote(name)} not found`);
    const known = texts(node.read(), 'status', 'declaredFeatures');
    const missing = needed.filter((each) => !known.includes(each));
    if (missing.length > 0)
      throw refusal(
        request,
        `pod update requires features ${missing.join(', ')} which are not available on node ${quote(name)}`,
      );
  },
});
