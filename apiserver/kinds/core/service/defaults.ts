// Defaults for Services. Values that depend on the old object are set in prepare.ts.
import {
  defaultObject,
  defaults,
  each,
  omitEmpty,
  when,
  whenEmpty,
} from '../../validation/defaults.js';
import { getString } from '../../validation/field-accessors.js';
import * as shape from './type-predicates.js';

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
    ports: each({
      protocol: whenEmpty('TCP'),
      targetPort: whenEmpty(({ port }) => port ?? 0),
      nodePort: omitEmpty,
    }),
    externalTrafficPolicy: when(shape.isExternallyAccessible, whenEmpty('Cluster')),
    internalTrafficPolicy: when(shape.needsClusterIp, 'Cluster'),
    allocateLoadBalancerNodePorts: when(shape.isLoadBalancer, true),
  }),
  status: defaults({
    loadBalancer: defaults({
      ingress: each({ ipMode: when((ingress) => getString(ingress, 'ip') !== '', 'VIP') }),
    }),
  }),
});
