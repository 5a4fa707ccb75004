// The PodTopologyLabels plugin. Copies the zone and region labels of a Node to the Pods bound to
// it, so that containers can read them through the downward API (KEP-4742).
import { getObject, getString } from '../../apimachinery/field-accessors.ts';
import { defaultRelease } from '../../releases/release.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../chain.ts';
import { type EntryGetter, nodes } from '../listers.ts';
import { andThen } from '../../../runtime/concurrency/maybe-promise.ts';

const keys = ['topology.kubernetes.io/zone', 'topology.kubernetes.io/region'];

export const podTopologyLabels = (
  getEntry: EntryGetter,
  release = defaultRelease,
): AdmissionPlugin => ({
  name: 'PodTopologyLabels',
  resources: release.isEnabled('PodTopologyLabelsAdmission') ? ['pods', 'pods/binding'] : [],
  mutate: (request) => {
    const { object } = request;
    const node = targetNodeName(request);
    if (object === undefined || node === '') return undefined;
    return andThen(getEntry(nodes, node), (entry) => {
      const copied = Object.entries(entry?.labels ?? {}).filter(([key]) => keys.includes(key));
      if (copied.length === 0) return;
      object.metadata.labels = { ...object.metadata.labels, ...Object.fromEntries(copied) };
    });
  },
});

/** Returns the node that a new Pod or a Binding targets, or '' if there is none. */
function targetNodeName({ operation, subresource, object }: AdmissionRequest): string {
  if (operation !== 'CREATE') return '';
  if (subresource === undefined) return getString(object, 'spec', 'nodeName');
  const target = getObject(object, 'target');
  return getString(target, 'kind') === 'Node' ? getString(target, 'name') : '';
}
