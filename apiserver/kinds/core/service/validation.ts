// Validates Services and updates to them.
import { stringOrEmpty, type KubeObject } from '../../../apimachinery/kube-object.ts';
import { dependingOn } from '../../validation/union-validators.ts';
import {
  objectValidator,
  ifSet,
  stopAtFirstError,
  eachItem,
  mustBeNonEmpty,
  type ObjectValidator,
  evenIfUnset,
  ifNonEmpty,
  unique,
} from '../../validation/validators.ts';
import {
  getInt,
  isEmpty,
  getOptionalString,
  getString,
  getStringMap,
  getObjects,
} from '../../../apimachinery/field-accessors.ts';
import {
  between,
  ip,
  labels,
  oneOf,
  portNumber,
  subdomain,
  dnsLabel,
  portNumberOrName,
  qualifiedName,
  protocol,
} from '../../validation/value-validators.ts';
import { checkClusterIpUpdate, checkClusterIpFields } from './cluster-ip-validation.ts';
import { checkLoadBalancer, checkSourceRanges } from './load-balancer.ts';
import * as svc from './type-predicates.ts';
import { nonSpecialIp } from './special-addresses.ts';

const portFields = objectValidator({
  port: portNumber,
  protocol,
  targetPort: portNumberOrName,
  appProtocol: ifSet(qualifiedName),
});

const checkPorts: ObjectValidator = (spec, ctx) => {
  const ports = getObjects(spec, 'ports');
  const numbers = new Set<string>();
  const nodePorts = new Set<string>();
  const isClusterIp = getString(spec, 'type') === 'ClusterIP';
  const name = ports.length > 1 ? requiredPortName : optionalPortName;
  ctx.each('ports', ports, (item) => {
    ctx.check('name', item['name'], name);
    portFields(item, ctx);
    const protocol = getString(item, 'protocol');
    const nodePort = getInt(item, 'nodePort');
    if (nodePort !== 0) {
      if (isClusterIp)
        ctx.forbidden('nodePort', "may not be used when `type` is 'ClusterIP'", {
          reads: ['type'],
        });
      const key = `${protocol}/${nodePort}`;
      if (nodePorts.has(key)) ctx.duplicate('nodePort', nodePort);
      nodePorts.add(key);
    }
    const number = getInt(item, 'port');
    const key = `${protocol}/${number}`;
    if (numbers.has(key)) ctx.duplicate('', { port: number, protocol });
    numbers.add(key);
  });
};

/** The name is optional only if the Service has a single port. */
const requiredPortName = mustBeNonEmpty(dnsLabel, unique);
const optionalPortName = ifNonEmpty(dnsLabel, unique);

const modeKey = 'service.kubernetes.io/topology-mode';
const hintsKey = 'service.kubernetes.io/topology-aware-hints';

const checkTopology: ObjectValidator = (service, ctx) => {
  const { [modeKey]: mode, [hintsKey]: hints } = getStringMap(service, 'metadata', 'annotations');
  if (mode !== undefined && hints !== undefined && mode !== hints)
    ctx.invalid(
      `metadata.annotations[${modeKey}]`,
      mode,
      `must match annotations[${hintsKey}] when both are specified`,
    );
};

const externalName = objectValidator(
  (spec, ctx) => {
    for (const field of ['clusterIPs', 'ipFamilies', 'ipFamilyPolicy'])
      if (!isEmpty(spec[field]) || spec[field] === '')
        ctx.forbidden(field, 'may not be set for ExternalName services');
  },
  {
    externalName: (value, ctx) => {
      dnsName(stringOrEmpty(value).replace(/\.$/, ''), ctx);
    },
  },
);
const dnsName = mustBeNonEmpty(subdomain);

const checkType: ObjectValidator = (spec, ctx) => {
  const type = getString(spec, 'type');
  const isHeadless = svc.isHeadless(spec);
  if (isEmpty(spec['ports']) && !isHeadless && type !== 'ExternalName')
    ctx.required('ports', '', { reads: ['type', 'clusterIP'] });
  if ((type === 'LoadBalancer' || type === 'NodePort') && isHeadless)
    ctx.invalid('clusterIPs[0]', 'None', `may not be set to 'None' for ${type} services`);
  if (type === 'ExternalName') externalName(spec, ctx);
};

const maxAffinitySeconds = 86_400;
/** The defaults complete this for the affinity ClientIP, and remove it for None. */
const sessionAffinityConfig = {
  clientIP: {
    timeoutSeconds: between(
      1,
      maxAffinitySeconds,
      `must be greater than 0 and less than ${maxAffinitySeconds}`,
    ),
  },
};

const externalIp = stopAtFirstError(ip, nonSpecialIp);

const trafficPolicy = oneOf('Cluster', 'Local');

const checkTraffic: ObjectValidator = (spec, ctx) => {
  const external = getString(spec, 'externalTrafficPolicy');
  if (external !== '' && !svc.isExternallyAccessible(spec))
    ctx.invalid(
      'externalTrafficPolicy',
      external,
      'may only be set for externally-accessible services',
      { reads: ['type', 'externalIPs'] },
    );
  else if (external !== '') ctx.check('externalTrafficPolicy', external, trafficPolicy);
  const port = getInt(spec, 'healthCheckNodePort');
  // An unset port is allocated later, so it is never required here.
  if (port === 0) return;
  if (svc.hasHealthCheckPort(spec)) ctx.check('healthCheckNodePort', port, portNumber);
  else
    ctx.invalid(
      'healthCheckNodePort',
      port,
      "may only be set when `type` is 'LoadBalancer' and `externalTrafficPolicy` is 'Local'",
      { reads: ['type', 'externalTrafficPolicy'] },
    );
};

const serviceSpec = objectValidator(
  checkType,
  checkPorts,
  {
    selector: labels,
    sessionAffinity: ifNonEmpty(oneOf('ClientIP', 'None')),
    type: ifNonEmpty(oneOf('ClusterIP', 'ExternalName', 'LoadBalancer', 'NodePort')),
    internalTrafficPolicy: ifSet(trafficPolicy),
  },
  dependingOn('sessionAffinity', { ClientIP: { sessionAffinityConfig } }),
  checkClusterIpFields,
  { externalIPs: eachItem(externalIp) },
);

export const service = objectValidator(
  checkTopology,
  { spec: evenIfUnset(serviceSpec) },
  checkSourceRanges,
  {
    spec: evenIfUnset(
      objectValidator(checkLoadBalancer, checkTraffic, {
        trafficDistribution: ifSet(oneOf('PreferClose', 'PreferSameZone', 'PreferSameNode')),
      }),
    ),
  },
);

export const checkServiceUpdate: ObjectValidator<KubeObject> = (service, ctx) => {
  checkClusterIpUpdate(service, ctx);
  const spec = svc.getServiceSpec(service);
  const old = svc.getServiceSpec(ctx.old);
  const balancerClass = getOptionalString(spec, 'loadBalancerClass');
  const areBothLoadBalancers = svc.isLoadBalancer(spec) && svc.isLoadBalancer(old);
  if (areBothLoadBalancers && balancerClass !== getOptionalString(old, 'loadBalancerClass'))
    ctx.invalid('spec.loadBalancerClass', balancerClass ?? null, 'may not change once set');
  const bothHaveHealthPort = svc.hasHealthCheckPort(spec) && svc.hasHealthCheckPort(old);
  if (
    bothHaveHealthPort &&
    getInt(spec, 'healthCheckNodePort') !== getInt(old, 'healthCheckNodePort')
  )
    ctx.forbidden('spec.healthCheckNodePort', 'field is immutable');
};
