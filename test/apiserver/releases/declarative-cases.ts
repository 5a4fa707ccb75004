// The cases of cases.ts whose errors declarative validation words differently from 1.37 on.
import { allocated, claim, gpu, slice } from './cases-of-other-kinds.ts';

const longName = 'a'.repeat(64);
const counters = { memory: { value: '1' } };
const counterSets = (...names) => {
  const { path, object } = slice(undefined);
  const sharedCounters = names.map((name) => ({ name, counters }));
  return { path, object: { spec: { ...object.spec, sharedCounters } } };
};
const priorityLevel = (spec) => ({
  path: '/apis/flowcontrol.apiserver.k8s.io/v1/prioritylevelconfigurations',
  object: { spec },
});
const runtimeClass = (handler) => ({
  path: '/apis/node.k8s.io/v1/runtimeclasses',
  object: { handler },
});

export const declarativeCases = {
  'a long name of a counter set': counterSets(longName),
  'a device attribute without a value': slice([{ name: 'a', attributes: { a: {} } }]),
  'a long and invalid driver name in a configuration': claim({
    config: [{ opaque: { driver: `${longName}_`, parameters: {} } }],
  }),
  'a long class name in a subrequest': claim({
    requests: [
      { name: gpu.name, firstAvailable: [{ name: 'a', deviceClassName: longName.repeat(4) }] },
    ],
  }),
  'invalid segments in the pool of an allocation': claim({}, [allocated({ pool: 'a//B' })]),
  'an invalid shareID': claim({}, [allocated({ shareID: 'a' })]),
  'an extended resource name without a domain': {
    path: '/apis/resource.k8s.io/v1/deviceclasses',
    object: { spec: { extendedResourceName: 'requests.gpu' } },
  },
  'a limited priority level with the other member': priorityLevel({ type: 'Limited', exempt: {} }),
  'an unknown limit response with queues': priorityLevel({
    type: 'Limited',
    limited: { limitResponse: { type: 'Drop', queuing: {} } },
  }),
  'a RuntimeClass without a handler': runtimeClass(''),
  'a long handler of a RuntimeClass': runtimeClass(longName),
  'a rule without verbs': {
    path: '/apis/rbac.authorization.k8s.io/v1/clusterroles',
    object: { rules: [{ apiGroups: [''], resources: ['pods'] }] },
  },
  'a binding without actions': {
    path: '/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings',
    object: { spec: { policyName: 'none' } },
  },
  'an endpoint without addresses': {
    path: '/apis/discovery.k8s.io/v1/namespaces/default/endpointslices',
    object: { addressType: 'IPv4', endpoints: [{}] },
  },
  'an autoscaler without maxReplicas': {
    path: '/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers',
    object: { spec: { scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'a' } } },
  },
};
