// The conditions under which the default plugins deny a request, from "Admission Control" in the
// Kubernetes documentation and the pages that it links to.
import {
  certificateSubjectRestriction,
  offlineCertificateSubjectRestriction,
} from '../../../../apiserver/admission/plugins/certificate-subject-restriction.ts';
import { limitRanger } from '../../../../apiserver/admission/plugins/limit-ranger.ts';
import {
  checkMountableSecrets,
  referencesSecrets,
} from '../../../../apiserver/admission/plugins/mountable-secrets.ts';
import { persistentVolumeClaimResize } from '../../../../apiserver/admission/plugins/persistent-volume-claim-resize.ts';
import { podResizeValidator } from '../../../../apiserver/admission/plugins/pod-resize-validator.ts';
import { priority } from '../../../../apiserver/admission/plugins/priority.ts';
import { rbacEscalationCheck } from '../../../../apiserver/admission/plugins/rbac-escalation.ts';
import {
  serviceAccount,
  offlineServiceAccount,
} from '../../../../apiserver/admission/plugins/service-account.ts';
import { taintNodesByCondition } from '../../../../apiserver/admission/plugins/taint-nodes-by-condition.ts';
import { fullAuthority } from '../../../../apiserver/auth/authorization/authorizer.ts';
import { certificateRequest } from '../../../support/certificates/certificate-request.ts';
import { admit, lookupsOf, permitting, runAdmission, withoutMutation } from './admit.ts';
import { requireInput } from '../../../../apiserver/admission/inputs.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';
import { draAdminAccess } from '../../../../apiserver/admission/plugins/dra-admin-access.ts';
import { optionalPlugins } from '../../../../apiserver/admission/plugins/optional/optional-plugins.ts';
import { policyParamAuthorization } from '../../../../apiserver/admission/plugins/policy-param-authorization.ts';

const claim = (storage, storageClassName, annotations) => ({
  metadata: { annotations },
  spec: { storageClassName, resources: { requests: storage && { storage } } },
});

describe('LimitRanger', () => {
  const open = (...limits) =>
    limitRanger(
      lookupsOf({ 'limitranges/shop/a': {}, 'limitranges/shop/b': { spec: { limits } } })
        .listObjects,
    );

  it.each([
    ['UPDATE pods', {}],
    ['UPDATE persistentvolumeclaims', { deletionTimestamp: '2026-01-01T00:00:00Z' }],
  ])('does not apply a later limit to %s with %j', async (line, metadata) => {
    const plugin = open(
      { type: 'Pod', min: { cpu: '1' } },
      { type: 'PersistentVolumeClaim', min: { storage: '1' } },
    );
    expect(await admit(plugin, line, { oldObject: { metadata }, object: { metadata } })).toBe(
      'admitted',
    );
  });

  it.each([
    ['min', '2', '2', 'admitted'],
    ['min', undefined, '2', 'No request is specified'],
    ['min', '1999m', '2', 'but request is 1999m'],
    ['min', '2', '1', 'but limit is 1'],
    ['max', '2', '2', 'admitted'],
    ['max', undefined, '2', 'admitted'],
    ['max', '1', undefined, 'No limit is specified'],
    ['max', '1', '2001m', 'but limit is 2001m'],
    ['max', '3', '2', 'but request is 3'],
    ['maxLimitRequestRatio', '2', '4', 'admitted'],
    ['maxLimitRequestRatio', '2', '5', 'ratio is 2.500000'],
    ['maxLimitRequestRatio', undefined, '1', 'no request is specified'],
    ['maxLimitRequestRatio', '1', '0', 'limit is 0'],
  ])(
    'with a %s of 2, for the request %s and the limit %s: %s',
    async (constraint, request, limit, expected) => {
      const resources = { requests: request && { cpu: request }, limits: limit && { cpu: limit } };
      for (const type of ['Container', 'Pod'])
        for (const line of ['CREATE pods', 'UPDATE pods/resize']) {
          const plugin = open(
            { type, [constraint]: { cpu: '2' } },
            { type: 'PersistentVolumeClaim', min: { storage: '1' } },
          );
          expect(
            await admit(plugin, line, { object: { spec: { initContainers: [{ resources }] } } }),
          ).toContain(expected);
        }
    },
  );

  it.each([
    ['2', 'admitted'],
    ['3', 'but request is 3'],
    [undefined, 'No request is specified'],
  ])('for a claim that grows to %s of 2: %s', async (size, expected) => {
    const plugin = open(
      { type: 'PersistentVolumeClaim', max: { storage: '2' } },
      { type: 'Pod', min: { cpu: '1' } },
    );
    expect(
      await admit(plugin, 'UPDATE persistentvolumeclaims', {
        oldObject: claim('1'),
        object: claim(size),
      }),
    ).toContain(expected);
  });
});

it.each([
  [claim('1', 'fixed'), 'admitted'],
  [claim('2', 'growing'), 'admitted'],
  ...['fixed', 'gone', ''].map((name) => [claim('2', name), 'must support resize']),
  [
    claim('2', 'growing', { 'volume.beta.kubernetes.io/storage-class': 'fixed' }),
    'must support resize',
  ],
])('PersistentVolumeClaimResize, from 1 to %j: %s', async (object, expected) => {
  const { getEntry } = lookupsOf({
    'storageclasses/fixed': {},
    'storageclasses/growing': { allowVolumeExpansion: true },
  });
  const oldObject = {
    ...claim('1', object.spec.storageClassName, object.metadata.annotations),
    status: { phase: 'Bound' },
  };
  expect(
    await admit(persistentVolumeClaimResize(getEntry), 'UPDATE persistentvolumeclaims', {
      oldObject,
      object,
    }),
  ).toContain(expected);
});

it.each([
  [{ nodeName: 'a' }, 'admitted'],
  [{}, 'admitted'],
  [{ nodeName: 'a', overhead: { memory: '1' } }, 'memory, requested: 3, allocatable: 2'],
  [{ nodeName: 'gone' }, 'node "gone" not found'],
  [{ nodeName: 'windows' }, 'only supported on linux nodes'],
])('PodResizeValidator, for a Pod with %j: %s', async (spec, expected) => {
  const { getEntry } = lookupsOf({
    'nodes/a': { status: { allocatable: { memory: '2' } } },
    'nodes/windows': { metadata: { labels: { 'kubernetes.io/os': 'windows' } } },
  });
  const object = {
    metadata: { generation: 2 },
    spec: { containers: [{ resources: { requests: { memory: '2' } } }], ...spec },
  };
  const resize = (generation) =>
    admit(podResizeValidator(getEntry), 'UPDATE pods/resize', {
      object,
      oldObject: { metadata: { generation } },
    });
  expect(await resize(1)).toContain(expected);
  expect(await resize(2)).toBe('admitted');
});

it.each([
  [{ priority: 1, preemptionPolicy: 'Never' }, 'admitted'],
  [{ priority: 2 }, 'computed 1'],
  [{ preemptionPolicy: 'PreemptLowerPriority' }, 'computed Never'],
])('Priority takes the lower of two default classes, and for %j: %s', async (spec, expected) => {
  const { getEntry, listObjects } = lookupsOf({
    'priorityclasses/a': { globalDefault: true, value: 2 },
    'priorityclasses/b': { globalDefault: true, value: 1, preemptionPolicy: 'Never' },
  });
  expect(
    await admit(priority(getEntry, listObjects), 'CREATE pods', { object: { spec } }),
  ).toContain(expected);
});

it('TaintNodesByCondition adds its taint once, beside similar ones', async () => {
  const taint = { key: 'node.kubernetes.io/not-ready', effect: 'NoSchedule' };
  const taints = [
    { ...taint, key: 'a' },
    { ...taint, effect: 'NoExecute' },
  ];
  const object = { spec: { taints } };
  await admit([taintNodesByCondition, taintNodesByCondition], 'CREATE nodes', { object });
  expect(object.spec.taints).toEqual([...taints, taint]);
});

describe('the Secrets of a Pod', () => {
  const account = {
    metadata: { name: 'a' },
    secrets: [{ name: 'mount' }],
    imagePullSecrets: [{ name: 'pull' }],
  };

  it.each([
    ['imagePullSecrets[0]', 'pull', 'mount', (name) => ({ imagePullSecrets: [{ name }] })],
    [
      'init container c with envFrom',
      'mount',
      'pull',
      (name) => ({
        initContainers: [{ name: 'c', env: [{}], envFrom: [{}, { secretRef: { name } }] }],
      }),
    ],
  ])('must be listed in the ServiceAccount for %s', (place, listed, other, specOf) => {
    const check = (name) =>
      checkMountableSecrets(account, specOf(name), ['initContainers', 'containers']);
    expect([check(listed), check(other)]).toEqual([undefined, expect.stringContaining(place)]);
    expect(referencesSecrets(specOf(listed))).toBe(true);
  });

  it.each([
    [{ projected: { sources: [{}, { secret: {} }] } }, true],
    [{ azureFile: { secretName: 'a' } }, true],
    [{ rbd: { secretRef: {} } }, true],
    [{ csi: { nodePublishSecretRef: {} } }, true],
    [{ csi: {} }, false],
  ])('include one from the volume %j: %s', (volume, expected) => {
    expect(referencesSecrets({ volumes: [{ name: 'a' }, { name: 'b', ...volume }] })).toBe(
      expected,
    );
  });
});

describe('a user without RBAC rules', () => {
  const group = 'rbac.authorization.k8s.io';
  const rbac = {
    effectiveRules: () => ({ rules: [], missing: [] }),
    rulesOfRole: ({ name }) => (name === 'admin' ? fullAuthority : undefined),
  };
  const plugin = rbacEscalationCheck(
    permitting(`bind roles.${group} shop/admin`, `escalate roles.${group} shop/b`),
    rbac,
  );
  const binding = (kind, name) => ({ object: { roleRef: { kind, name } } });
  const change = (metadata) => ({
    oldObject: { rules: fullAuthority },
    object: { rules: fullAuthority, metadata },
  });

  it.each([
    ['CREATE rolebindings', binding('Role', 'admin'), 'admitted'],
    ['CREATE rolebindings', binding('ClusterRole', 'admin'), 'not currently held'],
    ['CREATE rolebindings', binding('Role', 'future'), '"future" not found'],
    [
      'UPDATE roles',
      change({ finalizers: [], ownerReferences: [], managedFields: [], resourceVersion: '2' }),
      'admitted',
    ],
    ['UPDATE roles', change({ labels: { a: 'b' } }), 'not currently held'],
    ['UPDATE roles', { ...change({ labels: { a: 'b' } }), name: 'b' }, 'admitted'],
    ['CREATE roles', { object: { rules: fullAuthority }, name: 'b' }, 'not currently held'],
    [
      'UPDATE clusterroles',
      { oldObject: { aggregationRule: { clusterRoleSelectors: [{}] } }, object: {} },
      'must have cluster-admin',
    ],
  ])('who may bind one Role and escalate another: %s, case %#', async (line, fields, expected) => {
    expect(await admit(plugin, `${line}.${group}`, fields)).toContain(expected);
  });
});

it('Priority names the default class in the Pod', async () => {
  const { getEntry, listObjects } = lookupsOf({
    'priorityclasses/a': { metadata: { name: 'a' }, globalDefault: true },
  });
  const object = {};
  await admit(priority(getEntry, listObjects), 'CREATE pods', { object });
  expect(object.spec.priorityClassName).toBe('a');
});

it.each([
  ['kubernetes.io/kube-apiserver-client', 'system:masters', 'group is not allowed'],
  ['kubernetes.io/kube-apiserver-client', 'dev', 'admitted'],
  ['example.com/a', 'system:masters', 'admitted'],
])(
  'CertificateSubjectRestriction, for %s and the group %s: %s',
  async (signerName, group, expected) => {
    const object = { spec: { signerName, request: certificateRequest('anna', group).request } };
    const line = 'CREATE certificatesigningrequests.certificates.k8s.io';
    expect(await admit(certificateSubjectRestriction, line, { object })).toContain(expected);
  },
);

it('ServiceAccount reads a large account for a request that has no size estimate', async () => {
  const account = { metadata: { name: 'a' }, imagePullSecrets: [{ name: 'pull' }] };
  const plugin = serviceAccount(() => ({ sizeBytes: 2 ** 20, read: () => account }), {});
  const object = { spec: { serviceAccountName: 'a' } };
  expect(await admit(plugin, 'CREATE pods', { object })).toBe('admitted');
  expect(object.spec.imagePullSecrets).toEqual(account.imagePullSecrets);
});

describe('ServiceAccount', () => {
  const open = (deps) =>
    serviceAccount(lookupsOf({ 'serviceaccounts/shop/a': {} }).getEntry, {
      random: () => 0,
      ...deps,
    });
  const mirrorOf = (spec) => ({
    metadata: { annotations: { 'kubernetes.io/config.mirror': 'a' } },
    spec,
  });

  it.each([
    [{ serviceAccount: 'a' }, 'a', ['serviceaccounts/shop/a']],
    [{}, 'default', []],
  ])('gives a Pod with %j the account %s, also offline', async (spec, name, expectedInputs) => {
    const [object, offline] = [{ spec: { ...spec } }, { metadata: {}, spec: { ...spec } }];
    const expectGrowth = jest.fn();
    const { inputs } = await runAdmission(open({ hasAccountController: true }), 'CREATE pods', {
      object,
      expectGrowth,
      preconditions: [requireInput({ key: 'other' })],
    });
    expect(offlineServiceAccount.admit(offline)).toBeUndefined();
    for (const pod of [object, offline])
      expect(pod.spec).toEqual({ serviceAccount: name, serviceAccountName: name });
    expect([inputs, expectGrowth.mock.calls]).toEqual([['other', ...expectedInputs], []]);
  });

  it('adds the token to the mounts of a container', async () => {
    const container = { volumeMounts: [{ mountPath: '/data' }] };
    await admit(open(), 'CREATE pods', {
      object: { spec: { serviceAccountName: 'a', containers: [container] } },
    });
    expect(container.volumeMounts.map(({ mountPath }) => mountPath)).toEqual([
      '/data',
      '/var/run/secrets/kubernetes.io/serviceaccount',
    ]);
  });

  it.each([
    { serviceAccountName: 'a' },
    { serviceAccount: 'a' },
    { volumes: [{}, { projected: { sources: [{}, { serviceAccountToken: {} }] } }] },
  ])('rejects a new mirror Pod with %j in either phase, and offline', async (spec) => {
    const object = mirrorOf(spec);
    for (const plugin of [withoutMutation(open()), { ...open(), validate: undefined }])
      expect(await admit(plugin, 'CREATE pods', { object })).toContain('a mirror pod may not');
    expect(offlineServiceAccount.admit(object)).toContain('a mirror pod may not');
    expect(await admit(open(), 'UPDATE pods/ephemeralcontainers', { object })).toBe('admitted');
  });

  it.each([
    ['default', 1500],
    ['other', 0],
  ])('waits for the missing account %s for %i ms', async (serviceAccountName, waitMs) => {
    const clock = new SteppedClock();
    const verdict = admit(open({ clock }), 'CREATE pods', {
      object: { spec: { serviceAccountName } },
    });
    while (clock.timerCount > 0 && clock.now() < 2000) await clock.settle(100);
    expect(clock.now()).toBe(waitMs);
    expect(await verdict).toContain('not found');
  });

  it('announces the size of a large account, and stops if the request is aborted', async () => {
    const expectGrowth = jest.fn();
    const fields = { object: {}, expectGrowth, signal: AbortSignal.abort(new Error('gone')) };
    await expect(
      admit(
        serviceAccount(() => ({ sizeBytes: 70_000 }), {}),
        'CREATE pods',
        fields,
      ),
    ).rejects.toThrow('gone');
    expect(expectGrowth.mock.calls).toEqual([[70_000]]);
  });
});

it('CertificateSubjectRestriction rejects a request that it cannot read', () => {
  expect(
    offlineCertificateSubjectRestriction.admit({
      spec: { signerName: 'kubernetes.io/kube-apiserver-client' },
    }),
  ).toContain('unable to parse CSR');
});

it.each([
  ['resourceclaimtemplates.resource.k8s.io', draAdminAccess()],
  ['validatingadmissionpolicies.admissionregistration.k8s.io', policyParamAuthorization({})],
  ['pods', optionalPlugins.OwnerReferencesPermissionEnforcement({})],
])('the deletion of %s needs no further permission', async (resource, plugin) => {
  expect(await admit(plugin, `DELETE ${resource}`, { oldObject: {} })).toBe('admitted');
});

it('any author of a policy may remove its paramKind', async () => {
  const fields = { oldObject: { spec: { paramKind: { kind: 'Secret' } } }, object: {} };
  expect(
    await admit(
      policyParamAuthorization({}),
      'UPDATE mutatingadmissionpolicies.admissionregistration.k8s.io',
      fields,
    ),
  ).toBe('admitted');
});
