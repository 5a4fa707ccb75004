// Tests the exact results for the mistakes that are specific to Helm and kustomize, and their variants.
import { runCli } from '../../../cli/in-process.ts';
import { claim, job, service } from '../../../support/objects/workloads.ts';
import {
  accountWith,
  app,
  configMap,
  crd,
  networkPolicy,
  object,
  secret,
  template,
  usesSecret,
} from '../objects.ts';
import { putProgramsOnPath } from '../programs-on-path.ts';
import * as repository from '../cases/test-repository.ts';
import { fixture, runTry, write, writeFiles } from '../run-try.ts';

putProgramsOnPath();

const input = (path: string) => fixture(`inputs/${path}`);
const oneCluster = ['--release-name=shop', '--namespace=default'];
const from = (path: string) => [`--upgrade-from=${input(path)}`, '--phases=upgrade', ...oneCluster];
const onlyInstall = ['--phases=install', ...oneCluster];
const chartFile = { 'Chart.yaml': [{ apiVersion: 'v2', name: 'shop', version: '1.0.0' }] };
const chart = (...objects) => writeFiles({ ...chartFile, 'templates/all.yaml': objects.flat() });
const hook = (events: string, it) => ({
  ...it,
  metadata: { ...it.metadata, annotations: { 'helm.sh/hook': events } },
});

/** Returns the errors, each finding as `severity rule: message`, and each note as `assumption: message`. */
async function resultOf(...args: string[]) {
  const { errors, findings, notes } = await runTry(...args);
  return [
    ...errors,
    ...findings.map(({ severity, rule, message }) => `${severity} ${rule}: ${message}`),
    ...notes.map(({ assumption, message }) => `${assumption}: ${message}`),
  ];
}
const matching = (...patterns: RegExp[]) => patterns.map((it) => expect.stringMatching(it));

describe('try on a mistake and its repaired twin', () => {
  it.each([
    [
      'owned-namespace',
      onlyInstall,
      [/^namespace-is-exclusive: uninstalling the release deletes this Namespace/],
    ],
    [
      'post-install-wait',
      onlyInstall,
      [/^warning needs-post-install-hook: .* Secret shop-tls, .* helm install --wait hangs/],
    ],
    [
      'claim-not-mounted',
      onlyInstall,
      [/^warning claim-not-mounted: no container mounts the claim template data/],
    ],
    [
      'rollback-hook-config',
      ['--phases=rollback', ...oneCluster],
      [
        /^warning uses-hook-config: it uses ConfigMap shop/,
        /^error not-rolled-back: .* ConfigMap shop differs from the old version in SCHEMA/,
      ],
    ],
    [
      'two-releases',
      ['--phases=install'],
      [
        /^one-release-per-cluster: a second release with the same name in another namespace fails, because it also has ClusterRole /,
      ],
    ],
    [
      'labels-in-peer',
      ['--phases=install'],
      [
        /^warning label-in-peer-selector: kustomize has added app.kubernetes.io\/part-of=filter /,
        /^cluster-provides/,
      ],
    ],
    [
      'image-not-matched',
      ['--phases=install'],
      [/^warning image-not-matched: the entry "example.com\/worker" .*; the images are worker$/],
    ],
    [
      'hook-config-deleted',
      onlyInstall,
      [/^error missing-configmap: .*hook-delete-policy has deleted, so no Pod can start$/],
    ],
    [
      'crd-new-field',
      from('crd-new-field/old'),
      [
        /^error object-rejected: .*because Helm does not upgrade crds\/$/,
        /^warning crd-not-upgraded: .* a Pool of the chart needs it/,
      ],
    ],
    [
      'crd-moved',
      from('crd-moved/old'),
      [/^warning data-lost: .* it has moved from templates\/ to crds\//],
    ],
  ])('reports %s/bad, and passes good', async (name, flags, patterns) => {
    expect(await resultOf(input(`${name}/bad`), ...flags)).toEqual(matching(...patterns));
    expect(await runTry(input(`${name}/good`), ...flags)).toMatchObject({ code: 0, lines: [] });
  });
});

describe('namespace-deleted', () => {
  it('fails the run, and the summary of several cases lists the deletions', async () => {
    const namespace = object('v1', 'Namespace')('team');
    repository.enterRepository({
      ...repository.chart('charts/shop'),
      'charts/shop/templates/a.yaml': configMap('a', {}, { namespace: 'team' }),
      'charts/shop/templates/namespace.yaml': namespace,
    });
    repository.commit({ 'charts/shop/templates/namespace.yaml': '' });
    const { code, stdout } = await runCli([
      'try',
      'charts/*',
      '--upgrade-from-ref=main',
      '--phases=upgrade',
      ...oneCluster,
    ]);
    expect(stdout).toContain('The upgrade deleted Namespace team, ConfigMap team/a.');
    expect(stdout).toMatch(
      /error in upgrade: the upgrade deletes this Namespace, and with it ConfigMap a, which the new version declares/,
    );
    expect(code).toBe(1);
  });

  it('passes a chart that moves its objects to another Namespace', async () => {
    const args = [
      input('owned-namespace/bad'),
      '--upgrade-set=namespace=other',
      '--phases=upgrade',
      ...oneCluster,
    ];
    expect(await runTry(...args)).toMatchObject({ code: 0, lines: [] });
  });
});

describe('needs-post-install-hook', () => {
  const web = app('web', usesSecret('tls'));
  const certificate = object('cert-manager.io/v1', 'Certificate')('web', {
    spec: { secretName: 'tls' },
  });
  const generator = job('certgen', {
    template: template(
      'certgen',
      { args: ['--secret=tls'] },
      { restartPolicy: 'Never', serviceAccountName: 'certgen' },
    ),
  });

  it.each([
    [
      'a Certificate',
      [hook('post-install', certificate)],
      'comes from the post-install hook Certificate web',
    ],
    [
      'a Job',
      [...accountWith('certgen', 'create', 'secrets'), hook('post-install,pre-upgrade', generator)],
      'comes from the post-install hook Job certgen',
    ],
  ])('follows the Secret to %s', async (_, objects, text) => {
    expect((await runTry(chart(web, objects), ...onlyInstall)).lines).toEqual([
      expect.stringContaining(text),
    ]);
  });

  it('names --wait-for-jobs for a Job, which --wait alone does not wait for', async () => {
    const pod = template('seed', usesSecret('tls'), { restartPolicy: 'Never' });
    const path = chart(job('seed', { template: pod }), hook('post-install', secret('tls')));
    expect((await runTry(path, ...onlyInstall)).lines).toEqual([
      expect.stringContaining('so helm install --wait --wait-for-jobs hangs'),
    ]);
  });

  it('passes a hook that also runs before the installation', async () => {
    expect(
      await resultOf(chart(web, hook('pre-install,post-install', secret('tls'))), ...onlyInstall),
    ).toEqual([]);
  });
});

describe('uses-hook-config', () => {
  const reads = (name: string) => app('web', { envFrom: [{ configMapRef: { name } }] });

  it.each(['{{ .Release.Revision }}', '{{ sha256sum .Chart.Version | trunc 8 }}'])(
    'is a note if the name ends with %s',
    async (suffix) => {
      const name = `config-${suffix}`;
      const path = chart(reads(name), hook('pre-install,pre-upgrade', configMap(name)));
      expect(await resultOf(path, ...onlyInstall)).toEqual(matching(/^hook-name-changes: /));
    },
  );

  it('accepts a post-rollback hook for a mounted file, but not for a variable', async () => {
    const mounts = app(
      'proxy',
      { volumeMounts: [{ name: 'v', mountPath: '/config' }] },
      { volumes: [{ name: 'v', configMap: { name: 'a' } }] },
    );
    const config = hook('pre-install,pre-upgrade,post-rollback', configMap('a'));
    expect(
      (await runTry(chart(reads('a'), mounts, config), ...onlyInstall)).findings,
    ).toMatchObject([
      {
        object: { name: 'web' },
        message: expect.stringContaining('only after the Pods have read it'),
      },
    ]);
  });
});

describe('claim-not-mounted', () => {
  it("reports an emptyDir in the place of the workload's claim, but not one for scratch files", async () => {
    const withEmptyDir = (name: string, volume: string) => [
      claim(name),
      app(
        name,
        { volumeMounts: [{ name: volume, mountPath: '/a' }] },
        { volumes: [{ name: volume, emptyDir: {} }] },
      ),
    ];
    expect(
      await resultOf('-f', write(...withEmptyDir('db', 'data'), ...withEmptyDir('ci', 'tmp'))),
    ).toEqual(
      matching(/^warning claim-not-mounted: .* the claim db, .* the volume data is an emptyDir/),
    );
  });

  it('reports a claim among the volumes, unless another workload mounts it', async () => {
    const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }];
    const objects = [
      claim('data', { accessModes: ['ReadWriteMany'] }),
      app('web', {}, { volumes }),
    ];
    expect(await resultOf('-f', write(...objects))).toEqual(
      matching(/^warning claim-not-mounted: .* the claim data \(volume v\)/),
    );
    const worker = app(
      'worker',
      { volumeMounts: [{ name: 'v', mountPath: '/data' }] },
      { volumes },
    );
    expect(await resultOf('-f', write(...objects, worker))).toEqual([]);
  });
});

describe('second-release-conflicts', () => {
  it('names a fixed name, but neither a hook, a CRD of crds/ nor a hashed name', async () => {
    const role = object('rbac.authorization.k8s.io/v1', 'ClusterRole');
    const path = writeFiles({
      ...chartFile,
      'crds/widget.yaml': [crd('example.com', 'Widget')],
      'templates/all.yaml': [
        role('reader'),
        hook('pre-install', role('setup')),
        role('a-{{ sha1sum .Release.Namespace }}'),
      ],
    });
    expect(await resultOf(path, '--phases=install')).toEqual(
      matching(
        /^one-release-per-cluster: a second release in the same cluster fails, because it also has ClusterRole reader;/,
      ),
    );
  });
});

describe('crd-not-upgraded', () => {
  it('is a note if no object needs the change', async () => {
    expect(await resultOf(input('crd-new-field/good'), ...from('crd-new-field/old'))).toEqual(
      matching(
        /^crds-applied-separately: the new version changes this CRD, but Helm does not upgrade crds\//,
      ),
    );
  });

  it('is a warning if a template has an object of a new CRD', async () => {
    const args = [`--upgrade-from=${chart(configMap('a'))}`, '--phases=upgrade', ...oneCluster];
    expect(await resultOf(input('crd-new-field/good'), ...args)).toEqual(
      matching(
        /^helm upgrade failed: /,
        /^warning crd-not-upgraded: the new version adds this CRD/,
      ),
    );
  });
});

describe('image-not-matched', () => {
  const overlay = (baseImages: object[], images: object[]) =>
    `${writeFiles({
      'base/app.yaml': [app('web', { image: 'example.com:5000/web:dev' })],
      'base/kustomization.yaml': [{ resources: ['app.yaml'], images: baseImages }],
      'prod/kustomization.yaml': [{ resources: ['../base'], images }],
    })}/prod`;
  const name = 'example.com:5000/web';

  it.each([
    [
      'a chain of entries',
      [{ name, newName: 'web', newTag: '1' }],
      [{ name: 'web', newName: 'shop', digest: `sha256:${'a'.repeat(64)}` }],
      [],
    ],
    ['a tag with a digest', [], [{ name, newTag: `2@sha256:${'a'.repeat(64)}` }], []],
    ['a digest as the tag', [], [{ name, newName: 'web@sha256', newTag: 'a'.repeat(64) }], []],
    [
      'a name that the base has replaced',
      [{ name, newName: 'web' }],
      [{ name, newTag: '2' }],
      [/^warning image-not-matched/],
    ],
    [
      'a new name that the image already has',
      [],
      [{ name: 'web', newName: name, newTag: '2' }],
      [/^warning image-not-matched/],
    ],
    [
      'an entry of the base',
      [{ name: 'worker', newTag: '1' }],
      [],
      [/^other-overlay-uses-image: the entry "worker"/],
    ],
  ])('judges %s', async (_, baseImages, images, patterns) => {
    expect(await resultOf(overlay(baseImages, images), '--phases=install')).toEqual(
      matching(...patterns),
    );
  });
});

describe('label-in-peer-selector', () => {
  it("reports a Service for system Pods, but not one for the project's Pods in kube-system", async () => {
    const path = writeFiles({
      'app.yaml': [
        app('web'),
        service('web'),
        service('dns', { selector: { 'k8s-app': 'kube-dns' } }),
      ],
      'kustomization.yaml': [
        { resources: ['app.yaml'], namespace: 'kube-system', commonLabels: { team: 'a' } },
      ],
    });
    expect((await runTry(path, '--phases=install')).findings).toMatchObject([
      { rule: 'label-in-peer-selector', object: { name: 'dns' } },
    ]);
  });

  it.each([
    ['that has the label in its own file', { app: 'gateway', team: 'a' }],
    ["for the project's own Pods", { app: 'web' }],
  ])('passes a selector %s', async (_, matchLabels) => {
    const peer = { namespaceSelector: {}, podSelector: { matchLabels } };
    const path = writeFiles({
      'app.yaml': [
        app('web'),
        networkPolicy('web', { spec: { podSelector: {}, ingress: [{ from: [peer] }] } }),
      ],
      'kustomization.yaml': [
        { resources: ['app.yaml'], namePrefix: 'dev-', commonLabels: { team: 'a' } },
      ],
    });
    expect(await resultOf(path, '--phases=install')).toEqual([]);
  });
});

describe('the phase rollback', () => {
  it('implies the upgrade, and leads back to the current version for the uninstallation', async () => {
    const args = [
      `--upgrade-from=${input('crd-moved/old')}`,
      '--phases=rollback,uninstall',
      ...oneCluster,
    ];
    const { phases, coverage } = await runTry(input('crd-moved/good'), ...args);
    expect(phases).toEqual(
      ['install', 'upgrade', 'rollback', 'uninstall'].map((name) => ({ name, result: 'passed' })),
    );
    expect(coverage.checked).toContainEqual(
      expect.stringContaining('rollback: helm rollback to revision 1'),
    );
    expect(coverage.notChecked).toContain('other values and helm test');
  });

  it('fails if a rollback hook fails', async () => {
    const failing = hook('pre-rollback', job('undo', { backoffLimit: 0 }, { behavior: 'fail' }));
    expect(
      await runTry(chart(configMap('a'), failing), '--phases=rollback', ...oneCluster),
    ).toMatchObject({
      code: 1,
      findings: [{ rule: 'hook-failed', phase: 'rollback' }],
    });
  });

  it('reports a claim that comes back without its data', async () => {
    const { findings } = await runTry(
      input('upgrade-claim-deleted'),
      '--upgrade-set=v=2',
      '--phases=rollback',
      ...oneCluster,
    );
    expect(findings.at(-1)).toMatchObject({
      rule: 'not-rolled-back',
      message: expect.stringContaining('is a new one, without the data'),
    });
  });

  it('is rejected if no project is a chart', async () => {
    expect(await runTry(write(configMap('a')), '--phases=rollback')).toMatchObject({
      code: 2,
      errors: ['the phase rollback needs a chart as PATH'],
    });
  });
});
