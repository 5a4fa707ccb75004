import { cacheChart, refusingRepository } from './downloads/cached-chart.ts';
import { url } from './gitops/flux-objects.ts';
import { install, kustomization } from './helm-charts-project.ts';
import { object } from './objects.ts';
import { putProgramsOnPath } from './programs-on-path.ts';
import {
  chart,
  commit,
  configMap,
  enterRepository,
  git,
  writeFiles,
} from './cases/test-repository.ts';
import { runTry } from './run-try.ts';

putProgramsOnPath();

const remote = { repo: refusingRepository, version: '1.0.0', valuesFile: 'values.yaml' };
const application = object('argoproj.io/v1alpha1', 'Application')('app', {
  spec: { source: { repoURL: url, path: 'app' }, destination: { namespace: 'default' } },
});

const namesOf = ({ objects }) => objects.map(({ name }) => name);

/** Resolves to the errors and the findings of the change. */
async function judge(project: string): Promise<string[]> {
  const args = ['--base=main', '--phases=upgrade', '--chart-cache=../cache'];
  const { ok, errors, findings, lines } = await runTry(project, ...args);
  const failures = [...errors, ...lines.filter((_, index) => !findings[index].ignored)];
  expect(ok).toBe(failures.length === 0);
  return failures;
}

describe.each(['app', 'argo.yaml'])('try %s with helmCharts', (project) => {
  function enter(files: object) {
    enterRepository({ 'argo.yaml': application, 'app/values.yaml': { name: 'web' }, ...files });
    git('remote', 'add', 'origin', url);
  }

  it('judges a change to the values and the templates of a local chart', async () => {
    const fields = { helmGlobals: { chartHome: '../charts' } };
    enter({ ...chart('charts/web'), ...kustomization({ valuesFile: 'values.yaml' }, fields) });
    writeFiles({ 'charts/web/templates/all.yaml': configMap('{{ .Values.name }}', { a: 'b' }) });
    expect(await judge(project)).toEqual([]);
    writeFiles({ 'app/values.yaml': { name: 'Web_1' } });
    expect(await judge(project)).toEqual([expect.stringContaining('Web_1')]);
  });

  it('renders a chart from the cache, and reports a version that the cache lacks', async () => {
    enter({ ...chart('web'), ...kustomization(remote) });
    cacheChart('web', '../cache');
    writeFiles({ 'app/values.yaml': { name: 'other' } });
    expect(await judge(project)).toEqual([]);
    writeFiles(kustomization({ ...remote, version: '2.0.0' }));
    expect(await judge(project)).toEqual([
      expect.stringMatching(/^source-not-rendered .*web 2.0.0 .*--download-from/),
    ]);
    commit();
    git('branch', '--force', 'main');
    writeFiles(kustomization(remote));
    expect(await judge(project)).toEqual([
      expect.stringMatching(/^upgrade-not-checked .*its old version was not rendered/),
    ]);
  });

  it('checks the rest beside a missing chart, and reports only a change to that chart', async () => {
    const fields = { resources: ['own.yaml'], patches: [{ path: 'patch.yaml' }] };
    const files = {
      'app/values.yaml': { name: 'web' },
      'app/own.yaml': configMap('own'),
      'app/patch.yaml': configMap('web', { a: 'b' }),
    };
    enter({ ...kustomization(remote, fields), ...files });
    const judgeChange = (change: object) => {
      writeFiles({ ...files, ...change });
      return judge(project);
    };
    const notRendered = [expect.stringMatching(/^source-not-rendered/)];
    expect(await judgeChange({ 'app/own.yaml': configMap('own', { a: 'b' }) })).toEqual([]);
    expect(await judgeChange({ 'app/own.yaml': configMap('Own') })).toEqual([
      expect.stringContaining('"Own"'),
    ]);
    expect(await judgeChange({ 'app/values.yaml': { name: 'other' } })).toEqual(notRendered);
    expect(await judgeChange({ 'app/patch.yaml': configMap('web') })).toEqual(notRendered);
  });

  it('checks the rest beside edits that need the objects of a missing chart', async () => {
    const copyName = (source: string, target: string) => ({
      source: { kind: 'ConfigMap', name: source },
      targets: [{ select: { name: target }, fieldPaths: ['metadata.labels.app'] }],
    });
    const labeled = (name: string) => ({
      ...configMap(name),
      metadata: { name, labels: { app: '<placeholder>' } },
    });
    const fields = {
      resources: ['own.yaml', 'from-chart.yaml', 'from-own.yaml', 'variable.yaml'],
      configMapGenerator: [{ name: 'web', behavior: 'merge', envs: ['web.env'] }],
      replicas: [{ name: 'server', count: 2 }],
      replacements: [{ path: 'replacements.yaml' }],
      vars: [{ name: 'WEB', objref: { apiVersion: 'v1', kind: 'Service', name: 'web' } }],
    };
    const replacements = [copyName('web', 'from-chart'), copyName('own', 'from-own')];
    const files = {
      ...kustomization(remote, fields),
      'app/own.yaml': configMap('own'),
      'app/from-chart.yaml': labeled('from-chart'),
      'app/from-own.yaml': labeled('from-own'),
      'app/variable.yaml': { ...configMap(''), metadata: { name: 'v', labels: { a: '$(WEB)' } } },
      'app/web.env': 'a=b',
      'app/replacements.yaml': JSON.stringify(replacements),
    };
    enter(files);
    const judgeChange = (change: object) => {
      writeFiles({ ...files, ...change });
      return judge(project);
    };
    const notRendered = [
      expect.stringMatching(/^source-not-rendered .*: ConfigMap from-chart, ConfigMap v\b/),
    ];
    expect(await judgeChange({ 'app/own.yaml': configMap('own', { a: 'b' }) })).toEqual([]);
    expect(await judgeChange({ 'app/own.yaml': configMap('own', { 'a b': 'c' }) })).toEqual([
      expect.stringContaining('"a b"'),
    ]);
    expect(await judgeChange({ 'app/web.env': 'a=c' })).toEqual(notRendered);
    expect(await judgeChange({ 'app/from-chart.yaml': configMap('from-chart') })).toEqual(
      notRendered,
    );
    expect(await judgeChange({ 'app/from-own.yaml': configMap('from-own') })).toContainEqual(
      expect.stringMatching(/unable to find field .*metadata.labels.app/),
    );
    const absentFile = [{ name: 'web', behavior: 'merge', envs: ['absent.env'] }];
    expect(
      await judgeChange(kustomization(remote, { ...fields, configMapGenerator: absentFile })),
    ).toContainEqual(expect.stringContaining('absent.env'));
  });

  it("does not pass a values file outside the kustomization's directory", async () => {
    enter({ ...chart('app/charts/web'), ...kustomization({}), 'values.yaml': { name: 'web' } });
    writeFiles(kustomization({ valuesFile: '../values.yaml' }));
    expect((await judge(project)).join()).toContain('--load-restrictor LoadRestrictionsNone');
  });

  it('reports a changed transformer beside a missing chart', async () => {
    const transformer = (prefix: string) => ({
      'app/prefix.yaml': object('builtin', 'PrefixTransformer')('prefix', {
        prefix,
        fieldSpecs: [{ kind: 'Service', path: 'metadata/name' }],
      }),
    });
    const fields = { resources: ['own.yaml'], transformers: ['prefix.yaml'] };
    enter({
      ...kustomization(remote, fields),
      ...transformer('a-'),
      'app/own.yaml': configMap('own'),
    });
    writeFiles(transformer('b-'));
    expect(await judge(project)).toEqual([expect.stringMatching(/^source-not-rendered/)]);
  });

  it("accepts a patch for a chart's test, and does not install the test", async () => {
    const metadata = { name: 'check', annotations: { 'helm.sh/hook': 'test' } };
    const test = { 'app/charts/web/templates/check.yaml': { ...configMap('check'), metadata } };
    enter({ ...chart('app/charts/web'), ...kustomization({}), ...test });
    const patch = JSON.stringify(configMap('check', { 'invalid key': 'a' }));
    writeFiles(kustomization({}, { patches: [{ patch }] }));
    expect(await judge(project)).toEqual([]);
  });

  it("accepts a new image in a hook's Job", async () => {
    const hook = (image: string) => ({
      'app/charts/web/templates/hook.yaml': {
        apiVersion: 'batch/v1',
        kind: 'Job',
        metadata: { name: 'migrate', annotations: { 'helm.sh/hook': 'post-upgrade' } },
        spec: {
          template: { spec: { restartPolicy: 'Never', containers: [{ name: 'main', image }] } },
        },
      },
    });
    enter({ ...chart('app/charts/web'), ...kustomization({}), ...hook('tasks:1') });
    writeFiles(hook('tasks:2'));
    expect(await judge(project)).toEqual([]);
  });
});

describe('an entry of helmCharts', () => {
  const inline = { valuesInline: { name: 'inline' } };
  const file = { valuesFile: 'values.yaml' };

  it.each([
    [{}, 'a-default'],
    [{ ...file, ...inline }, 'a-inline'],
    [{ ...file, ...inline, valuesMerge: 'merge' }, 'a-file'],
    [{ ...inline, valuesMerge: 'merge' }, 'a-default'],
    [{ ...file, valuesInline: { other: 1 }, valuesMerge: 'replace' }, 'a-default'],
    [{ ...inline, additionalValuesFiles: ['values.yaml'] }, 'a-file'],
  ])("merges %j with kustomize's precedence", async (entry, name) => {
    enterRepository({
      ...chart('app/charts/web'),
      ...kustomization(entry, { namePrefix: 'a-' }),
      'app/values.yaml': { name: 'file' },
    });
    expect(namesOf(await install())).toEqual([name]);
  });

  it.each([
    [{ name: 'absent' }, 'it has no repo, and app/charts/absent does not exist'],
    [{ valueFile: 'values.yaml' }, 'unknown field "valueFile"'],
    [{ valuesFile: 'absent.yaml' }, 'app/absent.yaml does not exist'],
  ])('fails for %j', async (entry, message) => {
    enterRepository({ ...chart('app/charts/web'), ...kustomization(entry) });
    expect(await install()).toMatchObject({ code: 1, errors: [expect.stringContaining(message)] });
  });

  it('fails if a generator of the same kustomization merges into its ConfigMap', async () => {
    const configMapGenerator = [{ name: 'default', behavior: 'merge', literals: ['a=b'] }];
    enterRepository({ ...chart('app/charts/web'), ...kustomization({}, { configMapGenerator }) });
    expect((await install()).errors).toEqual([expect.stringContaining('runs before the chart')]);
  });
});
