// The labels and exemptions are from "Pod Security Admission" in the Kubernetes documentation.
import { describe, expect, it } from '@jest/globals';
import { podSecurity } from '../../../../../apiserver/admission/plugins/pod-security/pod-security.js';
import { parsePodSecurityConfiguration } from '../../../../../apiserver/admission/plugins/pod-security/settings.js';
import { userOf } from '../../../auth/attributes.js';
import { admit, lookupsOf } from '../admit.js';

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
    () => [hostPod, { metadata: { name: 'b' } }],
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
    ...['replicationcontrollers', 'daemonsets.apps', 'jobs.batch'].map((name) => [
      name,
      { spec: { template: hostPod } },
    ]),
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
