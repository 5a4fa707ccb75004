// Tests that findings, notes and errors name their files, with the real Helm and kustomize.
import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import type { Origins } from '../../../checkers/try/trial/origins.ts';
import { resolveOptions } from '../../../checkers/try/input/options.ts';
import { runTry as runEngine } from '../../../checkers/try/run.ts';
import { runCli } from '../../cli/in-process.ts';
import { service } from '../../support/objects/workloads.ts';
import { app, configMap, object } from './objects.ts';
import { putProgramsOnPath } from './programs-on-path.ts';
import { chartFile, enterRepository } from './repository-files.ts';
import { runTry } from './run-try.ts';

putProgramsOnPath();

const lonely = (name: string) => service(name, { selector: { app: 'absent' } });
const install = (...args: string[]) => runTry(...args, '--phases', 'install');
const sourcesOf = ({ findings }) =>
  Object.fromEntries(findings.map(({ object, source }) => [object.name, source]));
/** A document of three lines. */
const filler = 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: filler}\n';

describe('the source of a finding', () => {
  it('is the file and line of a manifest, and only the file for an item of a List', async () => {
    enterRepository({
      'deploy/a.yaml': [filler, lonely('a')],
      'deploy/b.yaml': { apiVersion: 'v1', kind: 'List', items: [lonely('b')] },
      'deploy/c.yaml': object('example.com/v1', 'Widget')('c', {}, { namespace: 'other' }),
    });
    const report = await install('deploy');
    expect(sourcesOf(report)).toEqual({
      a: { file: 'deploy/a.yaml', line: 5 },
      b: { file: 'deploy/b.yaml' },
    });
    const source = { file: 'deploy/c.yaml', line: 1 };
    expect(report.notes).toMatchObject([{ source }, { source }]);
    const { stdout } = await runCli(['try', 'deploy', '--phases', 'install']);
    expect(stdout).toContain('[selector-matches-nothing]\n      at deploy/a.yaml:5\n');
    expect(stdout).toContain('[crd-is-installed]\n    at deploy/c.yaml:1\n');
  });

  it("is the owner's manifest for a Pod or a ReplicaSet", async () => {
    enterRepository({ 'web.yaml': [filler, app('web')] });
    const sources: unknown[] = [];
    const collect = (origins: Origins, { apiVersion, kind, metadata: { namespace, name } }) =>
      sources.push(origins.sourceOf({ object: { apiVersion, kind, namespace, name } }));
    await runEngine(resolveOptions({ filename: 'web.yaml' }, String), {
      onReport: async (_, trial) => {
        const snapshot = await trial.observe();
        for (const { object } of [...snapshot.list('Pod'), ...snapshot.list('ReplicaSet')])
          collect(trial.origins, object);
      },
    });
    expect(sources).toEqual(Array(2).fill({ file: 'web.yaml', line: 5 }));
  });

  it('is the template of a chart or a subchart, or the archive that has it', async () => {
    const local = { name: 'local', version: '1.0.0', repository: 'file://../local' };
    const dependencies = [{ name: 'db', version: '1.0.0', alias: 'store' }, local];
    enterRepository({
      'chart/Chart.yaml': chartFile('shop', { dependencies }),
      'chart/templates/a.yaml': [filler, lonely('a')],
      'chart/charts/database/Chart.yaml': chartFile('db'),
      'chart/charts/database/templates/b.yaml': lonely('b'),
      'packed/Chart.yaml': chartFile('packed'),
      'packed/templates/c.yaml': lonely('c'),
      'local/Chart.yaml': chartFile('local'),
      'local/templates/d.yaml': lonely('d'),
    });
    execFileSync('helm', ['package', 'packed', 'local', '-d', 'chart/charts']);
    rmSync('packed', { recursive: true });
    expect(sourcesOf(await install('chart'))).toEqual({
      a: { file: 'chart/templates/a.yaml' },
      b: { file: 'chart/charts/database/templates/b.yaml' },
      c: { file: 'chart/charts/packed-1.0.0.tgz' },
      d: { file: 'local/templates/d.yaml' },
    });
    const archive = 'chart/charts/packed-1.0.0.tgz';
    expect(sourcesOf(await install(archive))).toEqual({ c: { file: archive } });
  });

  it('is the base file of a kustomization, whose objects get no annotation', async () => {
    enterRepository({
      'base/kustomization.yaml': { resources: ['all.yaml'] },
      'base/all.yaml': [
        filler,
        app('web', { command: ['sh -c ls'] }),
        lonely('api'),
        lonely('api-2'),
      ],
      'prod/kustomization.yaml': { resources: ['../base'], namePrefix: 'p-', namespace: 'default' },
    });
    let stored = '';
    const settings = resolveOptions({ path: 'prod', phases: ['install'] }, String);
    const report = await runEngine(settings, {
      onReport: async (_, trial) => {
        stored = JSON.stringify((await trial.observe()).installed.map(({ object }) => object));
      },
    });
    expect(sourcesOf(report)).toEqual({
      'p-web': { file: 'base/all.yaml', line: 5 },
      'p-api': { file: 'base/all.yaml', line: expect.any(Number) },
      // Two documents fit this name.
      'p-api-2': { file: 'base/all.yaml' },
    });
    expect(stored).toContain('p-web');
    expect(stored).not.toContain('config.kubernetes.io');
  });
});

describe('the source of an error', () => {
  it('is the line of a rejected field, or of a syntax error', async () => {
    enterRepository({
      'deploy/a.yaml':
        'apiVersion: v1\nkind: Service\nmetadata: {name: a}\nspec:\n  ports:\n  - port: 0\n',
      'deploy/b.yaml': 'kind: Service\n\tname: b\n',
    });
    expect((await install('deploy')).errorSources).toEqual([
      { file: 'deploy/b.yaml', line: 2 },
      { file: 'deploy/a.yaml', line: 6 },
    ]);
  });

  it.each([
    ['the line that Helm names', '#\n{{ required "no name" .Values.name }}', { line: 2 }],
    ['no line for invalid output', '{{/* a\n*/}}\na: b: c\n', {}],
    ['no line for a rejected object', configMap('Invalid_Name'), {}],
  ])("is a chart's template, with %s", async (_, template, line) => {
    enterRepository({
      'chart/Chart.yaml': chartFile('shop'),
      'chart/templates/a.yaml': template,
    });
    const { errorSources, source } = await install('chart');
    expect(errorSources).toEqual([{ file: 'chart/templates/a.yaml', ...line }]);
    expect(source).toEqual({ file: 'chart/Chart.yaml' });
  });
});
