// The fields, values and versions are from "Pod Security Standards" in the Kubernetes documentation.
import {
  findViolations,
  formatViolations,
} from '../../../../../apiserver/admission/plugins/pod-security/levels.ts';
import { runToCompletion } from '../../../../../runtime/scheduler/incremental.ts';
import { safeSysctlsOf } from '../../../../../apiserver/admission/plugins/pod-security/baseline.ts';

const check = (pod, level, version) =>
  formatViolations(runToCompletion(findViolations(pod, { level, version, newest: 37 })));
const withContainer = (fields, spec) => ({
  spec: { containers: [{ name: 'c', ...fields }], ...spec },
});
const secured = (securityContext, spec) => withContainer({ securityContext }, spec);
const sysctl = (name) => ({ spec: { securityContext: { sysctls: [{ name }] } } });
const handlers = [{ httpGet: { host: 'a' } }, { tcpSocket: { host: 'a' } }];

it.each([
  ...Object.entries({
    ip_local_reserved_ports: 27,
    tcp_keepalive_time: 29,
    tcp_rmem: 32,
    tcp_notsent_lowat: 37,
  }).map(([name, version]) => [
    'baseline',
    version,
    'forbidden sysctls',
    sysctl(`net.ipv4.${name}`),
  ]),
  ['baseline', 31, 'seLinuxOptions', secured({ seLinuxOptions: { type: 'container_engine_t' } })],
  ['baseline', 35, 'procMount', secured({ procMount: 'Unmasked' }, { hostUsers: false })],
  [
    'restricted',
    25,
    'seccompProfile',
    secured({ runAsNonRoot: true }, { os: { name: 'windows' } }),
  ],
])('%s allows more from 1.%i on: %s', (level, version, title, pod) => {
  expect([check(pod, level, version - 1), check(pod, level, version)]).toEqual([
    expect.stringContaining(title),
    '',
  ]);
});

it.each(
  handlers.flatMap((handler) => [
    ...['livenessProbe', 'readinessProbe', 'startupProbe'].map((probe) => ({ [probe]: handler })),
    ...['postStart', 'preStop'].map((hook) => ({ lifecycle: { [hook]: handler } })),
  ]),
)('baseline forbids %j from 1.34 on', (fields) => {
  expect([33, 34].map((version) => check(withContainer(fields), 'baseline', version))).toEqual([
    '',
    'probe or lifecycle host (container "c" uses probe or lifecycle host "a")',
  ]);
});

it.each([
  [{ procMount: 'Default' }, ''],
  [{ seLinuxOptions: { type: 'container_t', level: 's0' } }, ''],
  ...['user', 'role'].map((field) => [
    { seLinuxOptions: { [field]: 'a' } },
    `seLinuxOptions (container "c" set forbidden securityContext.seLinuxOptions: ${field} may not be set)`,
  ]),
])(
  'baseline, for the securityContext %j in each list of containers: %j',
  (securityContext, expected) => {
    for (const list of ['containers', 'initContainers', 'ephemeralContainers'])
      expect(check({ spec: { [list]: [{ name: 'c', securityContext }] } }, 'baseline')).toBe(
        expected,
      );
  },
);

it.each(['runtime/default', 'docker/default', 'localhost/a', 'unconfined'])(
  'baseline of 1.18 checks the seccomp annotations with %s',
  (value) => {
    const keys = [
      'container.seccomp.security.alpha.kubernetes.io/c',
      'seccomp.security.alpha.kubernetes.io/pod',
    ];
    const metadata = { annotations: Object.fromEntries(keys.map((key) => [key, value])) };
    expect(check({ metadata, ...withContainer() }, 'baseline', 18)).toBe(
      value === 'unconfined'
        ? `seccompProfile (forbidden annotations ${keys[0]}="unconfined", ${keys[1]}="unconfined")`
        : '',
    );
  },
);

it('baseline reports AppArmor fields together with the sorted annotations', () => {
  const key = 'container.apparmor.security.beta.kubernetes.io/';
  const metadata = { annotations: { [`${key}b`]: 'unconfined', [`${key}a`]: 'unconfined' } };
  expect(
    check({ metadata, ...secured({ appArmorProfile: { type: 'Unconfined' } }) }, 'baseline'),
  ).toBe(
    `forbidden AppArmor profiles (container "c" and annotations must not set AppArmor profile type to "Unconfined", "${key}a="unconfined"", "${key}b="unconfined"")`,
  );
});

it('a Pod with up to 500 containers is checked in one step', () => {
  expect(
    findViolations({ spec: { containers: Array(500).fill({}) } }, { level: 'baseline' }).next()
      .done,
  ).toBe(true);
});

it('baseline allows a container port without a host port', () => {
  expect(check(withContainer({ ports: [{ containerPort: 80 }] }), 'baseline')).toBe('');
});

it("a kubelet's safe sysctls are those of baseline in its release", () => {
  expect([31, 32].map((minor) => safeSysctlsOf(minor).has('net.ipv4.tcp_rmem'))).toEqual([
    false,
    true,
  ]);
});
