// Table columns for Services, and the load balancer address cell that Ingresses share.
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import { column, labelsOf, textAt, textOr, wide, withNameAndAge } from '../../columns/cells.js';
import type { Column } from '../../resource.js';
import { children, texts, integer } from '../../validation/field-accessors.js';

/** Returns the unique load balancer addresses, sorted. */
export function balancerAddresses(object: JsonObject): string[] {
  const addresses = children(object, 'status', 'loadBalancer', 'ingress').map((item) =>
    textOr(textAt(item, 'hostname'), item, 'ip'),
  );
  return [...new Set(addresses.filter((address) => address !== ''))].sort();
}

function externalAddress(service: JsonObject): string {
  const named = texts(service, 'spec', 'externalIPs');
  switch (textAt(service, 'spec', 'type')) {
    case 'ClusterIP':
    case 'NodePort':
      return named.length === 0 ? '<none>' : named.join(',');
    case 'LoadBalancer': {
      const all = [...balancerAddresses(service), ...named];
      return all.length === 0 ? '<pending>' : all.join(',');
    }
    case 'ExternalName':
      return textAt(service, 'spec', 'externalName');
    default:
      return '<unknown>';
  }
}

/** Formats ports as `80:30080/TCP,443/TCP`. */
function servicePorts(service: JsonObject): string {
  const ports = children(service, 'spec', 'ports').map((port) => {
    const nodePort = integer(port, 'nodePort');
    const number = textAt(port, 'port');
    const protocol = textAt(port, 'protocol');
    return nodePort > 0 ? `${number}:${nodePort}/${protocol}` : `${number}/${protocol}`;
  });
  return ports.length === 0 ? '<none>' : ports.join(',');
}

export const serviceColumns: readonly Column[] = withNameAndAge(
  column('Type', 'How the service is exposed.', 'spec.type'),
  column('Cluster-IP', 'Address inside the cluster.', (item) =>
    textOr(
      textOr('<none>', item, 'spec', 'clusterIP'),
      { first: texts(item, 'spec', 'clusterIPs')[0] },
      'first',
    ),
  ),
  column('External-IP', 'Addresses reachable from outside.', externalAddress),
  column('Port(s)', 'Ports, with node ports after a colon.', servicePorts),
  wide('Selector', 'Label selector for the backend pods.', labelsOf('spec.selector')),
);
