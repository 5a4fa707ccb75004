// The scopes are from "Resource Quotas" in the Kubernetes documentation.
import {
  matchesScopes,
  parseQuotaScopes,
} from '../../../../../apiserver/admission/plugins/resource-quota/scopes.ts';

const names = [
  'Terminating',
  'NotTerminating',
  'BestEffort',
  'NotBestEffort',
  'CrossNamespacePodAffinity',
  'PriorityClass',
];
const required = (...terms) => ({ requiredDuringSchedulingIgnoredDuringExecution: terms });
const preferred = (podAffinityTerm) => ({
  preferredDuringSchedulingIgnoredDuringExecution: [{ podAffinityTerm }],
});
const plain = ['NotTerminating', 'BestEffort'];

it.each([
  [{ activeDeadlineSeconds: 0 }, ['Terminating', 'BestEffort']],
  [
    { containers: [{ resources: { requests: { cpu: '1' } } }] },
    ['NotTerminating', 'NotBestEffort'],
  ],
  [{ priorityClassName: 'high' }, [...plain, 'PriorityClass']],
  [{ affinity: { podAffinity: required({ namespaces: [] }) } }, plain],
  [
    { affinity: { podAffinity: required({}, { namespaces: ['a'] }) } },
    [...plain, 'CrossNamespacePodAffinity'],
  ],
  [
    { affinity: { podAntiAffinity: preferred({ namespaceSelector: {} }) } },
    [...plain, 'CrossNamespacePodAffinity'],
  ],
])('a Pod with %j is in the scopes %j', (spec, expected) => {
  const matches = (...scopes) => matchesScopes({ kind: 'Pod', spec }, parseQuotaScopes({ scopes }));
  expect(names.filter((name) => matches(name))).toEqual(expected);
  expect([matches(...expected), matches(...names), matches('VolumeAttributesClass')]).toEqual([
    true,
    false,
    false,
  ]);
});

it.each([
  [{}, ['NotIn', 'DoesNotExist']],
  [{ spec: { volumeAttributesClassName: 'gold' } }, ['In', 'Exists']],
  [
    { status: { modifyVolumeStatus: { targetVolumeAttributesClassName: 'gold' } } },
    ['In', 'Exists'],
  ],
  [
    {
      spec: { volumeAttributesClassName: 'silver' },
      status: { currentVolumeAttributesClassName: 'gold' },
    },
    ['In', 'NotIn', 'Exists'],
  ],
])('a claim with %j matches the operators %j for the class gold', (fields, expected) => {
  function matches(operator) {
    const matchExpressions = [
      {
        scopeName: 'VolumeAttributesClass',
        operator,
        values: operator.endsWith('In') ? ['gold'] : [],
      },
    ];
    return matchesScopes(
      { kind: 'PersistentVolumeClaim', ...fields },
      parseQuotaScopes({ scopeSelector: { matchExpressions } }),
    );
  }
  expect(['In', 'NotIn', 'Exists', 'DoesNotExist'].filter(matches)).toEqual(expected);
});
