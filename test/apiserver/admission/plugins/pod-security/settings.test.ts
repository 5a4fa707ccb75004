// The labels and exemptions are from "Pod Security Admission" in the Kubernetes documentation.
import { podSecurity } from '../../../../../apiserver/admission/plugins/pod-security/pod-security.ts';
import { parsePodSecurityConfiguration } from '../../../../../apiserver/admission/plugins/pod-security/settings.ts';
import { userOf } from '../../../auth/attributes.ts';
import { admit, lookupsOf, requestOf, runAdmission } from '../admit.ts';
import { resolveStandards } from '../../../../../apiserver/admission/plugins/pod-security/labels.ts';
import { formatStandard } from '../../../../../apiserver/admission/plugins/pod-security/levels.ts';

const prefix = 'pod-security.kubernetes.io/';
const configuration = {
  apiVersion: 'pod-security.admission.config.k8s.io/v1',
  kind: 'PodSecurityConfiguration',
  defaults: { enforce: 'baseline', warn: '' },
  exemptions: { usernames: ['root'], namespaces: ['infra'], runtimeClasses: ['sandbox', ''] },
};
const namespaceOf = (modes, name = 'shop') => ({
  metadata: {
    name,
    labels: Object.fromEntries(
      Object.entries(modes).map(([mode, value]) => [prefix + mode, value]),
    ),
  },
});
const hostPod = { metadata: { name: 'a' }, spec: { hostPID: true } };

async function request(line, fields, modes = {}) {
  const { getEntry } = lookupsOf({ 'namespaces/shop': namespaceOf(modes) });
  const plugin = podSecurity(
    getEntry,
    () => [
      hostPod,
      { metadata: { name: 'b' } },
      { spec: { hostPID: true, runtimeClassName: 'sandbox' } },
    ],
    parsePodSecurityConfiguration(configuration),
  );
  const [warnings, audit] = [[], {}];
  const warn = (text) => warnings.push(text);
  const annotate = (key, value) => (audit[key.slice(prefix.length)] = value);
  return {
    result: await admit(plugin, line, { object: hostPod, warn, annotate, ...fields }),
    warnings,
    audit,
  };
}

describe('Pod Security', () => {
  it.each([
    ['user', { user: userOf('root') }],
    ['namespace', { namespace: 'infra' }],
    ['runtimeClass', { object: { spec: { hostPID: true, runtimeClassName: 'sandbox' } } }],
  ])('admits any Pod of an exempt %s', async (exempt, fields) => {
    expect(await request('CREATE pods', fields)).toEqual({
      result: 'admitted',
      warnings: [],
      audit: { exempt },
    });
  });

  it.each([
    [{}, '', 'baseline:latest'],
    [{ 'enforce-version': 'v1.25' }, 'other', 'baseline:v1.25'],
    [{ enforce: 'misspelled' }, '', 'restricted:latest'],
  ])(
    'with the labels %j and the RuntimeClass %j enforces %s',
    async (modes, runtimeClassName, standard) => {
      const { result, audit } = await request(
        'CREATE pods',
        { object: { spec: { hostPID: true, runtimeClassName } } },
        modes,
      );
      expect(result).toContain(`violates PodSecurity "${standard}"`);
      expect(audit).toEqual({ 'enforce-policy': standard });
    },
  );

  it.each([
    ['podtemplates', { template: hostPod }],
    ['cronjobs.batch', { spec: { jobTemplate: { spec: { template: hostPod } } } }],
    ...[
      'replicationcontrollers',
      'daemonsets.apps',
      'replicasets.apps',
      'statefulsets.apps',
      'jobs.batch',
    ].map((name) => [name, { spec: { template: hostPod } }]),
  ])('only warns about and audits %s', async (resource, object) => {
    const modes = { enforce: 'baseline', 'warn-version': 'v1.25', audit: 'baseline' };
    const violation = (version) =>
      `would violate PodSecurity "baseline:${version}": host namespaces (hostPID=true)`;
    expect(await request(`CREATE ${resource}`, { object }, modes)).toEqual({
      result: 'admitted',
      warnings: [violation('v1.25')],
      audit: { 'audit-violations': violation('latest') },
    });
  });

  it.each(['containers', 'initContainers', 'ephemeralContainers'])(
    'checks a Pod again for a new image in %s',
    async (list) => {
      const [oldObject, object] = ['a', 'b'].map((image) => ({
        spec: { hostPID: true, [list]: [{ image }] },
      }));
      const line =
        list === 'ephemeralContainers' ? 'UPDATE pods/ephemeralcontainers' : 'UPDATE pods';
      expect((await request(line, { oldObject, object })).result).toContain('violates');
    },
  );

  it.each([
    ['', 'admitted'],
    ['runtime/default', 'admitted'],
    ['localhost/a', 'admitted'],
    ['unconfined', '(annotation must not set AppArmor profile type to "container.'],
  ])('for the AppArmor annotation %j: %s', async (value, expected) => {
    const annotations = { other: 'a', 'container.apparmor.security.beta.kubernetes.io/c': value };
    expect(
      (await request('CREATE pods', { object: { metadata: { annotations } } })).result,
    ).toContain(expected);
  });

  it('accepts the restricted settings on each container instead of the Pod', async () => {
    const securityContext = {
      runAsNonRoot: true,
      allowPrivilegeEscalation: false,
      capabilities: { drop: ['ALL'] },
      seccompProfile: { type: 'RuntimeDefault' },
    };
    const object = { spec: { containers: [{ securityContext }] } };
    expect((await request('CREATE pods', { object }, { enforce: 'restricted' })).result).toBe(
      'admitted',
    );
  });

  it.each([
    ...['latest', 'v1.0', 'v1.100'].map((it) => [it, 'admitted']),
    ...['1.25', 'v1.05', 'v1.25.1', 'xv1.2'].map((it) => [it, 'must be "latest" or "v1.x"']),
  ])('for a namespace with the version %s: %s', async (version, expected) => {
    expect(
      (await request('CREATE namespaces', { object: namespaceOf({ 'audit-version': version }) }))
        .result,
    ).toContain(expected);
  });

  it.each([
    [
      'shop',
      { 'enforce-version': 'v1.25' },
      [expect.stringContaining('level "baseline:v1.25"'), 'a: host namespaces'],
    ],
    ['shop', { warn: 'restricted' }, []],
    ['infra', { enforce: 'privileged' }, []],
    [
      'infra',
      { enforce: 'restricted', warn: 'baseline' },
      [
        expect.stringContaining(
          '(enforce=restricted:latest, warn=baseline:latest) will be ignored',
        ),
      ],
    ],
  ])('warns as needed when the namespace %s gets the labels %j', async (name, modes, expected) => {
    const fields = { oldObject: namespaceOf({}, name), object: namespaceOf(modes, name) };
    expect((await request('UPDATE namespaces', fields)).warnings).toEqual(expected);
  });

  it.each([
    [{ kind: 'Other' }, 'expected a PodSecurityConfiguration'],
    [{ apiVersion: 'v1' }, 'expected a PodSecurityConfiguration'],
    [{ defaults: { 'enforce-version': '1' } }, 'must be "latest"'],
    [{ defaults: { enforced: 'restricted' } }, 'unknown field'],
  ])('rejects a configuration with %j', (changes, message) => {
    expect(() => parsePodSecurityConfiguration({ ...configuration, ...changes })).toThrow(message);
  });
});

describe('the Pod Security labels', () => {
  it.each([
    [{ enforce: 'baseline', 'enforce-version': 'v1.25' }, 'baseline:v1.25'],
    [{ enforce: 'restricted', warn: 'baseline' }, 'baseline:latest'],
    [{ enforce: 'misspelled' }, 'privileged:latest'],
    [{ warn: 'misspelled', 'warn-version': 'v1.25x' }, 'privileged:latest'],
    [{ enforce: 'privileged', 'enforce-version': 'v1.25' }, 'privileged:latest'],
    [{ 'warn-version': 'xv1.25' }, 'privileged:latest'],
  ])('%j warn at %s', (modes, standard) => {
    expect(formatStandard(resolveStandards(namespaceOf(modes).metadata.labels).warn)).toBe(
      standard,
    );
  });

  it.each([
    [{ enforce: 'baseline', warn: 'privileged' }, {}, expect.stringContaining('violates'), 0],
    [{ enforce: 'privileged', warn: 'baseline', audit: 'baseline' }, {}, 'admitted', 1],
    [{ enforce: 'privileged', warn: 'baseline' }, {}, 'admitted', 1],
    [{}, { user: userOf('root') }, 'admitted', 0],
    [{}, { namespace: 'gone' }, expect.stringContaining('violates'), 0],
    [{ warn: 'baseline' }, { object: {} }, 'admitted', 0],
  ])(
    '%j also apply to a request with %j that is not audited',
    async (modes, fields, expected, warningCount) => {
      const { result, warnings } = await request(
        'CREATE pods',
        { ...fields, annotate: undefined },
        modes,
      );
      expect([result, warnings.length]).toEqual([expected, warningCount]);
    },
  );

  it('of a privileged namespace are audited, and otherwise need no wait', async () => {
    expect((await request('CREATE pods', {}, { enforce: 'privileged' })).audit).toEqual({
      'enforce-policy': 'privileged:latest',
    });
    expect(
      podSecurity(lookupsOf({}).getEntry).validate(requestOf('CREATE pods', { object: hostPod })),
    ).toBeUndefined();
  });

  it('may stay invalid or be repaired, but not become invalid', async () => {
    const [valid, invalid] = [namespaceOf({}), namespaceOf({ warn: 'a' })];
    const update = (oldObject, object) =>
      runAdmission(podSecurity(), 'UPDATE namespaces', { oldObject, object });
    for (const object of [valid, invalid])
      expect((await update(invalid, object)).verdict).toBe('admitted');
    expect((await update(valid, invalid)).error.message).toBe(
      `Namespace "shop" is invalid: metadata.labels[${prefix}warn]: Invalid value: "a": must be one of privileged, baseline, restricted`,
    );
  });

  it('of an exempt namespace cause no warning while they are unchanged', async () => {
    const object = namespaceOf({ enforce: 'baseline' }, 'infra');
    expect((await request('UPDATE namespaces', { object, oldObject: object })).warnings).toEqual(
      [],
    );
  });

  const summary = [
    expect.stringContaining('existing pods'),
    'a (and 2 other pods): host namespaces',
    'b: hostPath volumes',
  ];
  const pods = [
    { metadata: { name: 'b' }, spec: { volumes: [{ hostPath: {} }] } },
    hostPod,
    hostPod,
    hostPod,
  ];

  it.each([
    [{ enforce: 'restricted', 'enforce-version': 'v1.25' }, pods, summary],
    [{ enforce: 'restricted' }, pods, []],
    [undefined, pods, []],
    [{}, [], []],
  ])(
    'that change from %j to baseline warn about existing Pods as needed',
    async (before, existing, expected) => {
      const fields = {
        oldObject: before && namespaceOf(before),
        object: namespaceOf({ enforce: 'baseline' }),
      };
      expect(
        (
          await runAdmission(
            podSecurity(undefined, () => existing),
            `${before ? 'UPDATE' : 'CREATE'} namespaces`,
            fields,
          )
        ).warnings,
      ).toEqual(expected);
    },
  );
});

it.each(['v1beta1', 'v1alpha1'])(
  'a PodSecurityConfiguration of %s sets a default for each mode',
  (version) => {
    const defaults = { audit: 'baseline', 'audit-version': 'v1.25' };
    expect(
      parsePodSecurityConfiguration({
        ...configuration,
        apiVersion: `pod-security.admission.config.k8s.io/${version}`,
        defaults,
      }).defaults,
    ).toEqual(namespaceOf(defaults).metadata.labels);
  },
);

it('Pod Security reads no Pods for a privileged namespace, and ignores a workload without a template', async () => {
  const fields = {
    oldObject: namespaceOf({}),
    object: namespaceOf({ 'enforce-version': 'v1.25' }),
  };
  expect(await admit(podSecurity(), 'UPDATE namespaces', fields)).toBe('admitted');
  expect(await admit(podSecurity(), 'CREATE replicationcontrollers', { object: {} })).toBe(
    'admitted',
  );
});
