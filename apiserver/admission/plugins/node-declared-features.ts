// The NodeDeclaredFeatureValidator plugin. Rejects an update of a bound Pod that needs a feature
// which the kubelet has not listed in its Node's status.declaredFeatures.
import {
  getObject,
  getObjects,
  semanticDeepEqual,
  getString,
  getStrings,
} from '../../apimachinery/field-accessors.ts';
import { quote } from '../../apimachinery/api-error.ts';
import type { KubeObject } from '../../apimachinery/kube-object.ts';
import type { AdmissionPlugin } from '../chain.ts';
import { type EntryGetter, nodes } from '../listers.ts';
import { admissionForbidden } from '../plugin-helpers.ts';
import { andThen } from '../../../runtime/concurrency/maybe-promise.ts';

/** For each feature, a predicate that reports whether a Pod update requires it. */
const features: Readonly<Record<string, (next: KubeObject, old: KubeObject) => boolean>> = {
  InPlacePodLevelResourcesVerticalScaling: (next, old) =>
    !semanticDeepEqual(
      getObject(next, 'spec')?.['resources'],
      getObject(old, 'spec')?.['resources'],
    ),
  InPlacePodVerticalScalingInitContainers: (next, old) => {
    const after = getObjects(next, 'spec', 'initContainers');
    return getObjects(old, 'spec', 'initContainers').some(
      (container, index) =>
        getString(container, 'restartPolicy') !== 'Always' &&
        !semanticDeepEqual(container['resources'], after[index]?.['resources']),
    );
  },
};

export const nodeDeclaredFeatures = (getEntry: EntryGetter): AdmissionPlugin => ({
  name: 'NodeDeclaredFeatureValidator',
  resources: ['pods', 'pods/resize'],
  validate: (request) => {
    const { operation, object, oldObject } = request;
    if (operation !== 'UPDATE' || object === undefined || oldObject === undefined) return undefined;
    const name = getString(object, 'spec', 'nodeName');
    if (name === '' || object.metadata.generation === oldObject.metadata.generation)
      return undefined;
    const needed = Object.keys(features).filter((feature) =>
      features[feature]?.(object, oldObject),
    );
    if (needed.length === 0) return undefined;
    return andThen(getEntry(nodes, name), (node) => {
      if (node === undefined) throw admissionForbidden(request, `node ${quote(name)} not found`);
      const declared = getStrings(node.read(), 'status', 'declaredFeatures');
      const missing = needed.filter((feature) => !declared.includes(feature));
      if (missing.length > 0)
        throw admissionForbidden(
          request,
          `pod update requires features ${missing.join(', ')} which are not available on node ${quote(name)}`,
        );
    });
  },
});
