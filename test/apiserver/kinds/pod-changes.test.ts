// Tests which Pod fields an update can change. Each case was verified against kube-apiserver.
import { describe, expect, it } from '@jest/globals';
import type { Json, JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import { type Change, created, objectOf, set, strategyOf, updateErrors } from './support.js';

const pods = strategyOf('pods');

/**
 * Returns the errors for a spec update. The generic "may not change" error is reduced to its diff.
 */
function specUpdateErrors(spec: JsonObject, changes: readonly Change[]): string[] {
  const containers = [{ name: 'a', image: 'a:1' }];
  const old = created(pods, objectOf('Pod', 'p', { spec: { containers, ...spec } }));
  const errors = updateErrors(pods, old, (pod) => {
    for (const [path, value] of changes) set(pod, `spec.${path}`, value);
  });
  return errors.map((error) => error.replace(/^spec: Forbidden: pod updates may not .*\n/, ''));
}

type UpdateCase = readonly [what: string, spec: JsonObject, changes: Change[], errors: string[]];

const tolerates = (key: string, seconds: number): JsonObject => ({
  key,
  operator: 'Exists',
  effect: 'NoExecute',
  tolerationSeconds: seconds,
});
const deadline = 'activeDeadlineSeconds';
const hostname: Change = ['hostname', 'other'];

describe('an update of a Pod', () => {
  it.each<UpdateCase>([
    [
      'reports only one error when containers are added or removed',
      { initContainers: [{ name: 'i', image: 'i:1' }] },
      [['initContainers', []], hostname],
      ['spec.initContainers: Forbidden: pod updates may not add or remove containers'],
    ],
    [
      'can shorten the deadline',
      { [deadline]: 5 },
      [
        [deadline, 4],
        ['containers.0.image', 'a:2'],
      ],
      [],
    ],
    [
      'cannot remove the deadline',
      { [deadline]: 5 },
      [[deadline, undefined], hostname],
      [
        'spec.activeDeadlineSeconds: Invalid value: null: must not update from a positive integer to nil value',
        '+ hostname: "other"',
      ],
    ],
    [
      'reports only the deadline when it is invalid',
      {},
      [[deadline, -1], hostname],
      [
        'spec.activeDeadlineSeconds: Invalid value: -1: must be between 1 and 2147483647, inclusive',
        'spec.activeDeadlineSeconds: Invalid value: -1: must be between 0 and 2147483647, inclusive',
      ],
    ],
    [
      'can add and reorder tolerations and change tolerationSeconds',
      { tolerations: [tolerates('a', 5)] },
      [['tolerations', [tolerates('b', 5), tolerates('a', 9)]]],
      [],
    ],
    [
      'can reorder and remove scheduling gates',
      { schedulingGates: [{ name: 'a' }, { name: 'b' }, { name: 'c' }] },
      [['schedulingGates', [{ name: 'c' }, { name: 'a' }]]],
      [],
    ],
    [
      'can change a negative grace period to 1',
      { terminationGracePeriodSeconds: -1 },
      [['terminationGracePeriodSeconds', 1]],
      [],
    ],
    [
      'cannot change a negative grace period to another value',
      { terminationGracePeriodSeconds: -1 },
      [['terminationGracePeriodSeconds', 2]],
      ['- terminationGracePeriodSeconds: 1\n+ terminationGracePeriodSeconds: 2'],
    ],
    [
      'cannot add a nodeSelector',
      {},
      [['nodeSelector', { disk: 'ssd' }]],
      ['+ nodeSelector: {"disk":"ssd"}'],
    ],
  ])('%s', (_what, spec, changes, errors) => {
    expect(specUpdateErrors(spec, changes)).toEqual(errors);
  });
});

const gated = { schedulingGates: [{ name: 'wait' }] };
const required = 'requiredDuringSchedulingIgnoredDuringExecution';
const terms = `affinity.nodeAffinity.${required}.nodeSelectorTerms`;
const needs = (key: string, value: string): Json => ({ key, operator: 'In', values: [value] });
const term = (...matchExpressions: Json[]): JsonObject => ({ matchExpressions });
const affineTo = (...nodeSelectorTerms: Json[]): JsonObject => ({
  ...gated,
  affinity: { nodeAffinity: { [required]: { nodeSelectorTerms } } },
});
const zone = needs('zone', 'a');
const disk = needs('disk', 'ssd');
const zoneJson = '{"Key":"zone","Operator":"In","Values":["a"]}';
const diskJson = '{"Key":"disk","Operator":"In","Values":["ssd"]}';
const onlyAdditions = 'only additions are allowed (no mutations or deletions)';

describe('a Pod with scheduling gates', () => {
  it.each<UpdateCase>([
    [
      'can add to its nodeSelector',
      { ...gated, nodeSelector: { disk: 'ssd' } },
      [['nodeSelector.zone', 'a']],
      [],
    ],
    [
      'cannot change existing nodeSelector entries',
      { ...gated, nodeSelector: { disk: 'ssd' } },
      [['nodeSelector.disk', 'hdd'], hostname],
      [
        'spec.nodeSelector: Invalid value: {"disk":"hdd"}: only additions to spec.nodeSelector are allowed (no mutations or deletions)',
        '+ hostname: "other"',
      ],
    ],
    ['can gain node affinity terms', gated, [[terms, [term(zone), term(disk)]]], []],
    [
      'can append requirements to a term',
      affineTo(term(zone)),
      [[`${terms}.0`, term(zone, disk)]],
      [],
    ],
    [
      'cannot reorder the requirements of a term',
      affineTo(term(zone)),
      [[`${terms}.0`, term(disk, zone)]],
      [
        `spec.${terms}[0]: Invalid value: {"MatchExpressions":[${diskJson},${zoneJson}],"MatchFields":null}: ${onlyAdditions}`,
      ],
    ],
    [
      'cannot change an empty term',
      affineTo({}),
      [[`${terms}.0`, term(zone)]],
      [
        `spec.${terms}[0]: Invalid value: {"MatchExpressions":[${zoneJson}],"MatchFields":null}: ${onlyAdditions}`,
      ],
    ],
    [
      'cannot change the number of terms',
      affineTo(term(zone)),
      [['affinity', undefined]],
      [
        `spec.${terms}: Invalid value: null: no additions/deletions to non-empty NodeSelectorTerms list are allowed`,
      ],
    ],
    [
      'cannot change its Pod affinity',
      gated,
      [
        [terms, [term(zone)]],
        [`affinity.podAffinity.${required}`, [{ topologyKey: 'zone', labelSelector: {} }]],
      ],
      [`+ affinity.podAffinity: {"${required}":[{"topologyKey":"zone","labelSelector":{}}]}`],
    ],
  ])('%s', (_what, spec, changes, errors) => {
    expect(specUpdateErrors(spec, changes)).toEqual(errors);
  });
});

describe('the annotations of a Pod', () => {
  it('for AppArmor are immutable', () => {
    const key = 'container.apparmor.security.beta.kubernetes.io/a';
    const before = objectOf('Pod', 'p', { metadata: { annotations: { [key]: 'unconfined' } } });
    const after = objectOf('Pod', 'p', {
      metadata: { annotations: { [`${key}b`]: 'unconfined' } },
    });
    const errors = pods.validateUpdate?.(after, before) ?? [];
    expect(errors.map(({ field, message }) => `${field}: ${message}`)).toEqual([
      `metadata.annotations[${key}]: Forbidden: may not remove or update AppArmor annotations`,
      `metadata.annotations[${key}b]: Forbidden: may not add AppArmor annotations`,
    ]);
  });
});
