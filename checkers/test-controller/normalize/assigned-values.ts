// Finds the values that the simulated cluster assigns by chance: IP addresses, Nodes and zones. A
// controller may copy them into its own objects, so they are replaced with masks before two
// runs are compared. For example, `primary: 10.244.0.7` becomes `primary: <address>`.
import { getObjects, getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { ClusterRecorder } from '../../live/recorder.ts';
import { masks } from '../model/masks.ts';

const zoneLabel = 'topology.kubernetes.io/zone';

/** Maps each assigned value to its mask. The recorder must have listed the Nodes. */
export function findAssignedValues(recorder: ClusterRecorder): Map<string, string> {
  const objectsOf = (kind: string, group = '') =>
    recorder.list({ group, kind }).map(({ latest }) => latest);
  const pods = objectsOf('Pod');
  const services = objectsOf('Service');
  const ingresses = objectsOf('Ingress', 'networking.k8s.io');
  // Another run may schedule a Pod on another Node. So once any Pod is scheduled, every Node gets a
  // mask, and not only those in use.
  const isAnyPodScheduled = pods.some((pod) => getString(pod, 'spec', 'nodeName') !== '');
  const nodes = isAnyPodScheduled ? objectsOf('Node') : [];
  const zones = nodes.flatMap(({ metadata }) => metadata.labels?.[zoneLabel] ?? []);
  const addresses = [
    ...pods.map((pod) => getString(pod, 'status', 'podIP')),
    ...services.map((service) => getString(service, 'spec', 'clusterIP')),
    ...[...services, ...ingresses].flatMap(loadBalancerAddresses),
    ...nodes.flatMap(nodeAddresses),
  ].filter(isIpv4);
  // A Pod's DNS name has its address with dashes, as in `10-244-0-7.default.pod`.
  const dashedAddresses = addresses.map((address) => address.replaceAll('.', '-'));

  const masksByValue = new Map<string, string>();
  for (const address of [...addresses, ...dashedAddresses])
    masksByValue.set(address, masks.address);
  for (const { metadata } of nodes) masksByValue.set(metadata.name, masks.node);
  for (const zone of zones) masksByValue.set(zone, masks.zone);
  return masksByValue;
}

/** The fields of addresses can also be empty, or hold a host name or `None`. */
const isIpv4 = (text: string): boolean => /^[\d.]+$/.test(text);

const loadBalancerAddresses = (object: KubeObject): string[] =>
  getObjects(object, 'status', 'loadBalancer', 'ingress').map((entry) => getString(entry, 'ip'));

const nodeAddresses = (node: KubeObject): string[] =>
  getObjects(node, 'status', 'addresses').map((entry) => getString(entry, 'address'));
