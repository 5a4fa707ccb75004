// Tests the order, pruning and options of deliveries, and the flags that compare two versions.
import { rmSync } from 'node:fs';
import { runCli } from '../../../cli/in-process.ts';
import { claim, job } from '../../../support/objects/workloads.ts';
import { account, app, configMap, crd, object, secret, usesSecret } from '../objects.ts';
import { putProgramsOnPath } from '../programs-on-path.ts';
import { enterRepository, git, writeFiles } from '../cases/test-repository.ts';
import { runTry } from '../run-try.ts';
import {
  application,
  gitRepository,
  helmRelease,
  kustomization,
  namesOf,
  source,
  sourceRef,
  url,
  withSpec,
} from './flux-objects.ts';

putProgramsOnPath();

type Files = Record<string, string | object | null>;

const toTexts = (files: Files) =>
  Object.fromEntries(
    Object.entries(files)
      .filter(([, content]) => content !== null)
      .map(([name, content]) => [
        name,
        [content]
          .flat()
          .map((it) => (typeof it === 'string' ? it : JSON.stringify(it)))
          .join('\n---\n'),
      ]),
  );

/** Commits `old`, and then changes the work tree. A null deletes a file. */
function propose(old: Files, change: Files = {}): void {
  enterRepository(toTexts(old));
  writeFiles(toTexts(change));
  for (const [name, content] of Object.entries(change)) if (content === null) rmSync(name);
}

function install(files: Files, ...flags: string[]) {
  propose(files);
  return runTry('cluster.yaml', '--phases=install', ...flags);
}

function upgrade(old: Files, change: Files, ...flags: string[]) {
  propose(old, change);
  return runTry('cluster.yaml', '--upgrade-from-ref=main', '--phases=upgrade', ...flags);
}

const cluster = (...objects) => ({ 'cluster.yaml': [source, ...objects] });
const chart = (name: string, ...templates) => ({
  [`${name}/Chart.yaml`]: { apiVersion: 'v2', name, version: '1.0.0' },
  [`${name}/templates/all.yaml`]: templates,
});
const dependsOn = (...names: string[]) => ({ dependsOn: names.map((name) => ({ name })) });
const annotated = (manifest, annotations: object) => ({
  ...manifest,
  metadata: { ...manifest.metadata, annotations },
});
const invalid = (name: string) => app(name, { resources: { limits: { memory: '64MB' } } });
function selecting(label: string, name = 'web') {
  const web = app(name);
  web.spec.selector.matchLabels = web.spec.template.metadata.labels = { app: label };
  return web;
}
const widget = object('example.com/v1', 'Widget');
const deletedNames = ({ upgrade: { deleted } }) => deleted.map(({ name }) => name).sort();
const encrypted = (name: string, ...keys: string[]) =>
  secret(name, {
    stringData: Object.fromEntries(keys.map((it) => [it, 'ENC[AES256_GCM,data:x]'])),
    sops: {},
  });

describe('the order of deliveries', () => {
  it('holds back only what depends on a failure, and checks the rest in all phases', async () => {
    propose({
      ...cluster(
        kustomization('broken'),
        kustomization('dependent', dependsOn('broken')),
        kustomization('unbuilt'),
        kustomization('other'),
      ),
      'broken/all.yaml': [invalid('broken'), helmRelease('child', 'child')],
      ...chart('child', configMap('child')),
      'dependent/a.yaml': configMap('dependent'),
      'unbuilt/kustomization.yaml': { resources: ['absent.yaml'] },
      'other/a.yaml': app('other', {}, { priorityClassName: 'system-node-critcal' }),
    });
    const report = await runTry('cluster.yaml');
    expect(report.errors).toEqual([
      expect.stringMatching(/^broken \(Deployment broken\)/),
      expect.stringMatching(/^Kustomization default\/unbuilt: .*absent\.yaml/),
    ]);
    expect(report.lines).toContainEqual(
      expect.stringMatching(/^workload-not-ready Deployment\/other/),
    );
    expect(namesOf(report, 'ConfigMap')).toEqual(['default/child']);
    expect(report.coverage.notChecked).toContain(
      'what Kustomization default/dependent delivers, because it depends on Kustomization default/broken, which has failed',
    );
    expect(report.phases.map(({ result }) => result)).not.toContain('skipped');
  });

  it('applies a CRD, a Namespace and a ServiceAccount of other deliveries first', async () => {
    const pod = object('v1', 'Pod')('a', {
      spec: app('a', {}, { serviceAccountName: 'late' }).spec.template.spec,
    });
    const report = await install({
      ...cluster(
        kustomization('a-user', { targetNamespace: 'shop' }),
        kustomization('b-pod'),
        helmRelease('operator', 'operator'),
        kustomization('z-base'),
      ),
      'a-user/a.yaml': widget('a'),
      'b-pod/a.yaml': pod,
      ...chart('operator', crd('example.com', 'Widget'), account('late')),
      'z-base/a.yaml': configMap('a'),
      'z-base/b.yaml': kustomization('namespaces', { targetNamespace: undefined }),
      'namespaces/a.yaml': object('v1', 'Namespace')('shop'),
    });
    expect(report).toMatchObject({ code: 0, errors: [], lines: [] });
    expect(JSON.stringify(report.notes)).not.toMatch(/Widget|does not create/);
  });

  it('reports cycles of dependsOn and of wait, and still checks their deliveries', async () => {
    const report = await install({
      ...cluster(
        kustomization('a', dependsOn('b')),
        kustomization('b', dependsOn('a')),
        kustomization('parent', { wait: true }),
      ),
      'a/a.yaml': configMap('a'),
      'b/a.yaml': configMap('b'),
      'parent/a.yaml': kustomization('child', dependsOn('parent')),
      'child/a.yaml': configMap('child'),
    });
    expect(report.lines).toEqual([
      expect.stringMatching(/^impossible-order Kustomization\/a: .*default\/b wait for each other/),
      expect.stringMatching(/^impossible-order Kustomization\/child: .*waits for itself/),
    ]);
    expect(namesOf(report, 'ConfigMap')).toHaveLength(3);
  });

  it.each([
    [{ wait: true }, 1],
    [{ healthChecks: [{ kind: 'Deployment', name: 'web', namespace: 'default' }] }, 1],
    [{}, 0],
  ])('judges a workload that needs an object of a dependent, with %j', async (spec, count) => {
    const { code, lines } = await install({
      ...cluster(kustomization('first', spec), kustomization('second', dependsOn('first'))),
      'first/a.yaml': app('web', {}, { serviceAccountName: 'web' }),
      'second/a.yaml': account('web'),
    });
    expect(lines).toEqual(
      Array(count).fill(expect.stringMatching(/^impossible-order Deployment\/web/)),
    );
    expect(code).toBe(count);
  });

  it("passes Argo CD's waves and hooks in a correct order, and runs a changed hook again", async () => {
    const hook = (image: string) =>
      annotated(
        job('migrate', {}, { serviceAccountName: 'web', containers: [{ name: 'a', image }] }),
        {
          'argocd.argoproj.io/hook': 'PostSync',
        },
      );
    const report = await upgrade(
      {
        'cluster.yaml': application('shop', { path: 'shop' }),
        'shop/a.yaml': [
          app('web', {}, { serviceAccountName: 'web' }),
          annotated(account('web'), { 'argocd.argoproj.io/sync-wave': '-1' }),
        ],
        'shop/hook.yaml': hook('migrate:1'),
      },
      { 'shop/hook.yaml': hook('migrate:2') },
    );
    expect(report).toMatchObject({ code: 0, lines: [], errors: [], upgrade: { deleted: [] } });
  });
});

describe('a change that breaks a reference', () => {
  const variables = (...substituteFrom: object[]) => ({ postBuild: { substituteFrom } });
  const settings = configMap('settings', { data: { DOMAIN: 'example.com' } });
  const settingsRef = { kind: 'ConfigMap', name: 'settings' };

  it('warns if the ConfigMap with the variables of a delivery is removed', async () => {
    const delivery = kustomization('a', variables(settingsRef));
    const old = { ...cluster(settings, delivery), 'a/a.yaml': configMap('a') };
    const report = await upgrade(
      old,
      cluster(delivery),
      '--only-new-findings',
      '--fail-on-warning',
    );
    expect(report.lines).toEqual([
      expect.stringMatching(/^upgrade-not-checked Kustomization\/a: .* ConfigMap "settings"/),
    ]);
    expect(report.code).toBe(1);
  });

  it('finds a misspelled variable beside an absent optional source, and a generated name', async () => {
    const optional = { kind: 'Secret', name: 'site', optional: true };
    const report = await install({
      ...cluster(
        settings,
        kustomization('a', variables(settingsRef, optional)),
        configMap('values-g4m5d2mkhg'),
        helmRelease('web', 'web', { valuesFrom: [{ kind: 'ConfigMap', name: 'values' }] }),
      ),
      'a/a.yaml': configMap('a', { data: { host: 'shop.${DOMIAN}' } }),
      ...chart('web', configMap('web')),
    });
    expect(report.lines.sort()).toEqual([
      expect.stringMatching(/^missing-configmap .* kustomize has named it "values-g4m5d2mkhg"/),
      expect.stringMatching(/^variable-not-expanded .*did you mean "DOMAIN"/),
    ]);
  });

  it('warns about a Flux object that a bootstrapped cluster lacks', async () => {
    const chartSpec = { chart: 'web', sourceRef: { kind: 'HelmRepository', name: 'web' } };
    const report = await install({
      ...cluster(kustomization('flux-system')),
      'flux-system/all.yaml': [
        kustomization('apps', dependsOn('infra')),
        helmRelease('web', 'web', { chart: { spec: chartSpec } }),
      ],
      'apps/a.yaml': configMap('a'),
    });
    expect(report.lines.sort()).toEqual([
      expect.stringMatching(/^custom-reference HelmRelease\/web: HelmRepository "web" not found/),
      expect.stringMatching(/^custom-reference Kustomization\/apps: Kustomization "infra" not/),
    ]);
  });
});

describe('a source of variables that was created by hand', () => {
  const fromSecret = (name: string) => ({ substituteFrom: [{ kind: 'Secret', name }] });
  const postBuild = fromSecret('cluster-secrets');
  const apps = (spec: object = {}) =>
    cluster(kustomization('apps', { postBuild, prune: true, ...spec }));
  const release = (label: string) => ({
    'apps/web.yaml': helmRelease('web', 'web', { values: { label, host: 'shop.${DOMAIN}' } }),
  });
  const sized = (name: string, spec: object = {}) => ({
    ...claim(name),
    spec: { ...claim(name).spec, resources: { requests: { storage: '${SIZE}' } }, ...spec },
  });
  const withClaim = {
    ...apps(),
    'apps/data.yaml': sized('data'),
    'apps/web.yaml': app(
      'web',
      { volumeMounts: [{ name: 'a', mountPath: '/data' }] },
      { volumes: [{ name: 'a', persistentVolumeClaim: { claimName: 'data' } }] },
    ),
  };

  it('does not hide a breaking change, and "Not checked" names the variables', async () => {
    const old = { ...apps(), ...release('a'), ...chart('web', selecting('{{ .Values.label }}')) };
    const report = await upgrade(old, release('b'));
    expect(report.lines).toEqual([expect.stringMatching(/^immutable-field Deployment\/web/)]);
    expect(report.coverage.notChecked).toEqual(
      expect.arrayContaining([
        'the real values of DOMAIN, because the project lacks Secret default/cluster-secrets, which -f can supply',
        'a rollback of a HelmRelease',
      ]),
    );
  });

  it('passes a change beside an object that is invalid with a substitute', async () => {
    const report = await upgrade(withClaim, { 'apps/a.yaml': configMap('a') }, '--fail-on-warning');
    expect(report).toMatchObject({ code: 0, lines: [] });
  });

  it.each([
    ['changed', 'new', sized('data', { storageClassName: 'fast' })],
    ['removed', 'old', null],
  ])('warns if such an object is %s', async (_, version, content) => {
    const report = await upgrade(withClaim, { 'apps/data.yaml': content });
    expect(report.lines).toContainEqual(
      `upgrade-not-checked Kustomization/apps: the ${version} version of PersistentVolumeClaim data was not applied, because it needs Secret "cluster-secrets", which is not in the project; pass it with -f`,
    );
  });

  it('warns if a changed release is invalid with a substitute', async () => {
    const schema = { 'web/values.schema.json': { properties: { host: { pattern: 'com$' } } } };
    const old = { ...apps(), ...release('a'), ...chart('web', configMap('a')), ...schema };
    expect((await upgrade(old, release('b'))).lines).toEqual([
      expect.stringMatching(/^upgrade-not-checked HelmRelease\/web: .*Secret "cluster-secrets"/),
    ]);
  });

  it('does not compare a substitute with a real value', async () => {
    const report = await upgrade(
      { ...apps(), 'apps/data.yaml': claim('${NAME}') },
      apps({ postBuild: { ...postBuild, substitute: { NAME: 'data' } } }),
    );
    expect(report.lines).toEqual([
      expect.stringMatching(/^upgrade-not-checked .* the old value of "NAME" is unknown/),
    ]);
  });

  it('takes the variables that a dependency delivers, although that one lacks a source too', async () => {
    const report = await install({
      ...cluster(
        kustomization('apps', { postBuild: fromSecret('settings'), ...dependsOn('base') }),
        kustomization('base', { postBuild }),
      ),
      'base/a.yaml': secret('settings', { stringData: { NAME: 'shop' } }),
      'apps/a.yaml': configMap('${NAME}'),
    });
    expect(namesOf(report, 'ConfigMap')).toEqual(['default/shop']);
  });

  it('warns about a variable that stays as typed without postBuild, but not one of a shell', async () => {
    const map = (script: string) => ({
      'apps/a.yaml': configMap('a', { data: { host: 'shop.${DOMAIN}', script } }),
    });
    const report = await upgrade(
      { ...apps(), ...map('cd $${HOME}') },
      { ...apps({ postBuild: undefined }), ...map('cd ${HOME}') },
    );
    expect(report.lines).toEqual([
      expect.stringMatching(
        /^variable-not-expanded .* \$\{DOMAIN\} now stays as typed in ConfigMap a/,
      ),
    ]);
  });
});

describe('a delivery that is not rendered', () => {
  const foreign = (tag: string) =>
    gitRepository('foreign', { url: 'https://git.example.com/other/project', ref: { tag } });
  const latest = withSpec('source.toolkit.fluxcd.io/v1', 'OCIRepository')('latest', {
    url: 'oci://registry.example.com/web',
  });
  const valuesFrom = [{ kind: 'Secret', name: 'by-hand' }];
  const all = ({ tag = 'v1', replicas = 1 } = {}) => [
    foreign(tag),
    latest,
    kustomization('foreign', { sourceRef: { ...sourceRef, name: 'foreign' } }),
    kustomization('suspended', { suspend: true }),
    kustomization('remote-base'),
    helmRelease('values', 'web', { valuesFrom }),
    helmRelease('latest', '', {
      chart: undefined,
      chartRef: { kind: 'OCIRepository', name: 'latest' },
      values: { replicas },
    }),
  ];
  const old = {
    ...cluster(...all(), kustomization('other')),
    ...chart('web', configMap('web')),
    'suspended/a.yaml': configMap('a'),
    'remote-base/kustomization.yaml': { resources: ['http://127.0.0.1:1/a.yaml', '../base'] },
    'base/kustomization.yaml': { resources: ['a.yaml'] },
    'base/a.yaml': configMap('base'),
    'other/a.yaml': app('other'),
  };
  const unchecked = ({ findings }) =>
    findings.map(({ rule, object: { name } }) => `${rule} ${name}`).sort();

  it('is a note if the change does not touch it, or only suspends it', async () => {
    const change = {
      ...cluster(...all(), kustomization('other', { suspend: true })),
      'suspended/README.md': 'Fleet',
      'web/Chart.lock': { dependencies: [] },
    };
    expect(await upgrade(old, change, '--fail-on-warning')).toMatchObject({ code: 0, lines: [] });
  });

  it('is a warning if its spec, its source or its files change', async () => {
    const change = {
      ...cluster(...all({ tag: 'v2', replicas: 2 }), kustomization('other')),
      ...chart('web', configMap('changed')),
      'suspended/a.yaml': configMap('changed'),
      'base/a.yaml': configMap('changed'),
    };
    const report = await upgrade(old, change, '--only-new-findings', '--fail-on-warning');
    expect(unchecked(report)).toEqual(
      // The local objects beside the remote base are checked.
      ['foreign', 'latest', 'suspended', 'values'].map((it) => `upgrade-not-checked ${it}`),
    );
    expect(report.lines).toContainEqual(expect.stringContaining('Helm cannot pull the tag latest'));
    expect(report.code).toBe(1);
  });

  it('is a warning if it is added, removed or resumed, or was rendered before', async () => {
    const next = gitRepository('next', { url, ref: { branch: 'next' } });
    const bootstrap = gitRepository('flux-system', { url, ref: { branch: 'main' } });
    const report = await upgrade(
      {
        ...old,
        ...cluster(
          bootstrap,
          kustomization('other'),
          kustomization('suspended', { suspend: true }),
          kustomization('remote-base'),
          helmRelease('web', 'web'),
        ),
      },
      cluster(
        bootstrap,
        next,
        kustomization('other', { sourceRef: { ...sourceRef, name: 'next' } }),
        kustomization('suspended'),
        helmRelease('web', 'web', { valuesFrom }),
        helmRelease('added', 'web', { valuesFrom }),
      ),
    );
    expect(unchecked(report)).toEqual(
      ['added', 'other', 'remote-base', 'suspended', 'web'].map(
        (it) => `upgrade-not-checked ${it}`,
      ),
    );
  });
});

describe('a git submodule', () => {
  it.each([
    ['at its old commit', true],
    ['as an empty directory if it is not checked out', false],
  ])('is part of the old version, %s', async (_, isCheckedOut) => {
    const files = (label: string) =>
      toTexts({ 'vendor/a.yaml': selecting(label, 'vendored'), 'web/a.yaml': selecting(label) });
    propose(cluster(kustomization('vendor'), kustomization('web')));
    git('init', '-q', 'vendor');
    const commitBoth = (label: string) => {
      writeFiles(files(label));
      for (const directory of ['vendor', '.']) {
        git('-C', directory, 'add', '.');
        git(
          '-C',
          directory,
          '-c',
          'user.name=test',
          '-c',
          'user.email=test@example.com',
          'commit',
          '-qm',
          label,
        );
      }
    };
    commitBoth('old');
    commitBoth('new');
    if (!isCheckedOut)
      for (const name of ['.git', 'a.yaml']) rmSync(`vendor/${name}`, { recursive: true });
    const { findings } = await runTry(
      'cluster.yaml',
      '--upgrade-from-ref=HEAD^',
      '--phases=upgrade',
    );
    expect(findings.map(({ rule, object: { name } }) => `${rule} ${name}`).sort()).toEqual([
      ...(isCheckedOut ? ['immutable-field vendored'] : []),
      'immutable-field web',
    ]);
  });
});

describe('--only-new-findings with a workload that was not ready before', () => {
  const requesting = (requests: object, image = 'web:1') =>
    app('web', { image, resources: { requests } });
  const big = { cpu: '1000' };

  it.each([
    ['excuses the same cause', requesting(big, 'web:2'), 0],
    ['fails for a further cause', requesting({ ...big, memory: '100Ti' }), 1],
  ])('%s', async (_, workload, code) => {
    const plain = await upgrade(
      { 'cluster.yaml': requesting(big) },
      { 'cluster.yaml': workload },
      '--only-new-findings',
    );
    const old = { ...cluster(kustomization('web')), 'web/a.yaml': requesting(big) };
    const delivered = await upgrade(old, { 'web/a.yaml': workload }, '--only-new-findings');
    expect([plain.code, delivered.code]).toEqual([code, code]);
  });
});

describe('pruning', () => {
  it("does not list Helm's record of a removed release as deleted", async () => {
    const old = { ...cluster(helmRelease('web', 'web')), ...chart('web', configMap('a')) };
    expect(deletedNames(await upgrade(old, cluster()))).toEqual(['a', 'web']);
  });

  it('names the nearest kustomization for a pruned claim', async () => {
    const { findings } = await upgrade(
      {
        ...cluster(kustomization('shop', { prune: true })),
        'shop/kustomization.yaml': { resources: ['a.yaml', 'claim.yaml'] },
        'shop/a.yaml': configMap('a'),
        'shop/claim.yaml': claim('data'),
      },
      { 'shop/claim.yaml': null, 'shop/kustomization.yaml': { resources: ['a.yaml'] } },
    );
    expect(findings).toMatchObject([
      {
        rule: 'data-lost',
        source: { file: 'shop/kustomization.yaml' },
      },
    ]);
  });

  it('honors prune, deletionPolicy and the annotation of an object', async () => {
    const specs = {
      pruned: { prune: true },
      unpruned: { prune: false },
      orphaned: { prune: true, deletionPolicy: 'Orphan' },
      deleted: { prune: false, deletionPolicy: 'Delete' },
    };
    const all = Object.entries(specs).map(([name, spec]) => kustomization(name, spec));
    const kept = annotated(configMap('kept'), { 'kustomize.toolkit.fluxcd.io/prune': 'disabled' });
    const report = await upgrade(
      {
        ...cluster(...all),
        ...Object.fromEntries(
          Object.keys(specs).map((it) => [`${it}/a.yaml`, configMap(`in-${it}`)]),
        ),
        'pruned/b.yaml': [kept, helmRelease('child', 'child')],
        ...chart('child', configMap('in-child')),
      },
      {
        ...cluster(...all.slice(0, 2)),
        'pruned/a.yaml': '',
        'pruned/b.yaml': null,
        'unpruned/a.yaml': '',
      },
    );
    expect(deletedNames(report).filter((it) => !it.startsWith('sh.helm'))).toEqual([
      'child',
      'deleted',
      'in-child',
      'in-deleted',
      'in-pruned',
      'orphaned',
    ]);
    expect(report).toMatchObject({ code: 0, errors: [] });
  });

  it.each([
    [{}, [expect.stringMatching(/^data-lost .*kustomize\.toolkit\.fluxcd\.io\/prune: disabled$/)]],
    [dependsOn('new'), []],
  ])('loses a claim that moves, unless its new owner comes first (%j)', async (spec, lines) => {
    const report = await upgrade(
      {
        ...cluster(
          kustomization('new', { prune: true }),
          kustomization('old', { prune: true, ...spec }),
        ),
        'new/a.yaml': configMap('a'),
        'old/claim.yaml': claim('data'),
        'old/a.yaml': configMap('b'),
      },
      { 'old/claim.yaml': null, 'new/claim.yaml': claim('data') },
    );
    expect(report.lines).toEqual(lines);
    expect(namesOf(report, 'PersistentVolumeClaim')).toEqual(['default/data']);
  });

  it('prunes nothing of a Kustomization that fails or is no longer rendered', async () => {
    const both = (spec = {}) =>
      cluster(kustomization('a', { prune: true }), kustomization('b', { prune: true, ...spec }));
    const report = await upgrade(
      { ...both(), 'a/a.yaml': claim('a'), 'b/a.yaml': claim('b') },
      { ...both({ suspend: true }), 'a/a.yaml': invalid('web'), 'b/a.yaml': '' },
    );
    expect(report).toMatchObject({ code: 1, upgrade: { deleted: [] } });
  });

  it("deletes an Application's objects only with its finalizer", async () => {
    const finalizers = ['resources-finalizer.argocd.argoproj.io'];
    const report = await upgrade(
      {
        'cluster.yaml': [
          application('a', { path: 'a' }, {}, { finalizers }),
          application('b', { path: 'b' }),
        ],
        'a/a.yaml': configMap('in-a'),
        'b/a.yaml': configMap('in-b'),
      },
      { 'cluster.yaml': configMap('other') },
    );
    expect(deletedNames(report)).toEqual(['a', 'b', 'in-a']);
  });
});

describe('a HelmRelease', () => {
  it('applies its post-renderers and commonMetadata, in an upgrade too', async () => {
    const release = (label: string) =>
      helmRelease('web', 'web', {
        commonMetadata: { annotations: { 'frontdesk.test/ignore': 'missing-secret' } },
        postRenderers: [
          {
            kustomize: {
              patches: [
                {
                  target: { kind: 'Deployment' },
                  patch: '- {op: remove, path: /spec/template/spec/containers/0/resources}',
                },
                { patch: JSON.stringify(selecting(label)) },
              ],
            },
          },
        ],
      });
    const web = app('web', { ...usesSecret('absent'), resources: { limits: { memory: '64MB' } } });
    const literal = configMap('literal', { data: { a: '{{ `{{ kept }}` }}' } });
    const report = await upgrade(
      { ...cluster(release('a')), ...chart('web', web, literal) },
      cluster(release('b')),
    );
    expect(report.errors).toEqual([]);
    expect(report.findings.filter(({ ignored }) => !ignored)).toMatchObject([
      { rule: 'immutable-field', source: { file: 'web/templates/all.yaml' } },
    ]);
  });

  it("gets a targetPath's value with its type, and loses a value that is removed", async () => {
    const from = (key: string, targetPath: string) => ({
      kind: 'Secret',
      name: 'values',
      valuesKey: key,
      targetPath,
    });
    const values = secret('values', { stringData: { a: '12', b: '"true"', c: '{x,y}' } });
    const name =
      '{{ kindOf .Values.a.b }}-{{ kindOf (index .Values.list 1) }}-{{ last (index .Values `c.d`) }}';
    const valuesFrom = [from('a', 'a.b'), from('b', 'list[1]'), from('c', 'c\\.d')];
    const typed = helmRelease('typed', 'typed', { valuesFrom, values: { a: { b: 'x' } } });
    const report = await upgrade(
      {
        ...cluster(values, typed, helmRelease('plain', 'plain', { values: { name: 'old' } })),
        ...chart('typed', configMap(name)),
        ...chart('plain', configMap('{{ .Values.name | default `new` }}')),
      },
      cluster(values, typed, helmRelease('plain', 'plain')),
    );
    expect(namesOf(report, 'ConfigMap')).toEqual(['default/float64-string-y', 'default/new']);
  });

  it('lacks the files that Flux excludes, and values.yaml if valuesFiles does not name it', async () => {
    const spec = { chart: 'web', sourceRef, valuesFiles: ['web/prod.yaml'] };
    const report = await install({
      ...cluster(helmRelease('web', 'web', { chart: { spec } }), helmRelease('gone', 'gone')),
      ...chart('web', configMap('{{ .Values.a }}-{{ .Values.b | default `unset` }}')),
      ...chart('gone', configMap('gone')),
      'web/values.yaml': { a: 'x', b: 'x' },
      'web/prod.yaml': { a: 'prod' },
      'web/templates/draft.yaml': '{{ fail "draft" }}',
      '.sourceignore': 'draft.yaml\n/gone',
    });
    expect(namesOf(report, 'ConfigMap')).toEqual(['default/prod-unset']);
    expect(report.lines).toEqual([
      expect.stringMatching(/^missing-path HelmRelease\/gone: .*excludes gone/),
    ]);
  });

  it('is upgraded if it has changed, so that a random Secret is found', async () => {
    const password = secret('db', { stringData: { password: '{{ randAlphaNum 16 }}' } });
    const { lines } = await upgrade(
      {
        ...cluster(helmRelease('db', 'db')),
        ...chart('db', password, app('db', usesSecret('db'))),
      },
      cluster(helmRelease('db', 'db', { values: { a: 1 } })),
    );
    expect(lines).toEqual([expect.stringMatching(/^secret-replaced/)]);
  });

  it('warns about an unknown field, which a client-side apply drops', async () => {
    const report = await install({
      ...cluster(helmRelease('web', 'web')),
      ...chart('web', app('web', { imagePullPolicyy: 'Always' })),
    });
    expect([report.code, ...report.errors, ...report.lines]).toEqual([
      1,
      expect.stringMatching(/^server-warning .*imagePullPolicyy/),
    ]);
  });

  it('gets crd-not-upgraded for a new CRD in crds/ that it needs', async () => {
    const old = { ...cluster(helmRelease('web', 'web')), ...chart('web', configMap('a')) };
    const change = {
      ...chart('web', widget('a')),
      'web/crds/a.yaml': crd('example.com', 'Widget'),
    };
    expect((await upgrade(old, change)).lines).toContainEqual(
      expect.stringMatching(/^crd-not-upgraded /),
    );
  });

  it('lists the fields that are not checked', async () => {
    const spec = {
      test: { enable: true },
      install: { timeout: '1m', remediation: { retries: 3 } },
    };
    const { coverage } = await install({
      ...cluster(helmRelease('web', 'web', spec)),
      ...chart('web', configMap('a')),
    });
    expect(coverage.notChecked).toContain(
      'the effect of HelmRelease.install.timeout, HelmRelease.test',
    );
  });
});

describe("the user's cluster", () => {
  const versioned = (version: string) =>
    configMap(
      'flux',
      {},
      { labels: { 'app.kubernetes.io/part-of': 'flux', 'app.kubernetes.io/version': version } },
    );

  it.each([
    ['v2.7.5', [], 'warning'],
    ['v2.9.0', [expect.stringMatching(/duplicate entries/)], 'error'],
  ])(
    'decides with Flux %s about variables and server-side apply',
    async (version, errors, severity) => {
      const env = ['a', 'b'].map((value) => ({ name: 'MODE', value }));
      const report = await install({
        ...cluster(
          versioned(version),
          kustomization('apps', { postBuild: { substitute: { A: 'a' } } }),
          helmRelease('web', 'web'),
        ),
        'apps/a.yaml': configMap('a${B}'),
        ...chart('web', app('web', { env })),
      });
      expect(report.errors).toEqual(errors);
      expect(report.findings).toContainEqual(
        expect.objectContaining({ rule: 'variable-not-expanded', severity }),
      );
    },
  );

  it('has values that SOPS hides, so a failure for one is a note', async () => {
    const web = app('web', usesSecret('${NAME}'));
    const report = await install({
      ...cluster(
        kustomization('secrets', { decryption: { provider: 'sops' } }),
        kustomization('apps', {
          postBuild: { substituteFrom: [{ kind: 'Secret', name: 'vars' }] },
        }),
      ),
      'secrets/a.yaml': encrypted('vars', 'COUNT', 'NAME'),
      'apps/a.yaml': [
        { ...web, spec: { ...web.spec, replicas: '${COUNT}' } },
        helmRelease('db', 'db', { values: { size: '${COUNT}' } }),
      ],
      ...chart('db', configMap('a')),
      'db/values.schema.json': { properties: { size: { type: 'integer' } } },
    });
    expect(report).toMatchObject({ code: 0, errors: [], lines: [], workloads: [{ ready: true }] });
    const notes = report.notes.filter(({ assumption }) => assumption === 'unknown-value-is-valid');
    expect(new Set(notes.map((it) => it.object.name))).toEqual(new Set(['web', 'db']));
  });

  it('may serve an alpha API, but not one that was removed', async () => {
    const policy = object('admissionregistration.k8s.io/v1alpha1', 'MutatingAdmissionPolicy');
    const report = await install({
      ...cluster(kustomization('apps'), helmRelease('web', 'web')),
      'apps/a.yaml': [policy('a'), object('policy/v1beta1', 'PodDisruptionBudget')('old')],
      ...chart('web', policy('b'), configMap('a')),
    });
    expect(report.errors).toEqual([expect.stringContaining('PodDisruptionBudget')]);
    expect(report.notes.filter(({ assumption }) => assumption === 'api-is-enabled')).toHaveLength(
      2,
    );
    expect(namesOf(report, 'ConfigMap')).toEqual(['default/a']);
  });

  it('has the feature gates of .frontdesk.yaml, and a wrong one is an error with its line', async () => {
    const config = (gate: string) =>
      `projects: [{path: a.yaml}]\ncluster:\n  featureGates: [${gate}]\n`;
    propose({ '.frontdesk.yaml': config('HPAScaleToNone=true'), 'a.yaml': configMap('a') });
    expect(await runCli(['try'])).toMatchObject({
      code: 2,
      stderr: expect.stringMatching(/line 3.*unrecognized feature gate/),
    });
  });
});

describe('an old version that fails', () => {
  const old = {
    ...cluster(helmRelease('broken', 'broken'), kustomization('web'), kustomization('bad')),
    ...chart('broken', invalid('broken')),
    'bad/a.yaml': invalid('bad'),
    'web/a.yaml': [selecting('a'), app('user', usesSecret('db')), secret('shop-db')],
  };

  it('does not hide the upgrade of the other deliveries, and may be repaired', async () => {
    const report = await upgrade(old, {
      ...chart('broken', app('broken')),
      'bad/a.yaml': app('bad'),
      'web/a.yaml': selecting('b'),
    });
    expect(report.errors).toEqual([]);
    expect(report.lines.toSorted()).toEqual([
      expect.stringMatching(/^immutable-field Deployment\/web/),
      expect.stringMatching(/^missing-secret Deployment\/user/),
      expect.stringMatching(
        /^upgrade-not-checked HelmRelease\/broken: its old version cannot be installed/,
      ),
    ]);
  });

  it('fails a change elsewhere, with each failure once', async () => {
    const report = await upgrade(old, { 'web/b.yaml': configMap('b') });
    const failures = report.findings.filter(({ severity }) => severity === 'error');
    expect(failures.length + report.errors.length).toBe(2);
  });

  it('passes that change with --only-new-findings, and lists the failures', async () => {
    propose(old, { 'web/b.yaml': configMap('b') });
    const flags = ['--upgrade-from-ref=main', '--only-new-findings', '--fail-on-warning'];
    const { code, stdout } = await runCli(['try', 'cluster.yaml', ...flags]);
    expect(stdout).toMatch(/Also in the old version:[^]*\[delivery-failed\][^]*\[missing-secret\]/);
    expect(stdout).not.toContain('Findings:');
    expect(code).toBe(0);
  });

  const repository = object('source.toolkit.fluxcd.io/v1', 'HelmRepository')('charts', {
    spec: { url: 'https://charts.example.com' },
  });
  const remote = (name: string, version: string) =>
    helmRelease(name, '', {
      chart: {
        spec: { chart: 'db', version, sourceRef: { kind: 'HelmRepository', name: 'charts' } },
      },
    });

  it('never excuses a new failure, a changed remote chart or an upgrade that did not run', async () => {
    const all = (version: string) =>
      cluster(
        repository,
        remote('same', '1.0.0'),
        remote('changed', version),
        helmRelease('broken', 'broken', { values: { version } }),
        kustomization('bad'),
        kustomization('web'),
      );
    const report = await upgrade(
      { ...old, ...all('1.0.0') },
      { ...all('2.0.0'), 'bad/b.yaml': invalid('worse') },
      '--only-new-findings',
    );
    const standing = report.findings.filter(({ inOldVersion }) => !inOldVersion);
    expect(standing.map(({ rule, object: { name } }) => `${rule} ${name}`).sort()).toEqual([
      'object-rejected worse',
      'source-not-rendered changed',
      'upgrade-not-checked broken',
    ]);
  });

  it('does not excuse a changed remote chart when a replaced Secret repeats the upgrade', async () => {
    const files = (version: string) => ({
      ...cluster(
        repository,
        remote('same', '1.0.0'),
        remote('changed', version),
        kustomization('web'),
      ),
      'web/a.yaml': [
        app('web', usesSecret('db')),
        secret('db', { stringData: { password: version } }),
      ],
    });
    const report = await upgrade(files('1.0.0'), files('2.0.0'), '--only-new-findings');
    const sources = report.findings.filter(({ rule }) => rule === 'source-not-rendered');
    expect(sources.map((it) => [it.object.name, it.ignored]).sort()).toEqual([
      ['changed', false],
      ['same', true],
    ]);
  });
});

it('warns if a change removes a source that a delivery still needs', async () => {
  const outside = kustomization('outside', { sourceRef: { ...sourceRef, name: 'outside' } });
  const report = await upgrade(
    { ...cluster(kustomization('web'), outside), 'web/a.yaml': app('web') },
    { 'cluster.yaml': [kustomization('web'), outside] },
  );
  expect(report.lines).toEqual([
    expect.stringMatching(
      /^upgrade-not-checked Kustomization\/web: .*"fleet", is not in the project/,
    ),
  ]);
});

describe('--only-changed', () => {
  const release = (name: string, spec: object = {}) =>
    helmRelease(name, 'web', { targetNamespace: name, releaseName: name, ...spec });
  const releases = (values: object) =>
    cluster(
      kustomization('base', { targetNamespace: undefined }),
      release('db'),
      release('api', { ...dependsOn('db'), values }),
      release('ui', dependsOn('api')),
      release('other'),
      helmRelease('own', 'own', { targetNamespace: 'own' }),
    );
  const old = {
    ...releases({}),
    ...chart('web', configMap('a')),
    ...chart('own', configMap('a')),
    'base/a.yaml': configMap('base', {}, { namespace: 'default' }),
  };

  it.each([
    ['values', releases({ a: 1 }), ['other', 'own']],
    ['a chart', chart('own', configMap('b')), ['api', 'db', 'other', 'ui']],
    [
      'an object in a namespace',
      { 'base/b.yaml': configMap('b', {}, { namespace: 'other' }) },
      ['api', 'db', 'own', 'ui'],
    ],
    ['a CRD', { 'base/b.yaml': crd('example.com', 'Widget') }, []],
    ["a chart's CRD", chart('own', crd('example.com', 'Widget')), []],
  ])('selects the releases that a change of %s concerns', async (_, change, names) => {
    propose(old, change);
    const report = await runTry(
      'cluster.yaml',
      '--changed-since=main',
      '--only-changed',
      '--phases=install',
    );
    expect((report.leftOut ?? []).map(({ name }) => name).sort()).toEqual(names);
    expect(report.coverage.checked.filter((it) => it.startsWith('HelmRelease'))).toHaveLength(
      5 - names.length,
    );
  });

  it.each([
    ['drops the Secret that another one uses', chart('db', secret('renamed')), 1],
    [
      'starts to use a Secret that no other one has',
      chart('api', app('api', usesSecret('db-queue'))),
      1,
    ],
    [
      'changes beside the one whose Secret it uses',
      chart('api', app('api', { ...usesSecret('db'), image: 'api:2' })),
      0,
    ],
  ])('judges a release without dependsOn that %s', async (_, change, code) => {
    const files = {
      ...cluster(helmRelease('db', 'db'), helmRelease('api', 'api')),
      ...chart('db', secret('db')),
      ...chart('api', app('api', usesSecret('db'))),
    };
    const flags = ['--changed-since=main', '--only-changed', '--fail-on-warning'];
    const report = await upgrade(files, change, ...flags);
    expect(report.findings.map(({ rule }) => rule)).toEqual(code === 0 ? [] : ['missing-secret']);
    expect(report.leftOut?.length).toBe(code === 0 ? 1 : undefined);
  });

  it('finds that renaming a Kustomization deletes the claim of an unchanged release', async () => {
    const named = (name: string) =>
      cluster(kustomization(name, { path: 'apps', prune: true }), release('other'));
    const files = {
      ...named('apps'),
      'apps/db.yaml': helmRelease('db', 'db', { targetNamespace: 'db' }),
      ...chart('db', claim('data')),
      ...chart('web', configMap('a')),
    };
    const report = await upgrade(files, named('shop'), '--changed-since=main', '--only-changed');
    expect(report.lines).toContainEqual(expect.stringMatching(/^data-lost .*data/));
    expect(report.leftOut.map(({ name }) => name)).toEqual(['other']);
  });

  it('leaves nothing out if a Namespace moves to another Kustomization', async () => {
    const namespace = object('v1', 'Namespace')('db');
    const options = { prune: true, targetNamespace: undefined };
    const kept = (name: string) => configMap(name, {}, { namespace: 'default' });
    const files = {
      ...cluster(kustomization('a', options), kustomization('b', options), release('db')),
      ...chart('web', claim('data')),
      'a/all.yaml': [kept('a'), namespace],
      'b/all.yaml': kept('b'),
    };
    propose(files, { 'a/all.yaml': kept('a'), 'b/all.yaml': [kept('b'), namespace] });
    const flags = ['--changed-since=main', '--only-changed', '--phases=install'];
    expect((await runTry('cluster.yaml', ...flags)).leftOut).toBeUndefined();
  });

  it('leaves releases out of both versions, and says how many', async () => {
    propose(old, releases({ a: 1 }));
    const { code, stdout } = await runCli([
      'try',
      'cluster.yaml',
      '--changed-since=main',
      '--only-changed',
      '--upgrade-from-ref=main',
    ]);
    expect(stdout).toContain('The upgrade deleted nothing.');
    expect(stdout).toContain('Left out 2 unchanged releases.');
    expect(code).toBe(0);
  });

  it.each([
    ['--only-changed', '--only-changed needs --changed-since'],
    ['--only-new-findings', '--only-new-findings needs an old version'],
  ])('rejects %s without a version to compare with', async (flag, message) => {
    propose(old);
    expect(await runCli(['try', 'cluster.yaml', flag])).toMatchObject({
      code: 2,
      stderr: expect.stringContaining(message),
    });
  });
});

it.each([
  ['a Flux Kustomization', cluster(kustomization('apps')), 'cluster.yaml'],
  ['an Argo CD Application', cluster(application('apps', { path: 'apps' })), 'cluster.yaml'],
  ['the command line', {}, 'apps'],
])('a repeated key in a directory that %s names gets one warning', async (_, files, path) => {
  const text =
    'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a, namespace: default}\ndata: {a: b, a: c}';
  propose({ ...files, 'apps/a.yaml': text });
  const { stderr } = await runCli(['try', path]);
  expect(stderr.match(/Warning: .*a\.yaml.*line 4: repeated key "a"/g)).toHaveLength(1);
});
