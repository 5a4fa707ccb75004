// Converts EndpointSlices that old clusters stored as discovery.k8s.io/v1beta1, which has no `zone`
// field.
import type { KubeObject } from '../../apimachinery/kube-object.js';
import { asStringMap, getObjects } from '../../apimachinery/field-accessors.js';

/** Moves the zone out of each endpoint's `topology`, in place. */
export function endpointSliceFromV1beta1(slice: KubeObject): KubeObject {
  if (slice.apiVersion !== 'discovery.k8s.io/v1beta1') return slice;
  for (const endpoint of getObjects(slice, 'endpoints')) {
    const topology: Record<string, string> = { ...asStringMap(endpoint['topology']) };
    const { 'topology.kubernetes.io/zone': zone, ...others } = topology;
    delete endpoint['topology'];
    if (others['kubernetes.io/hostname'] === endpoint['nodeName'])
      delete others['kubernetes.io/hostname'];
    if (Object.keys(others).length > 0) endpoint['deprecatedTopology'] = others;
    if (zone !== undefined) endpoint['zone'] = zone;
  }
  return slice;
}
