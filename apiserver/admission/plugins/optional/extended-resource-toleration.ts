// The ExtendedResourceToleration plugin. Nodes with special devices are tainted with the extended
// resource's name, and a Pod that requests the resource gets the matching toleration.
import { child, children, ensure, text } from '../../../kinds/validation/field-accessors.js';
import { isExtended } from '../../../kinds/validation/resource-names.js';
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import type { AdmissionPlugin } from '../../chain.js';
import { objectOf } from '../../new-object.js';

export const extendedResourceToleration = (): AdmissionPlugin => ({
  name: 'ExtendedResourceToleration',
  mutate: (request) => {
    const pod = objectOf(request, '', 'pods', ['CREATE', 'UPDATE']);
    if (pod === undefined) return;
    const names = ['containers', 'initContainers']
      .flatMap((list) => children(pod, 'spec', list))
      .flatMap((container) => Object.keys(child(container, 'resources', 'requests') ?? {}))
      .filter(isExtended);
    if (names.length === 0) return;
    const spec = ensure(pod, 'spec');
    spec['tolerations'] = withDevices(children(spec, 'tolerations'), new Set(names.sort()));
  },
});

const effect = 'NoSchedule';

/**
 * Adds a toleration for each resource. An equivalent toleration with tolerationSeconds is replaced.
 */
function withDevices(
  tolerations: readonly JsonObject[],
  devices: ReadonlySet<string>,
): JsonObject[] {
  const missing = new Set(devices);
  const kept = tolerations.map((toleration) => {
    const key = text(toleration, 'key');
    const isMeant =
      devices.has(key) &&
      text(toleration, 'operator') === 'Exists' &&
      text(toleration, 'effect') === effect;
    if (!isMeant) return toleration;
    missing.delete(key);
    return { key, operator: 'Exists', effect };
  });
  return [...kept, ...[...missing].map((key) => ({ key, operator: 'Exists', effect }))];
}
