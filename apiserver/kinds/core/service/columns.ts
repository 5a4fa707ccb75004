// Table columns for Services, and the load balancer address cell that Ingresses share.
import type { JsonObject } from '../../../apimachinery/kube-object.ts';
import {
  column,
  labelsCell,
  scalarAt,
  scalarOr,
  wideColumn,
  withNameAndAge,
} from '../../columns/cells.ts';
import type { Column } from '../../resource.ts';
import { getObjects, getStrings, getInt } from '../../../apimachinery/field-accessors.ts';

/** Returns the unique load balancer addresses, sorted. */
export function loadBalancerAddresses(object: JsonObject): string[] {
  const addresses = getObjects(object, 'status', 'loadBalancer', 'ingress').map((item) =>
    scalarOr(scalarAt(item, 'hostname'), item, 'ip'),
  );
  return [...new Set(addresses.filter((address) => address !== ''))].sort();
}

function formatExternalIps(service: JsonObject): string {
  const externalIps = getStrings(service, 'spec', 'externalIPs');
  switch (scalarAt(service, 'spec', 'type')) {
    case 'ClusterIP':
    case 'NodePort':
      return externalIps.length === 0 ? '<none>' : externalIps.join(',');
    case 'LoadBalancer': {
      const all = [...loadBalancerAddresses(service), ...externalIps];
      return all.length === 0 ? '<pending>' : all.join(',');
    }
    case 'ExternalName':
      return scalarAt(service, 'spec', 'externalName');
    default:
      return '<unknown>';
  }
}

/** Formats ports as `80:30080/TCP,443/TCP`. */
function formatServicePorts(service: JsonObject): string {
  const ports = getObjects(service, 'spec', 'ports').map((port) => {
    const nodePort = getInt(port, 'nodePort');
    const number = scalarOr('0', port, 'port');
    const protocol = scalarAt(port, 'protocol');
    return nodePort > 0 ? `${number}:${nodePort}/${protocol}` : `${number}/${protocol}`;
  });
  return ports.length === 0 ? '<none>' : ports.join(',');
}

export const serviceColumns: readonly Column[] = withNameAndAge(
  column('Type', 'How the service is exposed.', 'spec.type'),
  column(
    'Cluster-IP',
    'Address inside the cluster.',
    (item) =>
      getStrings(item, 'spec', 'clusterIPs')[0] || scalarOr('<none>', item, 'spec', 'clusterIP'),
  ),
  column('External-IP', 'Addresses reachable from outside.', formatExternalIps),
  column('Port(s)', 'Ports, with node ports after a colon.', formatServicePorts),
  wideColumn('Selector', 'Label selector for the backend pods.', labelsCell('spec.selector')),
);
