// Defaults for Services. Values that depend on the old object are set in prepare.ts.
import { always, defaults, each, omitEmpty, when, whenEmpty } from '../../validation/defaults.js';
import { text } from '../../validation/field-accessors.js';
import * as shape from './type-predicates.js';

const affinitySeconds = 10_800;

const affinityDefaults = always({ clientIP: always({ timeoutSeconds: affinitySeconds }) });

export const serviceDefaults = defaults({
  spec: always({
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
    externalTrafficPolicy: when(shape.isReachableFromOutside, whenEmpty('Cluster')),
    internalTrafficPolicy: when(shape.hasAddresses, 'Cluster'),
    allocateLoadBalancerNodePorts: when(shape.isLoadBalancer, true),
  }),
  status: defaults({
    loadBalancer: defaults({
      ingress: each({ ipMode: when((ingress) => text(ingress, 'ip') !== '', 'VIP') }),
    }),
  }),
});
