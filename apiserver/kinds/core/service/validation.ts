// Validates Services and updates to them.
import type { KubeObject } from '../../../apimachinery/kube-object.js';
import { dependingOn, noneOf } from '../../validation/union-validators.js';
import {
  facts,
  given,
  inTurn,
  list,
  present,
  required,
  type Rule,
  struct,
} from '../../validation/validators.js';
import {
  asText,
  integer,
  isEmpty,
  optionalText,
  text,
  textMap,
} from '../../validation/field-accessors.js';
import {
  between,
  ip,
  labels,
  oneOf,
  portNumber,
  subdomain,
} from '../../validation/value-validators.js';
import { checkAddressesUpdate, checkAddressFields } from './cluster-ip-validation.js';
import { checkLoadBalancer, checkSourceRanges } from './load-balancer.js';
import { checkPorts } from './ports.js';
import * as shape from './type-predicates.js';
import { notSpecial } from './special-addresses.js';
const modeKey = 'service.kubernetes.io/topology-mode';
const hintsKey = 'service.kubernetes.io/topology-aware-hints';

const checkTopology: Rule = (service, at) => {
  const { [modeKey]: mode, [hintsKey]: hints } = textMap(service, 'metadata', 'annotations');
  if (mode !== undefined && hints !== undefined && mode !== hints)
    at.invalid(
      `metadata.annotations[${modeKey}]`,
      mode,
      `must match annotations[${hintsKey}] when both are specified`,
    );
};

const externalName = facts(
  (spec, at) => {
    for (const field of ['clusterIPs', 'ipFamilies', 'ipFamilyPolicy'])
      if (!isEmpty(spec[field])) at.forbidden(field, 'may not be set for ExternalName services');
  },
  {
    externalName: (value, at) => {
      dnsName(asText(value).replace(/\.$/, ''), at);
    },
  },
);
const dnsName = required(subdomain);

const checkType: Rule = (spec, at) => {
  const type = text(spec, 'type');
  const isHeadless = shape.isHeadless(spec);
  if (isEmpty(spec['ports']) && !isHeadless && type !== 'ExternalName') at.required('ports');
  if ((type === 'LoadBalancer' || type === 'NodePort') && isHeadless)
    at.invalid('clusterIPs[0]', 'None', `may not be set to 'None' for ${type} services`);
  if (type === 'ExternalName') externalName(spec, at);
};

const affinitySecondsMax = 86_400;
const whenSticky = 'when session affinity type is ClientIP';

const stickySessions = {
  sessionAffinityConfig: present(whenSticky, {
    clientIP: present(whenSticky, {
      timeoutSeconds: present(
        whenSticky,
        between(
          1,
          affinitySecondsMax,
          `must be greater than 0 and less than ${affinitySecondsMax}`,
        ),
      ),
    }),
  }),
};

const externalIp = inTurn(ip, notSpecial);

const checkTraffic: Rule = (spec, at) => {
  const external = text(spec, 'externalTrafficPolicy');
  if (external !== '' && !shape.isReachableFromOutside(spec))
    at.invalid(
      'externalTrafficPolicy',
      external,
      'may only be set for externally-accessible services',
    );
  const port = integer(spec, 'healthCheckNodePort');
  // An unset port is allocated later, so it is never required here.
  if (port === 0) return;
  if (shape.hasHealthCheckPort(spec)) at.check('healthCheckNodePort', port, portNumber);
  else
    at.invalid(
      'healthCheckNodePort',
      port,
      "may only be set when `type` is 'LoadBalancer' and `externalTrafficPolicy` is 'Local'",
    );
};

const serviceSpec = facts(
  checkType,
  checkPorts,
  { selector: labels },
  dependingOn('sessionAffinity', {
    ClientIP: stickySessions,
    otherwise: noneOf(['sessionAffinityConfig'], 'must not be set when session affinity is None'),
  }),
  checkAddressFields,
  { externalIPs: list(externalIp) },
);

export const service = facts(checkTopology, { spec: struct(serviceSpec) }, checkSourceRanges, {
  spec: struct(
    facts(checkLoadBalancer, checkTraffic, {
      trafficDistribution: given(oneOf('PreferClose', 'PreferSameZone', 'PreferSameNode')),
    }),
  ),
});

export const checkServiceUpdate: Rule<KubeObject> = (service, at) => {
  checkAddressesUpdate(service, at);
  const spec = shape.specOf(service);
  const old = shape.specOf(at.scope);
  const balancerClass = optionalText(spec, 'loadBalancerClass');
  const areBalanced = shape.isLoadBalancer(spec) && shape.isLoadBalancer(old);
  if (areBalanced && balancerClass !== optionalText(old, 'loadBalancerClass'))
    at.invalid('spec.loadBalancerClass', balancerClass ?? null, 'may not change once set');
  const areChecked = shape.hasHealthCheckPort(spec) && shape.hasHealthCheckPort(old);
  if (areChecked && integer(spec, 'healthCheckNodePort') !== integer(old, 'healthCheckNodePort'))
    at.forbidden('spec.healthCheckNodePort', 'field is immutable');
};
