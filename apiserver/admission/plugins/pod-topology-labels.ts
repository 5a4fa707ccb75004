// PodTopologyLabels: a Pod tells its containers, by the downward API, in which zone and region they run: it gets the labels of the node
// that it is given to (KEP-4742).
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

/** Of a new Pod that names its node, or of a binding. '': there is none. */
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
