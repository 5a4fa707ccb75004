// Tests how `frontdesk kube-apiserver` handles upstream flags that it does not implement.
import { kubeApiserverFlags, readConfig } from '../../../cli/kube-apiserver/flags.ts';
import { describeGroups } from '../../../cluster/flags/parser/help.ts';

it.each(['--tls-min-version=VersionTLS12', '--audit-log-mode=blocking', '--profiling=false'])(
  'accepts %s, which matches the built-in behavior',
  (flag) => {
    expect(readConfig(['--etcd-servers=http://127.0.0.1:2379', flag])).toBeDefined();
  },
);

it.each([
  '--tls-min-version=VersionTLS13',
  '--audit-log-mode=blocking-strict',
  '--egress-selector-config-file=a',
])('rejects %s, which is unsafe to ignore', (flag) => {
  expect(() => readConfig(['--etcd-servers=http://127.0.0.1:2379', flag])).toThrow(
    'not implemented',
  );
});

it.each([
  [[], false],
  [['--allow-privileged'], true],
  [['--allow-privileged=true'], true],
])('with the flags %j, privileged containers are allowed: %s', (flags, expected) => {
  const config = readConfig(['--etcd-servers=http://127.0.0.1:2379', ...flags]);
  expect(config.allowPrivileged).toBe(expected);
});

it('--proxy-client-cert-file turns on aggregation', () => {
  const etcdServers = '--etcd-servers=http://127.0.0.1:2379';
  const files = ['--proxy-client-cert-file=proxy.crt', '--proxy-client-key-file=proxy.key'];
  expect(readConfig([etcdServers]).aggregation).toBeUndefined();
  expect(readConfig([etcdServers, ...files]).aggregation).toMatchObject({
    clientFiles: { certificate: { path: 'proxy.crt' } },
  });
  expect(() => readConfig([etcdServers, ...files, '--enable-aggregation=false'])).toThrow(
    '--proxy-client-cert-file requires --enable-aggregation',
  );
});

it.each([
  ['127.0.0.1', '5s', { advertiseAddress: '127.0.0.1', shutdownDelayMs: 5000 }],
  ['0.0.0.0', '0', { advertiseAddress: undefined, shutdownDelayMs: 0 }],
  ['', '0s', { advertiseAddress: undefined, shutdownDelayMs: 0 }],
])('accepts --advertise-address=%s and --shutdown-delay-duration=%s', (address, delay, config) => {
  const flags = [`--advertise-address=${address}`, `--shutdown-delay-duration=${delay}`];
  expect(readConfig(['--etcd-servers=http://127.0.0.1:2379', ...flags])).toMatchObject(config);
});

it.each([
  ['--advertise-address', 'localhost', 'expected an IP address'],
  ['--shutdown-delay-duration', '30', 'expected a duration'],
  ['--shutdown-delay-duration', '-1s', 'must be between'],
  ['--enable-garbage-collector', 'flase', 'expected true or false'],
  ['--profiling', 'flase', 'expected true or false'],
  ['--livez-grace-period', '30', 'expected a duration'],
  ['--delete-collection-workers', 'many', 'expected a whole number'],
  ['--goaway-chance', '1%', 'expected a number'],
  ['--storage-backend', 'etcd2', 'etcd3'],
  ['--logging-format', 'xml', 'json'],
])('rejects %s=%s', (flag, value, reason) => {
  expect(() => readConfig(['--etcd-servers=http://127.0.0.1:2379', `${flag}=${value}`])).toThrow(
    new RegExp(`${flag}.*${reason}`),
  );
});

it.each([
  [[], '1.33'],
  [['--emulated-version=1.31'], '1.31'],
  [['--emulated-version=kube=1.32'], '1.32'],
])('with FRONTDESK_KUBERNETES_VERSION=1.33, %j serves %s', (flags, name) => {
  const env = { FRONTDESK_KUBERNETES_VERSION: '1.33' };
  const config = readConfig(['--etcd-servers=http://127.0.0.1:2379', ...flags], env);
  expect(config.release.name).toBe(name);
});

it('serves the default release if FRONTDESK_KUBERNETES_VERSION is empty', () => {
  const env = { FRONTDESK_KUBERNETES_VERSION: '' };
  expect(readConfig(['--etcd-servers=http://127.0.0.1:2379'], env).release.name).toBe('1.36');
});

it.each([
  [[], false],
  [['--enable-garbage-collector'], false],
  [['--enable-garbage-collector=false'], true],
])('with %j, whether deletions ignore their propagation policy is %s', (flags, isIgnored) => {
  const config = readConfig(['--etcd-servers=http://127.0.0.1:2379', ...flags]);
  expect(config.ignoresPropagationPolicy).toBe(isIgnored);
});

it.each<[string, object]>([
  ['--cors-allowed-origins=.*', { ignoredSettings: ['--cors-allowed-origins'] }],
  ['--emulation-forward-compatible', { ignoredSettings: ['--emulation-forward-compatible'] }],
  ['--v=2 --goaway-chance=.001 --livez-grace-period=0 --storage-backend=', { ignoredSettings: [] }],
  ['--cloud-provider=external --default-watch-cache-size=0', { ignoredSettings: [] }],
  [
    '--max-requests-inflight=0 --max-mutating-requests-inflight=10',
    { inFlight: { maxReadOnlyInFlight: 0, maxMutatingInFlight: 10 } },
  ],
  [
    '--max-requests-inflight=0 --max-mutating-requests-inflight=0 --enable-priority-and-fairness=false',
    { inFlight: { maxReadOnlyInFlight: 100_000, maxMutatingInFlight: 100_000 } },
  ],
  ['--token-auth-file=a --token-auth-file= --audit-log-path=', { tokenFile: undefined }],
  [
    '--disable-admission-plugins=PodSecurityPolicy --disable-admission-plugins=Priority',
    { admissionPlugins: { disabled: ['Priority'] } },
  ],
])('starts with %s, as kube-apiserver does', (flags, config) => {
  const args = ['--etcd-servers=http://127.0.0.1:2379', ...flags.split(' ')];
  expect(readConfig(args)).toMatchObject(config);
});

it('rejects in-flight limits that leave APF no seat', () => {
  const limits = ['--max-requests-inflight=0', '--max-mutating-requests-inflight=0'];
  expect(() => readConfig(['--etcd-servers=http://127.0.0.1:2379', ...limits])).toThrow(
    'must add up to something positive',
  );
});

it.each([
  [['--token-auth-file', 'a', '--token-auth-file='], []],
  [['--token-auth-file=a', '--token-auth-file', ''], []],
  [['--token-auth-file=', '--token-auth-file', 'a'], ['--token-auth-file=a']],
  [['--audit-log-path', 'a', '--audit-log-path', ''], []],
  [['--emulated-version', '1.31', '--emulated-version='], []],
])('takes the last value of %j, which equals %j', (flags, equivalent) => {
  const etcdServers = '--etcd-servers=http://127.0.0.1:2379';
  expect(readConfig([etcdServers, ...flags])).toEqual(readConfig([etcdServers, ...equivalent]));
});

it('lists a flag that only causes a warning as ignored, and not as rejected', () => {
  const [, ignored, rejected] = describeGroups(kubeApiserverFlags, 100).split(
    /Accepted for compatibility and ignored:|Not implemented \(rejected if set\):/,
  );
  expect(ignored).toContain('--cors-allowed-origins');
  expect(rejected).not.toContain('--cors-allowed-origins');
});
