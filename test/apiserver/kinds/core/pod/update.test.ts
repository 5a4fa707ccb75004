import { cloneJson } from '../../../../../apiserver/apimachinery/json/json.ts';
import type { Json, JsonObject } from '../../../../../apiserver/apimachinery/kube-object.ts';
import {
  created,
  lines,
  nginxPod,
  objectOf,
  set,
  strategyOf,
  updateErrors,
  type Change,
} from '../../support.ts';

const pods = strategyOf('pods');
const mirrorAnnotation = 'kubernetes.io/config.mirror';

describe('an update of a Pod', () => {
  const old = created(pods, nginxPod);
  const forbiddenPrefix =
    'spec: Forbidden: pod updates may not change fields other than `spec.containers[*].image`,`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,`spec.tolerations` (only additions to existing tolerations),`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it was previously negative)\n';

  it.each<[string, Json]>([
    ['spec.containers.0.image', 'nginx:1.28'],
    ['spec.activeDeadlineSeconds', 10],
    ['spec.tolerations', [{ operator: 'Exists' }]],
    ['metadata.labels', { a: 'b' }],
  ])('may change %s', (path, value) => {
    expect(
      updateErrors(pods, old, (pod) => {
        set(pod, path, value);
      }),
    ).toEqual([]);
  });

  it('may not change other fields, and the error includes a diff', () => {
    expect(
      updateErrors(pods, old, (pod) => {
        set(pod, 'spec.hostname', 'other');
      }),
    ).toEqual([`${forbiddenPrefix}+ hostname: "other"`]);
    expect(
      updateErrors(pods, old, (pod) => {
        set(pod, 'spec.containers.0.command', ['x']);
      }),
    ).toEqual([`${forbiddenPrefix}+ containers[0].command: ["x"]`]);
  });

  it('may not add containers, raise the deadline or drop tolerations', () => {
    expect(
      updateErrors(pods, old, (pod) => {
        set(pod, 'spec.containers.1', { name: 'b', image: 'b:1' });
      }),
    ).toEqual(['spec.containers: Forbidden: pod updates may not add or remove containers']);
    const steady = cloneJson(old);
    set(steady, 'spec.activeDeadlineSeconds', 5);
    set(steady, 'spec.tolerations', [{ key: 'a', operator: 'Exists' }]);
    expect(
      updateErrors(pods, steady, (pod) => {
        set(pod, 'spec.activeDeadlineSeconds', 6);
      }),
    ).toEqual([
      'spec.activeDeadlineSeconds: Invalid value: 6: must be less than or equal to previous value',
    ]);
    expect(
      updateErrors(pods, steady, (pod) => {
        set(pod, 'spec.tolerations', undefined);
      }),
    ).toEqual([
      'spec.tolerations: Forbidden: existing toleration can not be modified except its tolerationSeconds',
    ]);
  });

  it.each<[string, Json, boolean]>([
    ['key', 'b', false],
    ['operator', 'Exists', false],
    ['value', 'b', false],
    ['effect', 'NoSchedule', false],
    ['effect', '', false],
    ['tolerationSeconds', 5, true],
  ])("may change a toleration's %s to %j: %s", (field, value, isAllowed) => {
    const tolerant = cloneJson(old);
    set(tolerant, 'spec.tolerations', [{ key: 'a', operator: 'Equal', effect: 'NoExecute' }]);
    const errors = updateErrors(pods, tolerant, (pod) => {
      set(pod, `spec.tolerations.0.${field}`, value);
    });
    const refusal =
      'spec.tolerations: Forbidden: existing toleration can not be modified except its tolerationSeconds';
    expect(errors).toEqual(isAllowed ? [] : [refusal]);
  });

  it('may remove scheduling gates but not add them', () => {
    const gated = created(
      pods,
      objectOf('Pod', 'gated', {
        spec: { schedulingGates: [{ name: 'a' }], containers: [{ name: 'a', image: 'a:1' }] },
      }),
    );
    expect(
      updateErrors(pods, gated, (pod) => {
        set(pod, 'spec.schedulingGates', undefined);
      }),
    ).toEqual([]);
    expect(
      updateErrors(pods, gated, (pod) => {
        set(pod, 'spec.nodeSelector', { disk: 'ssd' });
      }),
    ).toEqual([]);
    expect(
      updateErrors(pods, gated, (pod) => {
        set(pod, 'spec.schedulingGates', [{ name: 'a' }, { name: 'b' }]);
      }),
    ).toEqual([
      "spec.schedulingGates[1].name: Forbidden: only deletion is allowed, but found new scheduling gate 'b'",
    ]);
  });

  it('status may not change the mirror pod annotation', () => {
    const mirror = {
      ...old,
      metadata: { ...old.metadata, annotations: { [mirrorAnnotation]: 'x' } },
    };
    const prefix = `metadata.annotations[${mirrorAnnotation}]: Forbidden: may not`;
    expect(lines(pods.validateStatusUpdate?.(old, mirror) ?? [])).toEqual([
      `${prefix} remove or update mirror pod annotation`,
    ]);
    expect(lines(pods.validateStatusUpdate?.(mirror, old) ?? [])).toEqual([
      `${prefix} add mirror pod annotation`,
      expect.stringContaining('must set spec.nodeName'),
    ]);
  });

  it('status may not change the QoS class or revive a terminated container', () => {
    const done = cloneJson(old);
    set(done, 'spec.restartPolicy', 'Never');
    set(done, 'status.containerStatuses', [
      { name: 'nginx', state: { terminated: { exitCode: 0 } } },
    ]);
    const next = cloneJson(done);
    set(next, 'status.qosClass', 'Burstable');
    set(next, 'status.containerStatuses', [{ name: 'nginx', state: { running: {} } }]);
    expect(lines(pods.validateStatusUpdate?.(next, done) ?? [])).toEqual([
      'status.qosClass: Invalid value: "Burstable": field is immutable',
      'status.containerStatuses[0].state: Forbidden: may not be transitioned to non-terminated state',
    ]);
  });

  const rule = (operator, action = 'Restart') => ({
    restartPolicy: 'Never',
    restartPolicyRules: [{ action, exitCodes: { operator, values: [1] } }],
  });
  it.each([
    ['containers', 'Never', { restartPolicy: 'OnFailure' }, 1, true],
    ['containers', 'Never', { restartPolicy: 'OnFailure' }, 0, false],
    ['containers', 'Never', { restartPolicy: 'Always' }, 0, true],
    ['containers', 'Always', { restartPolicy: 'Never' }, 1, false],
    ['containers', 'Never', rule('In'), 1, true],
    ['containers', 'Always', rule('In'), 2, false],
    ['containers', 'Never', rule('NotIn'), 2, true],
    ['containers', 'Never', rule('In', 'RestartAllContainers'), 0, true],
    ['initContainers', 'Never', { restartPolicy: 'Always' }, 0, true],
    ['initContainers', 'Never', { restartPolicy: 'OnFailure' }, 1, true],
    ['initContainers', 'Always', { restartPolicy: 'Never' }, 1, false],
  ])(
    '%s in a Pod with policy %s and %j may run after exit code %d: %s',
    (field, policy, own, exitCode, isAllowed) => {
      const withState = (state) => {
        const pod = cloneJson(old);
        set(pod, 'spec.restartPolicy', policy);
        set(pod, `spec.${field}`, [{ name: 'c', image: 'i', ...own }]);
        set(pod, `status.${field.slice(0, -1)}Statuses`, [{ name: 'c', state }]);
        return pod;
      };
      const errors = pods.validateStatusUpdate(
        withState({ running: {} }),
        withState({ terminated: { exitCode } }),
      );
      expect(lines(errors)).toEqual(
        isAllowed ? [] : [expect.stringContaining('may not be transitioned')],
      );
    },
  );
});

describe('deleting a Pod', () => {
  const grace = (changes: Change[], requestedSeconds?: number): number | undefined => {
    const pod = created(pods, nginxPod);
    for (const [path, value] of changes) set(pod, path, value);
    return pods.graceSeconds?.(pod, requestedSeconds);
  };

  it('has a grace period only if it is bound to a node and has not finished', () => {
    expect(grace([])).toBe(0);
    expect(grace([], 60)).toBe(0);
    expect(grace([['spec.nodeName', 'n']])).toBe(30);
    expect(grace([['spec.nodeName', 'n']], 5)).toBe(5);
    expect(grace([['spec.nodeName', 'n']], -5)).toBe(1);
    expect(
      grace([
        ['spec.nodeName', 'n'],
        ['status.phase', 'Succeeded'],
      ]),
    ).toBe(0);
  });
});

describe('warnings for a Pod', () => {
  it('cover duplicate variables, fractional bytes and names that are not DNS labels', () => {
    const pod = objectOf('Pod', 'a.b', {
      spec: {
        containers: [
          {
            name: 'a',
            image: 'a:1',
            env: [
              { name: 'A', value: '1' },
              { name: 'A', value: '2' },
            ],
            resources: { limits: { memory: '100m' } },
          },
        ],
      },
    });
    expect(pods.warnings?.(created(pods, pod), undefined)).toEqual([
      "metadata.name: this is used in the Pod's hostname, which can result in surprising behavior; a DNS label is recommended: [must not contain dots]",
      'spec.containers[0].resources.limits[memory]: fractional byte value "100m" is invalid, must be an integer',
      'spec.containers[0].resources.requests[memory]: fractional byte value "100m" is invalid, must be an integer',
      'spec.containers[0].env[1]: hides previous definition of "A", which may be dropped when using apply',
    ]);
  });
});

// Tests which Pod fields an update can change. Each case was verified against kube-apiserver.
describe('changes', () => {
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
});
