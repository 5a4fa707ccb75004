import { mkdirSync, symlinkSync } from 'node:fs';
import { selectCases } from '../../../../checkers/try/cases/select-cases.ts';
import { UsageError } from '../../../../runtime/options/flag-parser.ts';
import { blocksOf } from '../../../docs/pages.ts';
import { chart, configMap, enterRepository, git, writeFiles } from './test-repository.ts';

const files = {
  ...chart('charts/web'),
  'charts/web/ci/a-values.yaml': { name: 'a' },
  'charts/web/ci/b-values.yaml': { name: 'b' },
  ...chart('charts/db'),
  ...chart('charts/common', { type: 'library' }),
  'charts/README.md': 'The charts.',
  'overlays/prod/kustomization.yaml': { resources: ['app.yaml'] },
  'overlays/prod/app.yaml': configMap('app'),
  'cluster/crds.yaml': configMap('shared'),
  'prod.yaml': { name: 'prod' },
};

const select = (request = {}) => selectCases(request, (option) => option);
const namesOf = async (request = {}) => (await select(request)).cases.map(({ name }) => name);

async function errorOf(request = {}): Promise<string> {
  const error = await select(request).catch((thrown: unknown) => thrown);
  expect(error).toBeInstanceOf(UsageError);
  return (error as UsageError).message;
}

describe('selectCases', () => {
  it('gives each values file a case, and a chart without one its defaults', async () => {
    enterRepository(files);
    const request = { paths: ['charts/*', 'overlays/prod'], eachValues: 'ci/{a,b}-*.yaml' };
    const { cases, skipped, isSingle } = await select({ ...request, values: 'prod.yaml' });
    expect(isSingle).toBe(false);
    expect(cases.map(({ name, options }) => [name, options.values])).toEqual([
      ['charts/db', 'prod.yaml'],
      ['charts/web (ci/a-values.yaml)', ['prod.yaml', 'charts/web/ci/a-values.yaml']],
      ['charts/web (ci/b-values.yaml)', ['prod.yaml', 'charts/web/ci/b-values.yaml']],
      ['overlays/prod', undefined],
    ]);
    expect(skipped).toEqual([
      { path: 'charts/README.md', reason: 'not a chart, a kustomization or manifests' },
      { path: 'charts/common', reason: 'a library chart' },
    ]);
  });

  it('skips the files of a glob that have no objects, or that a matched kustomization lists', async () => {
    enterRepository({
      ...files,
      'overlays/prod/values.yaml': { name: 'prod' },
      'overlays/prod/other.yaml': configMap('other'),
    });
    const { cases, skipped } = await select({ paths: 'overlays/*/*' });
    expect(cases.map(({ name }) => name)).toEqual([
      'overlays/prod/kustomization.yaml',
      'overlays/prod/other.yaml',
    ]);
    expect(skipped).toEqual([
      { path: 'overlays/prod/app.yaml', reason: 'a part of overlays/prod/kustomization.yaml' },
      { path: 'overlays/prod/values.yaml', reason: 'not a chart, a kustomization or manifests' },
    ]);
  });

  it.each([
    [{ paths: 'charts/*', eachValues: 'ci/*.yml' }, '"ci/*.yml" matches no file in any chart'],
    [{ paths: 'overlays/*', set: 'a=b' }, 'set needs a chart'],
    [{ paths: 'chart/*' }, 'chart/* does not exist'],
    [{ paths: 'charts/*', values: '-' }, 'several cases cannot all read -'],
    [{ paths: 'charts/*', upgradeFrom: 'charts/db' }, 'upgradeFrom needs a single project'],
    [{ paths: 'charts/*', upgradeFromRef: 'main', phases: ['drain'] }, 'needs the phase upgrade'],
    [{ paths: 'charts/db', upgradeFromRef: 'main', upgradeFrom: 'charts/web' }, 'be combined'],
    [{ filename: 'cluster', changedSince: 'main' }, 'changedSince needs path'],
    [{}, 'nothing to try'],
    [{ config: 'missing.yaml' }, 'missing.yaml does not exist'],
  ])('rejects %j', async (request, message) => {
    enterRepository(files);
    expect(await errorOf(request)).toContain(message);
  });
});

describe('the configuration file', () => {
  const config = `
cluster:
  kubernetesVersion: '1.33'
  manifests: [cluster/]
  apiVersions: [monitoring.coreos.com/v1/ServiceMonitor]
projects:
  - path: charts/*
    eachValues: ci/*-values.yaml
    ignore: missing-secret
  - path: overlays/prod
ignore: [drain-blocked:Deployment/db]
timeout: 2m
changedSince: main
`;

  it('applies to each case, unless an option replaces a setting', async () => {
    enterRepository({ ...files, '.frontdesk.yaml': config });
    const { cases, changedSince } = await select({ kubernetesVersion: '1.34' });
    expect(changedSince).toBe('main');
    expect(cases).toHaveLength(4);
    expect(cases[0].options).toEqual({
      path: 'charts/db',
      kubernetesVersion: '1.34',
      filename: ['cluster'],
      apiVersions: ['monitoring.coreos.com/v1/ServiceMonitor'],
      ignore: ['drain-blocked:Deployment/db', 'missing-secret'],
      timeout: '2m',
    });
  });

  it.each([
    ['.', { paths: 'charts/web' }, { path: 'charts/web', filename: ['cluster'] }],
    ['charts', { paths: 'web' }, { path: 'web', filename: ['../cluster'] }],
    ['.', { filename: 'overlays/prod/app.yaml' }, { filename: 'overlays/prod/app.yaml' }],
  ])('gives only its cluster settings, in %s, to %j', async (directory, request, expected) => {
    enterRepository({ ...files, '.frontdesk.yaml': config });
    process.chdir(directory);
    const { isSingle, changedSince, cases } = await select(request);
    expect({ isSingle, changedSince }).toEqual({ isSingle: true, changedSince: undefined });
    expect(cases).toMatchObject([{ options: { ...expected, kubernetesVersion: '1.33' } }]);
  });

  it('is read whole beside a path or a command only if it is named', async () => {
    enterRepository({ ...files, '.frontdesk.yaml': config });
    const named = { config: '.frontdesk.yaml' };
    expect(await select({ command: ['true'] })).toMatchObject({
      isSingle: true,
      config: undefined,
    });
    expect(await namesOf({ ...named, paths: 'charts/web' })).toHaveLength(2);
    expect(await select({ ...named, command: ['true'] })).toMatchObject({
      isSingle: true,
      cases: [{ options: { command: ['true'], filename: ['cluster'] } }],
    });
  });

  it('leaves out what exclude names, so that another entry can give it other settings', async () => {
    const projects = [
      { path: '{charts,overlays}/*', exclude: ['charts/{db,web}', 'overlays'] },
      { path: 'charts/web', set: 'a=b' },
    ];
    enterRepository({ ...files, ...chart('charts/shop'), '.frontdesk.yaml': { projects } });
    expect(await namesOf()).toEqual(['charts/shop', 'charts/web']);
    writeFiles({ '.frontdesk.yaml': { projects: [{ path: 'charts/*', exclude: 'charts/wbe' }] } });
    expect(await errorOf()).toContain('invalid exclude "charts/wbe": no such file');
    writeFiles({ '.frontdesk.yaml': { projects: [{ path: 'charts/*', exclude: 'charts' }] } });
    expect(await errorOf()).toContain('exclude leaves out all that it matches');
  });

  it('accepts a link out of the repository in an ignored directory, unless git tracks it', async () => {
    const config = { projects: [{ path: '.' }] };
    enterRepository({ 'a.yaml': configMap('a'), '.gitignore': '.venv', '.frontdesk.yaml': config });
    mkdirSync('.venv/bin', { recursive: true });
    symlinkSync(process.execPath, '.venv/bin/python');
    expect(await namesOf()).toEqual(['.']);
    git('add', '--force', '.venv');
    expect(await errorOf()).toContain('.venv/bin/python leads out of the repository');
  });

  it('has paths relative to itself, and can list a project twice', async () => {
    const projects = [{ path: '../charts/db' }, { path: '../charts/db', values: '../prod.yaml' }];
    enterRepository({ ...files, 'ci/try.json': { projects } });
    expect((await select({ config: 'ci/try.json' })).cases).toMatchObject([
      { name: 'charts/db' },
      { name: 'charts/db #2', options: { values: ['prod.yaml'] } },
    ]);
  });

  it('can name the manifests of the cluster with a glob that has a comma', async () => {
    const cluster = { manifests: 'cluster/{crds,nodes}.yaml' };
    const content = { cluster, projects: [{ path: 'charts/db' }] };
    enterRepository({ ...files, 'cluster/nodes.yaml': {}, '.frontdesk.yaml': content });
    const [{ options }] = (await select()).cases;
    expect(options.filename).toEqual(['cluster/crds.yaml', 'cluster/nodes.yaml']);
  });

  it.each([
    ['.frontdesk.yml', '.', '.frontdesk.yml'],
    ['.frontdesk.yaml', 'charts', '../.frontdesk.yaml'],
  ])('is mentioned if it is %s, and so is not read in %s', async (file, directory, shown) => {
    enterRepository({ ...files, [file]: config });
    process.chdir(directory);
    expect(await errorOf()).toContain(`; to read ${shown}, give it as config`);
  });

  it('is valid in each example of the guide', async () => {
    const blocks = blocksOf('docs/guides/check-a-chart.md').map(({ code }) => code);
    const counts = [];
    enterRepository({
      ...files,
      'test/cluster/a.yaml': configMap('a'),
      'clusters/prod/a.yaml': configMap('a'),
    });
    for (const code of blocks.filter((it) => /^projects:/m.test(it))) {
      writeFiles({ '.frontdesk.yaml': code });
      counts.push((await namesOf()).length);
    }
    expect(counts).toEqual([1, 4]);
  });

  const project = 'projects:\n  - path: charts/web\n';

  it.each([
    [`${project}    command: [sh]`, 'line 3: projects[0]: unknown field "command"'],
    [`# Comment\n---\n${project}report: out.html`, 'line 5: unknown field "report"'],
    [`${project}cluster:\n  kubeconfig: a`, 'line 4: unknown field "cluster.kubeconfig"'],
    [`${project}    releaseName: --post-renderer=sh`, 'line 3: projects[0]: invalid releaseName'],
    [`${project}    phases:\n      - drain\n      - drian`, 'line 5: projects[0]: phases[1]'],
    [`${project}    eachValues: ci/*.yml`, 'line 3: eachValues "ci/*.yml" matches no file'],
    [`${project}    values: https://example.com/a`, 'line 3: invalid values', 'not a URL'],
    [`${project}    values: '-'`, 'line 3: invalid values', 'not standard input'],
    [`${project}    values: ../outside/a.yaml`, 'line 3: invalid values', 'leaves the repository'],
    [`${project}    values: /etc/hosts`, 'line 3: invalid values', 'leaves the repository'],
    [`${project}    values: a,b.yaml`, 'line 3: invalid values', 'must not contain a comma'],
    [`${project}    eachValues: ../../../outside/*`, 'line 3', 'leads out of the repository'],
    [`${project}  - path: overlays/prod\n    set: a=b`, 'line 4: set needs a chart'],
    [`${project}  - path: chart/*`, 'line 3: invalid path "chart/*": no such file'],
    [`${project}  - values: prod.yaml`, 'line 3: projects[1]: path is required'],
    [`${project}    path: charts/db`, 'line 3: key "path" already set'],
    [`${project}---\n${project}`, 'line 4: expected only one document'],
    [`${project}ignore:\n  - drain-blocked\n  - drain-block`, 'line 5', 'did you mean'],
    [`${project}timeout: soon`, 'line 3: invalid timeout "soon"'],
    ['cluster:\n  kubernetesVersion: 1.30', 'line 2', "a release in quotes, such as '1.33'"],
    ["cluster:\n  kubernetesVersion: '1.3'", 'line 2: invalid kubernetesVersion'],
    ['cluster:\n  apiVersions: [Service Monitor]', 'line 2: invalid apiVersions'],
    ['cluster:\n  manifests: [https://example.com/a]', 'line 2', 'not a URL'],
    ['projects:\n  - path: a\n   values: b', 'line 3'],
    ['timeout: 1m', 'has no projects'],
    ['# Nothing', 'is empty'],
  ])('is rejected if it is %j', async (text, ...parts) => {
    enterRepository({ ...files, '.frontdesk.yaml': text, 'a,b.yaml': {} });
    writeFiles({ '../outside/a.yaml': {} });
    const message = await errorOf();
    for (const part of ['.frontdesk.yaml', ...parts]) expect(message).toContain(part);
  });

  it.each([
    ['a link as the project', 'linked', 'linked'],
    ['a link within the project', 'charts/web', 'charts/web/templates/linked'],
    ['a link in the node_modules of a chart', 'charts/db', 'charts/db/node_modules/linked'],
    ['a local dependency', 'charts/parent', '../outside'],
    ['a base', 'overlays/far', '../outside'],
  ])('is rejected if %s leaves the repository', async (_, path, culprit) => {
    const dependencies = [{ name: 'outside', repository: 'file://../../../outside' }];
    enterRepository({
      ...files,
      ...chart('charts/parent', { dependencies }),
      'overlays/far/kustomization.yaml': { resources: ['../../../outside'] },
      '.frontdesk.yaml': `projects:\n  - path: ${path}`,
    });
    for (const directory of ['../outside', 'charts/db/node_modules']) mkdirSync(directory);
    for (const link of ['linked', 'charts/web/templates/linked', 'charts/db/node_modules/linked'])
      symlinkSync(`${process.cwd()}/../outside`, link);
    expect(await errorOf()).toBe(
      `.frontdesk.yaml, line 2: invalid path "${path}": ${culprit} leads out of the repository`,
    );
  });

  it('is rejected if a base of a base is another git repository of this machine', async () => {
    enterRepository({
      'prod/kustomization.yaml': { resources: ['../base'] },
      'base/kustomization.yaml': { resources: ['file:///srv/other//app?ref=main'] },
      '.frontdesk.yaml': 'projects:\n  - path: prod',
    });
    expect(await errorOf()).toContain('invalid path "prod": base has a file:// URL as its base');
  });
});
