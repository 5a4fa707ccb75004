// Tests whole runs on manifests, which need no other program, and the forms of their reports.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { runCli } from '../../cli/in-process.ts';
import {
  claim,
  claimTemplate,
  deployment,
  service,
  statefulSet,
} from '../../support/objects/workloads.ts';
import { helmRelease } from './gitops/flux-objects.ts';
import {
  app,
  binding,
  configMap,
  crd,
  nightly,
  object,
  secret,
  template,
  usesSecret,
} from './objects.ts';
import { fixture, runTry, write, writeFiles } from './run-try.ts';

const input = (name) => fixture(`inputs/${name}`);
const upgrade = (from, to, ...flags) => [
  write(...to),
  '--upgrade-from',
  write(...from),
  '--phases=upgrade',
  ...flags,
];

describe('try PATH', () => {
  it.each([
    [
      'policy-blocks-one-port.yaml',
      'install',
      'policy-blocks-service Service/web: it targets 8080/TCP, but',
    ],
    ['typo-in-kube-system.yaml', 'install', 'selector-matches-nothing Service/exporter: '],
    ['operator-as-statefulset.yaml', 'uninstall', 'deletion-hangs App/web: '],
  ])('warns about %s', async (name, phases, finding) => {
    const { lines, notes } = await runTry(input(name), '--phases', phases);
    expect({ lines, notes }).toEqual({ lines: [expect.stringContaining(finding)], notes: [] });
  });

  it('takes the scope of an unknown kind from its manifests', async () => {
    const { spec } = template('reader', usesSecret('creds-a'));
    const reader = object('v1', 'Pod')('reader', { spec }, { namespace: 'b' });
    const path = input('secret-provider-class.yaml');
    expect((await runTry(path, '--phases=install')).lines).toEqual([]);
    expect((await runTry(write(reader), '-f', path, '--phases=install')).lines).toEqual([
      expect.stringContaining('missing-secret Pod/reader: secret "creds-a" not found'),
    ]);
  });

  it('accepts a kind without a CRD in -f if --api-versions names it', async () => {
    const file = write(object('example.com/v1', 'Widget')('a'));
    expect(await runTry('-f', file, '--api-versions=example.com/v1/Widget')).toMatchObject({
      code: 0,
      notes: [{ assumption: 'crd-is-installed' }],
    });
  });

  it("leaves a finalizer to the cluster's operator if only -f has its CRD", async () => {
    const widget = object('example.com/v1', 'Widget')('a', {}, { finalizers: ['example.com/a'] });
    const args = [write(app('web'), widget), '-f', write(crd('example.com', 'Widget'))];
    const report = await runTry(...args, '--phases=uninstall');
    expect(report).toMatchObject({
      lines: [],
      notes: [{ assumption: 'controller-removes-finalizer' }],
    });
    expect(report.uninstall.remaining).toEqual([]);
  });

  const release = helmRelease('db', 'db');
  const usingRelease = (name, container = {}) =>
    app(name, container, {
      serviceAccountName: 'db-client',
      volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'db-data' } }],
    });

  it('starts the Pods whose ServiceAccount and claim an unrendered chart may deliver', async () => {
    const mount = { volumeMounts: [{ name: 'data', mountPath: '/data' }] };
    const report = await runTry(write(release, usingRelease('a', mount), usingRelease('b', mount)));
    expect(report).toMatchObject({ code: 0, workloads: [{ ready: true }, { ready: true }] });
    expect(report.notes.map(({ assumption }) => assumption)).toContain(
      'unrendered-source-provides',
    );
  });

  it('fails for such a Pod if it does not start even then', async () => {
    const tooLarge = { resources: { requests: { cpu: '100' } } };
    const { code, lines } = await runTry(
      write(release, usingRelease('a', tooLarge)),
      '--phases=install',
    );
    expect(lines).toContainEqual(expect.stringContaining('workload-not-ready Deployment/a'));
    expect(code).toBe(1);
  });

  it('lets the new version define what the old one was assumed to get', async () => {
    const workload = usingRelease('a', { volumeMounts: [{ name: 'data', mountPath: '/data' }] });
    const own = [claim('db-data'), object('v1', 'ServiceAccount')('db-client')];
    const report = await runTry(...upgrade([release, workload], [release, workload, ...own]));
    expect(report).toMatchObject({ errors: [], lines: [], workloads: [{ ready: true }] });
  });

  it("lists a StatefulSet's claim as left behind, and takes no administrator for an operator", async () => {
    const role = binding('admin', 'ClusterRole', 'cluster-admin', {
      kind: 'ServiceAccount',
      name: 'default',
    });
    const file = write(
      role,
      object('example.com/v1', 'Widget')('a'),
      statefulSet('db', {
        serviceName: '',
        replicas: 1,
        volumeClaimTemplates: [claimTemplate('data')],
      }),
    );
    expect(
      await runTry(file, '-f', write(crd('example.com', 'Widget')), '--phases=uninstall'),
    ).toMatchObject({
      notes: [],
      uninstall: { remaining: [{ kind: 'PersistentVolumeClaim', name: 'data-db-0' }] },
    });
  });

  it('names the immutable field, and advises a new name only for what holds no data', async () => {
    const version = (storageClassName, size) => [
      claim('data', { storageClassName }),
      statefulSet('db', {
        volumeClaimTemplates: [
          claimTemplate('data', { resources: { requests: { storage: size } } }),
        ],
      }),
      deployment('web', { selector: { matchLabels: { app: size } }, template: template(size) }),
    ];
    const { lines, errors } = await runTry(
      ...upgrade(version('standard', '1Gi'), version('fast', '2Gi')),
    );
    expect(errors).toEqual([]);
    expect(lines).toEqual([
      expect.stringMatching(
        /data: the upgrade changes spec.storageClassName, which cannot change; keep the stored/,
      ),
      expect.stringMatching(
        /db: .* spec.volumeClaimTemplates\[0\].spec.resources.requests.storage, which .*--cascade=orphan/,
      ),
      expect.stringMatching(/web: .* spec.selector, which .*give the object a new name$/),
    ]);
    expect(lines.slice(0, 2).join()).not.toContain('new name');
  });

  it('labels a warning "in upgrade" only if the old version did not have it', async () => {
    const old = [app('web', usesSecret('db')), secret('shop-db'), secret('shop-token')];
    const { findings } = await runTry(...upgrade(old, [...old, app('api', usesSecret('token'))]));
    expect(findings.map(({ phase, target }) => [phase, target.name])).toEqual([
      ['install', 'db'],
      ['upgrade', 'token'],
    ]);
  });
});

describe('the verdict of try without flags', () => {
  const needs = (name) => [
    configMap('settings'),
    app('web', { envFrom: [{ configMapRef: { name } }] }),
  ];
  const rules = [{ apiGroups: [''], resources: ['deployments'], verbs: ['get'] }];

  it.each([
    ['a misspelled ConfigMap', 1, needs('setings')],
    ['a misspelled selector', 1, [app('web'), service('wbe')]],
    [
      'a Role that grants nothing',
      1,
      [object('rbac.authorization.k8s.io/v1', 'Role')('a', { rules })],
    ],
    ['an existing Secret', 0, [...needs('settings'), app('api', usesSecret('db'))]],
  ])('for %s is the exit code %i, with -f and with a path', async (_, code, objects) => {
    const file = write(...objects);
    const withFlag = await runTry('-f', file);
    expect(withFlag).toMatchObject({ code, errors: [] });
    expect(await runTry(file, '--phases=install')).toEqual(withFlag);
  });

  it('is a failure for a kind whose group Kubernetes has removed', async () => {
    expect(await runTry(write(object('settings.k8s.io/v1alpha1', 'PodPreset')('a')))).toMatchObject(
      {
        code: 1,
        errors: [expect.stringContaining('the server has no version settings.k8s.io/v1alpha1')],
      },
    );
  });

  it('counts in the last line each object that it has assumed to exist', async () => {
    const needers = [
      app('a', usesSecret('db')),
      app('b', usesSecret('db')),
      app('c', usesSecret('mail')),
    ];
    const { stdout } = await runCli(['try', '-f', write(...needers)]);
    expect(stdout).toMatch(/\nPassed: .* Assumed that your cluster has 2 missing objects\..*\n$/);
  });

  it('counts in the last line the custom resources that no CRD has validated', async () => {
    const widgets = ['a', 'b'].map((name) => object('example.com/v1', 'Widget')(name));
    const { code, stdout } = await runCli(['try', '-f', write(app('web'), ...widgets)]);
    expect(stdout).toMatch(
      /\nPassed: .* 2 custom resources were not validated, for lack of a CRD.*\n$/,
    );
    expect(code).toBe(0);
  });
});

describe('a rollout whose old Pods are on all Nodes', () => {
  const excluding = (topologyKey) => {
    const term = { labelSelector: { matchLabels: { app: 'web' } }, topologyKey };
    return {
      affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } },
    };
  };
  const onePerNode = excluding('kubernetes.io/hostname');
  const roll = (spec, image, ...flags) =>
    runCli([
      'try',
      ...upgrade([app('web', { image: 'web:1' }, spec)], [app('web', { image }, spec)]),
      '--simulated-nodes=1',
      ...flags,
    ]);

  it.each([
    ['the cluster', onePerNode],
    ['a pool', { ...onePerNode, nodeSelector: { pool: 'edge' } }],
  ])('of %s finishes on a spare Node', async (_, spec) => {
    const { code, stdout } = await roll(spec, 'web:2');
    expect(stdout).toContain('so one was added; assuming that your cluster has a spare Node');
    expect(stdout).toMatch(/^Passed: 1 workload ready\./m);
    expect(code).toBe(0);
  });

  it.each([
    ['a spare Node does not help', excluding('topology.kubernetes.io/region'), 'web:2'],
    ['the new Pod does not start there', onePerNode, 'Web:2'],
  ])('fails even with --fail-on-warning=false if %s', async (_, spec, image) => {
    const { code, stdout } = await roll(spec, image, '--fail-on-warning=false');
    expect(stdout).toMatch(/^Failed in upgrade/m);
    expect(stdout).not.toMatch(/spare Node|\.; let an old Pod/);
    expect(code).toBe(1);
  });
});

describe('the text report of try', () => {
  it('gives one line for each cause, while JSON has every finding and note', async () => {
    const file = write(
      ...['a', 'b', 'c'].map((name) => app(name, usesSecret('db'))),
      app('d', usesSecret('token')),
      secret('shop-db'),
      secret('shop-token'),
      deployment('web', { strategy: { type: 'Recreate' } }),
      ...['web', 'web-2'].map((name) => service(name, { selector: { app: 'web' } })),
    );
    const { stdout } = await runCli(['try', file, '--phases=restart']);
    expect(stdout.match(/^ +(warning in install|note): .*/gm)).toEqual([
      expect.stringMatching(
        /"db" .*2 more with this cause, in Deployment default\/b, Deployment default\/c\) \[missing-secret\]$/,
      ),
      expect.stringMatching(
        /"token" not found \(environment of container app\); did you mean \S+ \[missing-secret\]$/,
      ),
      expect.stringMatching(
        /1 more with this cause, in Service default\/web-2\) \[outage-by-design\]$/,
      ),
    ]);
    const { findings, notes } = await runTry(file, '--phases=restart');
    const group = 'Secret default/db is missing';
    expect(findings.map((it) => it.group)).toEqual([group, group, group, undefined]);
    expect(notes).toHaveLength(2);
  });
});

describe('the coverage of try', () => {
  it('does not claim the checks of an installation that has failed', async () => {
    const { coverage } = await runTry(write(app('web'), { ...app('api'), specc: {} }));
    expect(coverage.checked).toEqual(['install: the installation, up to the failure']);
  });

  it('names a Secret whose values an upgrade replaces, although no Pod keeps them', async () => {
    const version = (key) => [secret('db', { stringData: { key } })];
    const { coverage } = await runTry(...upgrade(version('first'), version('second')));
    expect(coverage.notChecked).toContainEqual(expect.stringMatching(/replaced in Secret db$/));
  });

  it('counts what was restarted, and names what the checks have left out', async () => {
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
    const mounts = { volumeMounts: [{ name: 'data', mountPath: '/data', subPathExpr: 'a' }] };
    const file = write(
      claim('data'),
      app('web', mounts, { volumes }),
      nightly('backup', {}, { volumes }),
      deployment('idle', { replicas: 0 }),
      statefulSet('db', { updateStrategy: { type: 'OnDelete' } }),
      service('external', { selector: undefined }),
    );
    const { coverage } = await runTry(file, '--phases=restart');
    expect(coverage.checked).toContain('restart: a rollout of 1 workload');
    expect(coverage.notChecked).toEqual(
      expect.arrayContaining([
        'a rollout of Deployment idle, because it has no Pods',
        'a rollout of StatefulSet db, because its strategy is OnDelete',
        'the admission and scheduling of the future Pods of Deployment idle',
        'taints and Pod affinity for the future Pods of CronJob backup',
        'the subPathExpr mounts of Deployment web',
        'whether one Node gets all Pods that use PersistentVolumeClaim data',
        'the endpoints of Service external',
      ]),
    );
  });
});

describe("a Secret's value", () => {
  it.each(['text', 'json', 'junit'])('is not in the %s report', async (format) => {
    const args = ['try', '-f', input('probe-repeats-secret.yaml'), '-o', format];
    const { stdout } = await runCli(args);
    expect(stdout).toContain('mysqladmin ping -p[Secret s/pw]');
    expect(stdout).not.toContain('Zq7');
  });

  it('is not in an error, even if the server has rejected the Secret, but a key is', async () => {
    const stringData = { password: 'password', url: 'Xk29 fjq/81' };
    const labeled = object('v1', 'ConfigMap')('a', {}, { labels: { a: stringData.url } });
    const env = [{ name: 'A', valueFrom: { secretKeyRef: { name: 'other', key: 'password' } } }];
    const { errors } = await runTry('-f', write(secret('db', { stringData, typo: 1 }), labeled));
    const { lines } = await runTry(
      '-f',
      write(secret('db', { stringData }), secret('other'), app('web', { env })),
    );
    expect(errors).toEqual([
      expect.stringContaining('typo'),
      expect.stringContaining('"[Secret db/url]"'),
    ]);
    expect(lines).toEqual([expect.stringContaining('has no key "password"')]);
  });

  it('is not in the reason why a source was not checked', async () => {
    const spec = { sourceRef: { kind: 'GitRepository', name: 'apps' }, path: './apps' };
    const file = write(
      secret('vars', { stringData: { DOMAIN: 'zq7.example' } }),
      object('source.toolkit.fluxcd.io/v1', 'GitRepository')('apps', {
        spec: { url: 'https://zq7.example/apps' },
      }),
      object('kustomize.toolkit.fluxcd.io/v1', 'Kustomization')('apps', { spec }),
    );
    const { stdout } = await runCli(['try', file, '--phases=install', '-o', 'json']);
    expect(JSON.parse(stdout).notRendered).toMatchObject([
      { reason: expect.stringContaining('https://[Secret vars/DOMAIN]/apps') },
    ]);
    expect(stdout).not.toContain('zq7');
  });

  it('stays in a message if it is the port of a Service', async () => {
    const binding = secret('binding', { stringData: { port: '8080' } });
    const path = input('policy-blocks-one-port.yaml');
    const { lines } = await runTry(path, '-f', write(binding), '--phases=install');
    expect(lines).toEqual([expect.stringContaining('it targets 8080/TCP, but')]);
  });
});

describe('a run that cannot start', () => {
  it.each([
    [['missing'], 2, 'missing does not exist'],
    [['-f', 'missing.yaml'], 1, 'missing.yaml does not exist'],
    [['--', 'no-such-program'], 1, 'command not found'],
    [[fixture('charts/job'), '--api-versions=ServiceMonitor'], 2, 'expected GROUP/VERSION or'],
    [['oci://example.com/shop'], 2, 'run `helm pull oci://example.com/shop`, and pass the archive'],
    [['stable/shop'], 2, 'for a chart of a Helm repository, run `helm pull stable/shop`'],
    [[fixture('charts/job'), '--values=-', '-f', '-'], 2, 'either manifests or values'],
    [
      [fixture('charts/job'), '--set-string=tag=1', '--upgrade-set=tag=2'],
      2,
      'use --upgrade-set-string',
    ],
  ])('has a JSON report, and keeps its exit code: %j', async (args, code, message) => {
    const error = expect.stringContaining(message);
    expect(await runTry(...args)).toMatchObject({
      code,
      ok: false,
      errors: [error],
      stderr: error,
    });
  });

  it('has an HTML report', async () => {
    const path = join(writeFiles({}), 'report.html');
    expect(await runCli(['try', 'missing', '--report', path])).toMatchObject({
      code: 2,
      stdout: '',
    });
    expect(readFileSync(path, 'utf8')).toMatch(/^<!doctype html>/i);
  });
});
