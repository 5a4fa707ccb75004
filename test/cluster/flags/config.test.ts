import { readFile } from 'node:fs/promises';
import { stableVersions } from '../../../cluster/flags/runtime-config.ts';
import { flags, parseFlags, UsageError } from '../../../cluster/flags/config.ts';
import { describeFlags, describeGroups, groupsOf } from '../../../cluster/flags/parser/help.ts';

const getUsageError = (argv: readonly string[], env = {}): string => {
  try {
    parseFlags(argv, env);
  } catch (error) {
    if (error instanceof UsageError) return error.message;
    throw error;
  }
  return 'no error';
};

describe('server flags', () => {
  it('have usable defaults', () => {
    expect(parseFlags([])).toMatchObject({
      bindAddress: '127.0.0.1',
      port: 6443,
      dataDir: './frontdesk-data',
      inMemory: false,
      kubeconfigPath: 'frontdesk-data/kubeconfig',
      storageLayout: 'frontdesk',
      serviceIpRanges: ['10.0.0.0/24'],
      nodePortRange: [30000, 32767],
      authorization: { modes: ['RBAC'] },
      anonymous: 'all',
      requestTimeoutMs: 60_000,
    });
  });

  it('take a value after a space or an equals sign, and booleans need none', () => {
    const config = parseFlags(['--secure-port', '0', '--data-dir=/tmp/x', '--in-memory']);
    expect(config).toMatchObject({ port: 0, dataDir: '/tmp/x', inMemory: true });
    expect(config.kubeconfigPath).toBe('/tmp/x/kubeconfig');
    expect(parseFlags(['--in-memory=false']).inMemory).toBe(false);
  });

  it('come from the environment too, which the command line overrides', () => {
    const env = { FRONTDESK_SECURE_PORT: '7000', FRONTDESK_DATA_DIR: '/tmp/y' };
    expect(parseFlags([], env)).toMatchObject({ port: 7000, dataDir: '/tmp/y' });
    expect(parseFlags(['--secure-port=7001'], env).port).toBe(7001);
  });

  it.each([
    [['--nonsense=1'], 'unknown flag: --nonsense'],
    [['--secure-port'], 'flag needs a value: --secure-port'],
    [['--secure-port=http'], 'invalid value "http" for --secure-port: expected a whole number'],
    [
      ['--secure-port=70000'],
      'invalid value "70000" for --secure-port: must be between 0 and 65535',
    ],
    [['--bind-address=here'], 'invalid value "here" for --bind-address: expected an IP address'],
    [
      ['--request-timeout=soon'],
      'invalid value "soon" for --request-timeout: expected a duration such as 1m30s',
    ],
    [
      ['--storage-layout=flat'],
      'invalid value "flat" for --storage-layout: expected one of frontdesk, kubernetes',
    ],
    [
      ['--service-cluster-ip-range=10.0.0.0'],
      'invalid value "10.0.0.0" for --service-cluster-ip-range: expected a range such as 10.0.0.0/24',
    ],
    [
      ['--service-node-port-range=9-1'],
      'invalid value "9-1" for --service-node-port-range: not a range of ports',
    ],
    [
      ['--initial-cluster=default=http://a:1,b=http://b:1'],
      'a member of a cluster needs --listen-peer-urls',
    ],
    [
      ['--in-memory', '--listen-peer-urls=http://127.0.0.1:2380'],
      '--in-memory cannot be used with --listen-peer-urls: a cluster member must persist its Raft log',
    ],
    [
      ['--tls-cert-file=a.crt'],
      '--tls-cert-file and --tls-private-key-file must be specified together',
    ],
    [['--in-memory=perhaps'], 'invalid value "perhaps" for --in-memory: expected true or false'],
    [
      ['--authorization-mode=RBAC,ABAC'],
      '--authorization-mode=ABAC needs --authorization-policy-file',
    ],
    [
      ['--enable-admission-plugins=NodeRestriction,Nonsense'],
      'invalid value "NodeRestriction,Nonsense" for --enable-admission-plugins: unknown admission plugin "Nonsense"',
    ],
    [
      ['--enable-admission-plugins=Priority', '--disable-admission-plugins=Priority'],
      'Priority is in --enable-admission-plugins and in --disable-admission-plugins',
    ],
    [
      ['--auto-compaction-retention=soon'],
      'invalid value "soon" for --auto-compaction-retention: expected a duration such as 5m, or a number of hours',
    ],
    [
      ['--auto-compaction-mode=revision', '--auto-compaction-retention=5m'],
      'invalid value "5m" for --auto-compaction-retention: expected a number of revisions',
    ],
    [
      ['--auto-compaction-retention=1ms'],
      'invalid value "1ms" for --auto-compaction-retention: must be between 1s and 87600h',
    ],
    [['extra'], 'unexpected argument: "extra"'],
  ])('reject %j with a one-line error', (argv, message) => {
    expect(getUsageError(argv)).toBe(message);
  });

  it('name the flag in the error for an invalid environment variable', () => {
    expect(getUsageError([], { FRONTDESK_SECURE_PORT: 'x' })).toContain('--secure-port');
  });

  it('accept every notation for port and IP ranges', () => {
    expect(parseFlags(['--service-node-port-range=30000+10']).nodePortRange).toEqual([
      30000, 30010,
    ]);
    expect(
      parseFlags(['--service-cluster-ip-range=10.1.0.0/16,fd00::/108']).serviceIpRanges,
    ).toEqual(['10.1.0.0/16', 'fd00::/108']);
    expect(getUsageError(['--service-cluster-ip-range=10.1.0.0/16,10.2.0.0/16'])).toContain(
      'IP family',
    );
  });

  it("configure both of etcd's auto-compaction modes", () => {
    const policy = (...argv: string[]) => parseFlags(argv).store.autoCompaction;
    const minutes = 60_000;
    expect(policy()).toBeUndefined();
    expect(policy('--auto-compaction-retention=5m')).toEqual({
      mode: 'periodic',
      retentionMs: 5 * minutes,
    });
    expect(policy('--auto-compaction-retention=2')).toEqual({
      mode: 'periodic',
      retentionMs: 120 * minutes,
    });
    expect(policy('--auto-compaction-retention=0s')).toBeUndefined();
    const revisions = ['--auto-compaction-mode=revision', '--auto-compaction-retention=1000'];
    expect(policy(...revisions)).toEqual({ mode: 'revision', retentionRevisions: 1000 });
  });

  it('allow privileged containers unless --allow-privileged is false', () => {
    expect(parseFlags([]).allowPrivileged).toBe(true);
    expect(parseFlags(['--allow-privileged']).allowPrivileged).toBe(true);
    expect(parseFlags(['--allow-privileged=false']).allowPrivileged).toBe(false);
  });

  it('accept the flags that envtest passes, apart from storage and RBAC', () => {
    const config = parseFlags([
      '--allow-privileged=true',
      '--bind-address=127.0.0.1',
      '--cert-dir=/tmp/certs',
      '--client-ca-file=/tmp/certs/client-cert-auth-ca.crt',
      '--disable-admission-plugins=ServiceAccount',
      '--secure-port=5000',
      '--service-account-issuer=https://127.0.0.1:5000/',
      '--service-account-key-file=/tmp/certs/sa-signer.crt',
      '--service-account-signing-key-file=/tmp/certs/sa-signer.key',
      '--service-cluster-ip-range=10.0.0.0/24',
    ]);
    expect(config).toMatchObject({
      port: 5000,
      clientCaFile: '/tmp/certs/client-cert-auth-ca.crt',
      certDirFiles: { certificate: '/tmp/certs/apiserver.crt', key: '/tmp/certs/apiserver.key' },
      admissionPlugins: { enabled: [], disabled: ['ServiceAccount'] },
    });
  });

  it('enable optional APIs through --runtime-config and --feature-gates', () => {
    const version = '--runtime-config=storagemigration.k8s.io/v1beta1';
    const gate = '--feature-gates=StorageVersionMigrator';
    expect(parseFlags([]).storageMigration).toBe(false);
    expect(parseFlags([`${gate}=true`]).storageMigration).toBe(false);
    expect(parseFlags([version, `${gate}=true`]).storageMigration).toBe(true);
    expect(parseFlags([`${version}=false`, `${gate}=true`]).storageMigration).toBe(false);
    expect(parseFlags([`${version}=true`]).storageMigration).toBe(false);
    expect(getUsageError([`${gate}=perhaps`])).toContain('expected true or false');
    const impersonation = 'ConstrainedImpersonation';
    expect(parseFlags([]).constrainedImpersonation).toBe(true);
    const lastWord = `--feature-gates=${impersonation}=true,kube:${impersonation}=false`;
    expect(parseFlags([lastWord]).constrainedImpersonation).toBe(false);
  });

  it.each([
    ['--feature-gates=WatchList=true,kube:HPAScaleToZero=false,KubeletPSI=true', 'no error'],
    ['--feature-gates=GracefulNodeShutdown=false,ContextualLogging=true', 'no error'],
    ['--feature-gates=GenericWorkload=true', 'GenericWorkload is not implemented'],
    ['--feature-gates=WatchList=false', 'no error'],
    ['--feature-gates=SidecarContainers=false', 'SidecarContainers cannot be disabled'],
    ['--feature-gates=JobManagedBy=false', 'JobManagedBy cannot be disabled since Kubernetes 1.35'],
    ['--kubernetes-version=1.34 --feature-gates=JobManagedBy=false', 'no error'],
    ['--kubernetes-version=1.33 --feature-gates=EnvFiles=true', 'is not in Kubernetes 1.33'],
    ['--kubernetes-version=1.31 --feature-gates=ValidatingAdmissionPolicy=true', 'no error'],
    ['--kubernetes-version=1.34 --runtime-config=storagemigration.k8s.io/v1beta1', 'no error'],
    ['--kubernetes-version=1.29', 'expected a release from 1.30 to'],
    ['--feature-gates=AllBeta=false', 'AllBeta is not implemented'],
    ['--feature-gates=AggregatedDiscoveryEndpoint=false', 'unrecognized feature gate'],
    ['--feature-gates=WatchList', 'missing bool value for WatchList'],
    ['--runtime-config=apps/v1,v1/pods=true,api/beta=false,resource.k8s.io/v1beta1=0', 'no error'],
    ['--runtime-config=api/all=true', 'no error'],
    ['--runtime-config=resource.k8s.io/v1beta1=true', 'no error'],
    ['--runtime-config=apps/v1/deployments=false', 'no error'],
    ['--runtime-config=bach/v1=false', 'bach/v1 is not an API version'],
  ])('accept only supported feature gate and runtime config values: %s', (flag, expected) => {
    expect(getUsageError(flag.split(' '))).toContain(expected);
  });

  it.each([
    ['1.36', 'APIServerIdentity=false'],
    ['1.36', 'StorageVersionAPI=true'],
    ['1.36', 'ValidatingAdmissionPolicy=true'],
    ['1.36', 'PodAffinityNamespaceSelector=true'],
    ['1.36', 'ServiceTrafficDistribution=true'],
    ['1.36', 'UserNamespacesPodSecurityStandards=false'],
    ['1.36', 'ExcludeAdmissionWebhookVirtualResources=false'],
    ['1.33', 'EnvFiles=false'],
  ])('ignore with a warning what no test could pass wrongly without: %s, %s', (release, gate) => {
    const config = parseFlags([`--kubernetes-version=${release}`, `--feature-gates=${gate}`]);
    expect(config.ignoredSettings).toEqual([`--feature-gates=${gate}`]);
  });

  it.each([
    'CustomResourceValidationExpressions=false',
    'CrossNamespaceVolumeDataSource=true',
    'ServiceTrafficDistribution=false',
    'UserNamespacesPodSecurityStandards=true',
    'ExcludeAdmissionWebhookVirtualResources=true',
    'DynamicKubeletConfig=true',
    'KubeletFineGrainedAuthz=false',
    'KubeletServiceAccountTokenForCredentialProviders=false',
    'LogarithmicScaleDown=false',
    'LegacyServiceAccountTokenCleanUp=false',
    'Misspelled=true',
  ])('reject a gate that a test could pass wrongly without: %s', (gate) => {
    expect(getUsageError([`--feature-gates=${gate}`])).toContain(`invalid value "${gate}"`);
  });

  it('recognize every stable API version in --runtime-config', async () => {
    const file = new URL('../../../schemas/resources.json', import.meta.url);
    // Safe because the file is part of this repository.
    const rows = JSON.parse(await readFile(file, 'utf8')) as { group?: string; version: string }[];
    const versions = rows.map(({ group, version }) => (group ? `${group}/${version}` : version));
    const stable = versions.filter((version) => /v\d+$/.test(version));
    expect([...stableVersions].sort()).toEqual([...new Set(stable)].sort());
  });

  it('all appear in --help, in a named group and within 100 columns', () => {
    const help = describeGroups(flags, 100);
    for (const name of Object.keys(flags)) expect(help).toContain(`--${name}`);
    expect(Math.max(...help.split('\n').map((line) => line.length))).toBeLessThanOrEqual(100);
    expect(groupsOf(flags).map(({ title }) => title)).not.toContain('Other');
  });

  it('show the default of a flag without a value only if it is true', () => {
    const flag = (value) => ({ value: '', default: value, help: 'Help.', parse: Boolean });
    const help = describeFlags({ on: flag('true'), off: flag('false') }, 100);
    expect(help.replace(/ +/g, ' ')).toBe(' --on Help. (default true)\n --off Help.');
  });

  it('suggest the closest name for a misspelled flag', () => {
    expect(() => parseFlags(['--secure-prot=1'])).toThrow(
      'unknown flag: --secure-prot; did you mean --secure-port?',
    );
    expect(() => parseFlags(['--quite-else=1'])).toThrow(/^unknown flag: --quite-else$/);
  });
});
