// Tests Job defaults, labels and validation.
import { describe, expect, it } from '@jest/globals';
import { cloneJson } from '../../../apiserver/apimachinery/json/json.js';
import type { JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import {
  type Change,
  created,
  createErrors,
  expectErrors,
  objectOf,
  set,
  strategyOf,
  template,
  updateErrors,
} from './support.js';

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
    const made = created(jobs, objectOf('Job', 'pi', { metadata, spec: { template: labelled } }));
    const known = ['a', 'app', 'job-name'].filter((key) => made.metadata.labels?.[key]);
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
        `spec.template.metadata.labels[job-name]: Invalid value: {"batch.kubernetes.io/job-name":"pi","job-name":"other","batch.kubernetes.io/controller-uid":"uid-1","controller-uid":"uid-1"}: must be 'pi'`,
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
