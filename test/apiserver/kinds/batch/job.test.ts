// Tests Job defaults, labels and validation.
import { cloneJson } from '../../../../apiserver/apimachinery/json/json.ts';
import type { JsonObject, KubeObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import {
  created,
  createErrors,
  expectErrors,
  lines,
  objectOf,
  set,
  strategyOf,
  template,
  updateErrors,
  type Change,
} from '../support.ts';

const once = { ...template, spec: { ...(template['spec'] as JsonObject), restartPolicy: 'Never' } };

const jobs = strategyOf('jobs.batch');
const job = objectOf('Job', 'pi', { spec: { template: { spec: once.spec } } });

describe('a Job', () => {
  it('gets defaults, generated labels and a selector on its UID', () => {
    const labels = {
      'batch.kubernetes.io/controller-uid': 'uid-1',
      'batch.kubernetes.io/job-name': 'pi',
      'controller-uid': 'uid-1',
      'job-name': 'pi',
    };
    expect(created(jobs, job)).toMatchObject({
      metadata: { labels },
      spec: {
        backoffLimit: 6,
        completionMode: 'NonIndexed',
        completions: 1,
        manualSelector: false,
        parallelism: 1,
        podReplacementPolicy: 'TerminatingOrFailed',
        selector: { matchLabels: { 'batch.kubernetes.io/controller-uid': 'uid-1' } },
        suspend: false,
        template: { metadata: { labels } },
      },
      status: {},
    });
    expect(createErrors(jobs, job)).toEqual([]);
  });

  it.each([
    ['including generated ones', {}, ['app', 'job-name']],
    ['unless it has its own', { a: 'b' }, ['a']],
  ])('has the labels of its template, %s', (_when, labels, expected) => {
    const labelled = { metadata: { labels: { app: 'x' } }, spec: once.spec };
    const metadata = { labels };
    const result = created(jobs, objectOf('Job', 'pi', { metadata, spec: { template: labelled } }));
    const known = ['a', 'app', 'job-name'].filter((key) => result.metadata.labels?.[key]);
    expect(known).toEqual(expected);
  });

  const cases: [string, Change[], string[]][] = [
    [
      'a restartPolicy of OnFailure or Never',
      [['spec.template.spec.restartPolicy', undefined]],
      ['spec.template.spec.restartPolicy: Required value: valid values: "OnFailure", "Never"'],
    ],
    [
      'a job-name label that matches its name',
      [['spec.template.metadata', { labels: { 'job-name': 'other' } }]],
      [
        `spec.template.metadata.labels[job-name]: Invalid value: {"batch.kubernetes.io/controller-uid":"uid-1","batch.kubernetes.io/job-name":"pi","controller-uid":"uid-1","job-name":"other"}: must be 'pi'`,
      ],
    ],
    [
      'completions when indexed',
      [
        ['spec.completionMode', 'Indexed'],
        ['spec.parallelism', 2],
      ],
      ['spec.completions: Required value: when completion mode is Indexed'],
    ],
    [
      'Indexed mode for backoffLimitPerIndex',
      [['spec.backoffLimitPerIndex', 1]],
      ['spec.backoffLimitPerIndex: Invalid value: 1: requires indexed completion mode'],
    ],
    [
      'failure rules with a condition',
      [['spec.podFailurePolicy', { rules: [{ action: 'FailJob' }] }]],
      [
        'spec.podFailurePolicy.rules[0]: Invalid value: specifying one of OnExitCodes and OnPodConditions is required',
      ],
    ],
    [
      'valid onExitCodes',
      [
        [
          'spec.podFailurePolicy',
          {
            rules: [
              {
                action: 'FailJob',
                onExitCodes: { containerName: 'x', operator: 'In', values: [2, 0] },
              },
            ],
          },
        ],
      ],
      [
        'spec.podFailurePolicy.rules[0].onExitCodes.containerName: Invalid value: "x": must be one of the container or initContainer names in the pod template',
        'spec.podFailurePolicy.rules[0].onExitCodes.values[1]: Invalid value: 0: must not be 0 for the In operator',
        'spec.podFailurePolicy.rules[0].onExitCodes.values: Invalid value: [2,0]: must be ordered',
      ],
    ],
  ];
  it.each(cases)('needs %s', (_what, changes, errors) => {
    expectErrors(jobs, job, changes, errors);
  });

  it('has an immutable template and completions, except for some fields while suspended', () => {
    const old = created(jobs, job);
    const image = (next: KubeObject): void => {
      set(next, 'spec.template.spec.containers.0.image', 'b');
    };
    expect(updateErrors(jobs, old, image)[0]).toMatch(
      /^spec\.template: Invalid value: .*: field is immutable$/,
    );
    expect(
      updateErrors(jobs, old, (next) => {
        set(next, 'spec.completions', 2);
      }),
    ).toEqual(['spec.completions: Invalid value: 2: field is immutable']);
    const setNodeSelector = (next: KubeObject): void => {
      set(next, 'spec.template.spec.nodeSelector', { disk: 'ssd' });
    };
    expect(updateErrors(jobs, old, setNodeSelector)).toHaveLength(1);
    const suspended = cloneJson(old);
    set(suspended, 'spec.suspend', true);
    const setResources = (next: KubeObject): void => {
      set(next, 'spec.template.spec.containers.0.resources', { requests: { cpu: '2' } });
    };
    expect(updateErrors(jobs, old, setResources)).toHaveLength(1);
    for (const change of [setNodeSelector, setResources])
      expect(updateErrors(jobs, suspended, change)).toEqual([]);
    expect(updateErrors(jobs, suspended, image)).toHaveLength(1);
    set(suspended, 'status.startTime', '2026-01-01T00:00:00Z');
    expect(updateErrors(jobs, suspended, setResources)).toHaveLength(1);
    set(suspended, 'status.conditions', [{ type: 'Suspended', status: 'True' }]);
    for (const change of [setNodeSelector, setResources])
      expect(updateErrors(jobs, suspended, change)).toEqual([]);
    set(suspended, 'status.active', 1);
    expect(updateErrors(jobs, suspended, setResources)).toHaveLength(1);
  });
});

// Tests the validation of Job status updates.
describe('status', () => {
  const template = {
    spec: { restartPolicy: 'Never', containers: [{ name: 'pi', image: 'perl:5' }] },
  };
  const job = created(jobs, objectOf('Job', 'pi', { spec: { template } }));
  const indexed = created(
    jobs,
    objectOf('Job', 'pi', {
      spec: {
        template,
        completionMode: 'Indexed',
        completions: 5,
        parallelism: 2,
        backoffLimitPerIndex: 1,
      },
    }),
  );

  const startTime = '2026-01-02T03:04:05Z';
  const completionTime = '2026-01-02T03:05:05Z';
  const conditions = (...types: string[]) => types.map((type) => ({ type, status: 'True' }));
  const running: JsonObject = { startTime, active: 1, ready: 1 };
  const toSucceed: JsonObject = {
    startTime,
    succeeded: 1,
    conditions: conditions('SuccessCriteriaMet'),
  };
  const complete: JsonObject = {
    ...toSucceed,
    completionTime,
    conditions: conditions('SuccessCriteriaMet', 'Complete'),
  };
  const toFail: JsonObject = { startTime, failed: 1, conditions: conditions('FailureTarget') };
  const failed: JsonObject = { ...toFail, conditions: conditions('FailureTarget', 'Failed') };

  const withStatus = (object: KubeObject, status: JsonObject): KubeObject => ({
    ...cloneJson(object),
    status: cloneJson(status),
  });
  const errorsOf = (before: JsonObject, after: JsonObject, object = job): string[] =>
    lines(
      jobs.validateStatusUpdate?.(withStatus(object, after), withStatus(object, before)) ?? [],
    ).map((line) => line.replace(/^status\./, ''));

  describe("a Job's status", () => {
    it.each([
      ['to Complete', [{}, running, toSucceed, complete, complete]],
      ['to Failed', [{}, running, toFail, failed]],
      ['to Complete in one step', [{}, complete]],
    ])('can progress %s as the Job controller writes it', (_what, states) => {
      for (const [at, after] of states.slice(1).entries())
        expect(errorsOf(states[at] ?? {}, after)).toEqual([]);
    });

    it('needs timestamps and the interim condition once finished', () => {
      expect(errorsOf(running, { succeeded: 1, conditions: conditions('Complete') })).toEqual([
        'completionTime: Required value: completionTime is required for Complete jobs',
        'conditions: Invalid value: cannot set Complete=True condition without the SuccessCriteriaMet=true condition',
        'startTime: Required value: startTime is required for finished job',
        'startTime: Invalid value: null: field is immutable for unsuspended job once set',
      ]);
      expect(errorsOf(running, { startTime, conditions: conditions('Failed') })).toEqual([
        'conditions: Invalid value: cannot set Failed=True condition without the FailureTarget=true condition',
      ]);
    });

    it.each<[string, JsonObject, string[]]>([
      [
        'active pods',
        { active: 1 },
        ['active: Invalid value: 1: active>0 is invalid for finished job'],
      ],
      [
        'terminating pods',
        { terminating: 2 },
        ['terminating: Invalid value: 2: terminating>0 is invalid for finished job'],
      ],
      [
        'uncounted pods',
        { uncountedTerminatedPods: { failed: ['a'] } },
        [
          'uncountedTerminatedPods: Invalid value: {"failed":["a"]}: must be empty for finished job',
        ],
      ],
      [
        'completionTime before startTime',
        { completionTime: '2025-01-01T00:00:00Z' },
        [
          'completionTime: Invalid value: "2025-01-01T00:00:00Z": must be equal to or after `startTime`',
        ],
      ],
      [
        'both success and failure conditions',
        { conditions: conditions('SuccessCriteriaMet', 'Complete', 'FailureTarget') },
        [
          'conditions: Invalid value: cannot set Complete=True and FailureTarget=true conditions',
          'conditions: Invalid value: cannot set SuccessCriteriaMet=True and FailureTarget=true conditions',
        ],
      ],
    ])('rejects a finished Job with %s', (_what, change, errors) => {
      expect(errorsOf(running, { ...complete, ...change })).toEqual(errors);
    });

    it('rejects reverting terminal conditions, counters and completionTime', () => {
      expect(errorsOf(complete, { ...running, active: 0, ready: 0 })).toEqual([
        'conditions: Invalid value: cannot disable the terminal Complete=True condition',
        'succeeded: Invalid value: 0: cannot decrease the succeeded counter',
        'conditions: Invalid value: cannot disable the SuccessCriteriaMet=True condition',
      ]);
      const later = '2026-01-02T04:00:00Z';
      expect(errorsOf(complete, { ...complete, completionTime: later })).toEqual([
        `completionTime: Invalid value: "${later}": field is immutable`,
      ]);
      const resumed = { startTime: later, conditions: [{ type: 'Suspended', status: 'False' }] };
      expect(errorsOf({ startTime, conditions: conditions('Suspended') }, resumed)).toEqual([]);
    });

    it('needs indexes that are in range, ordered and disjoint', () => {
      const errors = (completedIndexes: string, failedIndexes: string): string[] =>
        errorsOf({}, { completedIndexes, failedIndexes }, indexed);
      expect(errors('0,2-3', '1,4')).toEqual([]);
      expect(errors('0-2', '2')).toEqual([
        'failedIndexes: Invalid value: "2": failedIndexes and completedIndexes overlap at index: 2',
      ]);
      expect(errors('3,5', '1-1')).toEqual([
        'completedIndexes: Invalid value: "3,5": error parsing completedIndexes: too large index: "5"',
        'failedIndexes: Invalid value: "1-1": error parsing failedIndexes: non-increasing order, previous: 1, current: 1',
      ]);
      expect(errorsOf({}, { completedIndexes: '0', failedIndexes: '' })).toEqual([
        'completedIndexes: Invalid value: "0": cannot set non-empty completedIndexes when non-indexed completion mode',
        'failedIndexes: Invalid value: "": cannot set non-null failedIndexes when backoffLimitPerIndex is null',
      ]);
    });

    it('needs unique uncounted Pods and no more ready than active ones', () => {
      const uncountedTerminatedPods = { succeeded: ['a', ''], failed: ['a'] };
      expect(errorsOf({}, { ready: 1, uncountedTerminatedPods })).toEqual([
        'uncountedTerminatedPods.succeeded[1]: Invalid value: "": must not be empty',
        'uncountedTerminatedPods.failed[0]: Duplicate value: "a"',
        'ready: Invalid value: 1: cannot set more ready pods than active',
      ]);
    });

    it('tolerates existing violations in unchanged fields', () => {
      const old = { conditions: conditions('Complete') };
      expect(errorsOf(old, { ...old, succeeded: 1 })).toEqual([]);
      const idle = cloneJson(job);
      set(idle, 'spec.suspend', true);
      set(idle, 'spec.completions', 0);
      const unstarted = {
        completionTime,
        conditions: conditions('SuccessCriteriaMet', 'Complete'),
      };
      expect(errorsOf({}, unstarted, idle)).toEqual([]);
    });
  });
});

it("keeps a Job's own labels if they equal its template's", () => {
  const labeled = cloneJson(job);
  labeled.metadata.labels = { app: 'a' };
  labeled.spec.template.metadata = { labels: { app: 'a' } };
  expect(created(jobs, labeled).metadata.labels).toEqual({ app: 'a' });
});
