// The PodTopologyLabels plugin. Copies the zone and region labels of a Node to the Pods bound to
// it, so that containers can read them through the downward API (KEP-4742).
import { child, text } from '../../kinds/validation/field-accessors.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import type { AdmissionPlugin, AdmissionRequest } from '../chain.js';
import type { Lookup } from '../listers.js';

const nodes = { group: '', version: 'v1', plural: 'nodes' };
const keys = ['topology.kubernetes.io/zone', 'topology.kubernetes.io/region'];

export const podTopologyLabels = (look: Lookup): AdmissionPlugin => ({
  name: 'PodTopologyLabels',
  mutate: (request) => {
    const { object } = request;
    const node = nodeOf(request);
    return object === undefined || node === '' ? undefined : takeLabels(object, node, look);
  },
});

/** Returns the node that a new Pod or a Binding targets, or '' if there is none. */
function nodeOf({ operation, resource, subresource, object }: AdmissionRequest): string {
  if (operation !== 'CREATE' || resource.group !== '' || resource.plural !== 'pods') return '';
  if (subresource === undefined) return text(object, 'spec', 'nodeName');
  const target = child(object, 'target');
  return subresource === 'binding' && text(target, 'kind') === 'Node' ? text(target, 'name') : '';
}

async function takeLabels(object: KubeObject, node: string, look: Lookup): Promise<void> {
  const labels = (await look(nodes, node))?.labels ?? {};
  const copied = Object.entries(labels).filter(([key]) => keys.includes(key));
  if (copied.length === 0) return;
  object.metadata.labels = { ...object.metadata.labels, ...Object.fromEntries(copied) };
}
