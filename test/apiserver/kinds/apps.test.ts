// Tests defaults, validation and updates of Deployments and other workloads, except Jobs.
import { cloneJson } from '../../../apiserver/apimachinery/json/json.ts';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import {
  type Change,
  created,
  createErrors,
  expectErrors,
  lines,
  objectOf,
  set,
  strategyOf,
  template,
  updateErrors,
} from './support.ts';

const podSpecDefaults = {
  containers: [
    {
      name: 'web',
      image: 'nginx:1.27',
      imagePullPolicy: 'IfNotPresent',
      resources: {},
      terminationMessagePath: '/dev/termination-log',
      terminationMessagePolicy: 'File',
    },
  ],
  dnsPolicy: 'ClusterFirst',
  restartPolicy: 'Always',
  schedulerName: 'default-scheduler',
  securityContext: {},
  terminationGracePeriodSeconds: 30,
};
const spec = { selector: { matchLabels: { app: 'web' } }, template };

const deployments = strategyOf('deployments.apps');
const deployment = objectOf('Deployment', 'web', { spec });

describe('a Deployment', () => {
  it('gets the defaults of the real server', () => {
    expect(created(deployments, deployment)).toEqual({
      apiVersion: 'v1',
      kind: 'Deployment',
      metadata: { name: 'web', namespace: 'default', uid: 'uid-1' },
      spec: {
        progressDeadlineSeconds: 600,
        replicas: 1,
        revisionHistoryLimit: 10,
        selector: { matchLabels: { app: 'web' } },
        strategy: {
          type: 'RollingUpdate',
          rollingUpdate: { maxSurge: '25%', maxUnavailable: '25%' },
        },
        template: { metadata: { labels: { app: 'web' } }, spec: podSpecDefaults },
      },
      status: {},
    });
    expect(createErrors(deployments, deployment)).toEqual([]);
  });

  const cases: [string, Change[], string[]][] = [
    [
      'a selector',
      [['spec.selector', undefined]],
      [
        'spec.selector: Required value',
        'spec.template.metadata.labels: Invalid value: {"app":"web"}: `selector` does not match template `labels`',
      ],
    ],
    [
      'a non-empty selector',
      [['spec.selector', {}]],
      ['spec.selector: Invalid value: {}: empty selector is invalid for deployment'],
    ],
    [
      'a selector that matches its template',
      [['spec.selector', { matchLabels: { app: 'other' } }]],
      [
        'spec.template.metadata.labels: Invalid value: {"app":"web"}: `selector` does not match template `labels`',
      ],
    ],
    [
      'restartPolicy Always',
      [['spec.template.spec.restartPolicy', 'Never']],
      ['spec.template.spec.restartPolicy: Unsupported value: "Never": supported values: "Always"'],
    ],
    [
      'non-negative replicas',
      [['spec.replicas', -1]],
      ['spec.replicas: Invalid value: -1: must be greater than or equal to 0'],
    ],
    [
      'a non-zero maxSurge or maxUnavailable',
      [['spec.strategy', { rollingUpdate: { maxUnavailable: 0, maxSurge: '0%' } }]],
      [
        'spec.strategy.rollingUpdate.maxUnavailable: Invalid value: 0: may not be 0 when `maxSurge` is 0',
      ],
    ],
    [
      'percentages',
      [['spec.strategy', { rollingUpdate: { maxUnavailable: '110%', maxSurge: '1' } }]],
      [
        `spec.strategy.rollingUpdate.maxSurge: Invalid value: "1": a valid percent string must be a numeric string followed by an ending '%' (e.g. '1%',  or '93%', regex used for validation is '[0-9]+%')`,
        'spec.strategy.rollingUpdate.maxUnavailable: Invalid value: "110%": must not be greater than 100%',
      ],
    ],
    [
      'no rollingUpdate with the Recreate strategy',
      [['spec.strategy', { type: 'Recreate', rollingUpdate: {} }]],
      [
        "spec.strategy.rollingUpdate: Forbidden: may not be specified when strategy `type` is 'Recreate'",
      ],
    ],
    [
      'a deadline after readiness',
      [['spec.minReadySeconds', 600]],
      ['spec.progressDeadlineSeconds: Invalid value: 600: must be greater than minReadySeconds'],
    ],
    [
      'a valid Pod template',
      [['spec.template.spec.containers.0.image', '']],
      ['spec.template.spec.containers[0].image: Required value'],
    ],
  ];
  it.each(cases)('needs %s', (_what, changes, errors) => {
    expectErrors(deployments, deployment, changes, errors);
  });

  it('has an immutable selector', () => {
    const old = created(deployments, deployment);
    expect(
      updateErrors(deployments, old, (next) => {
        set(next, 'spec.selector.matchLabels.tier', 'a');
        set(next, 'spec.template.metadata.labels.tier', 'a');
      }),
    ).toEqual([
      'spec.selector: Invalid value: {"matchLabels":{"app":"web","tier":"a"}}: field is immutable',
    ]);
  });

  it('needs consistent replica counts in its status', () => {
    const old = created(deployments, deployment);
    const next = cloneJson(old);
    set(next, 'status', { replicas: 1, readyReplicas: 2 });
    expect(lines(deployments.validateStatusUpdate?.(next, old) ?? [])).toEqual([
      'status.readyReplicas: Invalid value: 2: cannot be greater than status.replicas',
    ]);
  });

  it('rejects a negative or decreasing collisionCount', () => {
    const counting = (collisionCount?: number): KubeObject => {
      const object = created(deployments, deployment);
      if (collisionCount !== undefined) object['status'] = { collisionCount };
      return object;
    };
    const errors = (next: KubeObject, old: KubeObject): string[] =>
      lines(deployments.validateStatusUpdate?.(next, old) ?? []);
    const field = 'status.collisionCount: Invalid value';
    expect(errors(counting(1), counting(2))).toEqual([`${field}: 1: cannot be decremented`]);
    expect(errors(counting(-1), counting())).toEqual([
      `${field}: -1: must be greater than or equal to 0`,
    ]);
  });
});

describe('other workloads', () => {
  it.each([
    ['replicasets.apps', 'ReplicaSet'],
    ['statefulsets.apps', 'StatefulSet'],
    ['daemonsets.apps', 'DaemonSet'],
    ['replicationcontrollers', 'ReplicationController'],
  ])('%s are valid with a selector and a template', (name, kind) => {
    const selector = kind === 'ReplicationController' ? { app: 'web' } : spec.selector;
    const object = objectOf(kind, 'web', { spec: { selector, template } });
    const first = created(strategyOf(name), object);
    const again = cloneJson(first);
    strategyOf(name).applyDefaults?.(again);
    expect(again).toEqual(first);
    expect(createErrors(strategyOf(name), object)).toEqual([]);
    expect(
      createErrors(
        strategyOf(name),
        objectOf(kind, 'web', {
          spec: { selector: {}, template: { metadata: {}, spec: template['spec'] ?? {} } },
        }),
      ).length,
    ).toBeGreaterThan(0);
  });

  it('a DaemonSet without a selector selects none of its pods', () => {
    const object = objectOf('DaemonSet', 'web', { spec: { template } });
    expect(createErrors(strategyOf('daemonsets.apps'), object)).toEqual([
      'spec.template.metadata.labels: Invalid value: {"app":"web"}: `selector` does not match template `labels`',
    ]);
  });

  it('a StatefulSet can mount its volumeClaimTemplates but not unknown volumes', () => {
    const claim = {
      metadata: { name: 'data' },
      spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
    };
    const mounting = (name: string) => ({
      ...template,
      spec: {
        hostname: 'Given by the controller',
        containers: [{ name: 'db', image: 'db', volumeMounts: [{ name, mountPath: '/data' }] }],
      },
    });
    const errors = (name: string, accessModes: string[]): string[] =>
      createErrors(
        strategyOf('statefulsets.apps'),
        objectOf('StatefulSet', 'db', {
          spec: {
            ...spec,
            template: mounting(name),
            volumeClaimTemplates: [{ ...claim, spec: { ...claim.spec, accessModes } }],
          },
        }),
      );
    expect(errors('data', ['ReadWriteOnce'])).toEqual([]);
    expect(errors('other', [])).toEqual([
      'spec.template.spec.containers[0].volumeMounts[0].name: Not found: "other"',
      'spec.volumeClaimTemplates[0].spec.accessModes: Required value: at least 1 access mode is required',
    ]);
  });

  it('a StatefulSet gets defaults and allows updates only to mutable fields', () => {
    const sets = strategyOf('statefulsets.apps');
    const set1 = created(
      sets,
      objectOf('StatefulSet', 'db', { spec: { ...spec, serviceName: 'db' } }),
    );
    expect(set1['spec']).toMatchObject({
      podManagementPolicy: 'OrderedReady',
      replicas: 1,
      revisionHistoryLimit: 10,
      updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition: 0 } },
      persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain', whenScaled: 'Retain' },
    });
    expect(
      updateErrors(sets, set1, (next) => {
        set(next, 'spec.replicas', 3);
      }),
    ).toEqual([]);
    expect(
      updateErrors(sets, set1, (next) => {
        set(next, 'spec.serviceName', 'other');
      }),
    ).toEqual([
      "spec: Forbidden: updates to statefulset spec for fields other than 'replicas', 'ordinals', 'template', 'updateStrategy', 'revisionHistoryLimit', 'persistentVolumeClaimRetentionPolicy' and 'minReadySeconds' are forbidden",
    ]);
  });

  it.each(['Recreate', 'Other'])('a StatefulSet rejects the update strategy %s', (type) => {
    const sets = strategyOf('statefulsets.apps');
    const old = created(sets, objectOf('StatefulSet', 'db', { spec }));
    expect(updateErrors(sets, old, (next) => set(next, 'spec.updateStrategy', { type }))).toEqual([
      `spec.updateStrategy: Invalid value: {"Type":"${type}","RollingUpdate":null}: must be 'RollingUpdate' or 'OnDelete'`,
    ]);
  });

  it('a DaemonSet cannot set both maxSurge and maxUnavailable', () => {
    const object = objectOf('DaemonSet', 'agent', { spec });
    expect(created(strategyOf('daemonsets.apps'), object)).toMatchObject({
      spec: {
        updateStrategy: {
          type: 'RollingUpdate',
          rollingUpdate: { maxUnavailable: 1, maxSurge: 0 },
        },
      },
      status: {
        currentNumberScheduled: 0,
        desiredNumberScheduled: 0,
        numberMisscheduled: 0,
        numberReady: 0,
      },
    });
    expectErrors(
      strategyOf('daemonsets.apps'),
      object,
      [['spec.updateStrategy', { rollingUpdate: { maxSurge: 1 } }]],
      [
        'spec.updateStrategy.rollingUpdate.maxSurge: Invalid value: 1: may not be set when maxUnavailable is non-zero',
      ],
    );
  });

  it('a ControllerRevision needs data, which is immutable', () => {
    const revisions = strategyOf('controllerrevisions.apps');
    const revision = objectOf('ControllerRevision', 'a', { revision: 1, data: { a: 1 } });
    expect(createErrors(revisions, revision)).toEqual([]);
    expectErrors(
      revisions,
      revision,
      [['data', undefined]],
      ['data: Required value: data is mandatory'],
    );
    expect(
      updateErrors(revisions, revision, (next) => {
        set(next, 'data.a', 2);
      }),
    ).toEqual(['data: Invalid value: {"a":2}: field is immutable']);
  });
});
