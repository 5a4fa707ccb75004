// The ExtendedResourceToleration plugin. Nodes with special devices are tainted with the extended
// resource's name, and a Pod that requests the resource gets the matching toleration.
import {
  getObject,
  getObjects,
  getOrCreateObject,
  getString,
} from '../../../apimachinery/field-accessors.ts';
import { isExtendedResource } from '../../../kinds/validation/resource-names.ts';
import type { JsonObject } from '../../../apimachinery/kube-object.ts';
import type { AdmissionPlugin } from '../../chain.ts';
import { matchObject } from '../../plugin-helpers.ts';

export const extendedResourceToleration = (): AdmissionPlugin => ({
  name: 'ExtendedResourceToleration',
  mutate: (request) => {
    const pod = matchObject(request, '', 'pods', ['CREATE', 'UPDATE']);
    if (pod === undefined) return;
    const names = ['containers', 'initContainers']
      .flatMap((list) => getObjects(pod, 'spec', list))
      .flatMap((container) => Object.keys(getObject(container, 'resources', 'requests') ?? {}))
      .filter(isExtendedResource);
    if (names.length === 0) return;
    const spec = getOrCreateObject(pod, 'spec');
    spec['tolerations'] = addResourceTolerations(
      getObjects(spec, 'tolerations'),
      new Set(names.sort()),
    );
  },
});

const effect = 'NoSchedule';

/**
 * Adds a toleration for each resource. An equivalent toleration with tolerationSeconds is replaced.
 */
function addResourceTolerations(
  tolerations: readonly JsonObject[],
  resourceNames: ReadonlySet<string>,
): JsonObject[] {
  const missing = new Set(resourceNames);
  const updated = tolerations.map((toleration) => {
    const key = getString(toleration, 'key');
    const isMatch =
      resourceNames.has(key) &&
      getString(toleration, 'operator') === 'Exists' &&
      getString(toleration, 'effect') === effect;
    if (!isMatch) return toleration;
    missing.delete(key);
    return { key, operator: 'Exists', effect };
  });
  return [...updated, ...[...missing].map((key) => ({ key, operator: 'Exists', effect }))];
}
