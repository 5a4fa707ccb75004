// Defaults for Services. Values that depend on the old object are set in prepare.ts.
import {
  defaultObject,
  defaults,
  itemDefaults,
  omitEmpty,
  defaultIf,
  whenEmpty,
} from '../../validation/defaults.js';
import { getString } from '../../../apimachinery/field-accessors.js';
import * as svc from './type-predicates.js';

const affinitySeconds = 10_800;

const affinityDefaults = defaultObject({
  clientIP: defaultObject({ timeoutSeconds: affinitySeconds }),
});

export const serviceDefaults = defaults({
  spec: defaultObject({
    sessionAffinity: whenEmpty('None'),
    sessionAffinityConfig: (config, { sessionAffinity }) => {
      if (sessionAffinity === 'None') return undefined;
      return sessionAffinity === 'ClientIP' ? affinityDefaults(config) : config;
    },
    type: whenEmpty('ClusterIP'),
    ports: itemDefaults({
      protocol: whenEmpty('TCP'),
      targetPort: whenEmpty(({ port }) => port ?? 0),
      nodePort: omitEmpty,
    }),
    externalTrafficPolicy: defaultIf(svc.isExternallyAccessible, whenEmpty('Cluster')),
    internalTrafficPolicy: defaultIf(svc.needsClusterIp, 'Cluster'),
    allocateLoadBalancerNodePorts: defaultIf(svc.isLoadBalancer, true),
  }),
  status: defaults({
    loadBalancer: defaults({
      ingress: itemDefaults({
        ipMode: defaultIf((ingress) => getString(ingress, 'ip') !== '', 'VIP'),
      }),
    }),
  }),
});
