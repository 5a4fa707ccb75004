import { rmSync } from 'node:fs';
import { tryRepository } from '../../../../checkers/try/cases/run-repository.ts';
import { helmRelease, source, url } from '../gitops/flux-objects.ts';
import { putProgramsOnPath } from '../programs-on-path.ts';
import { runTry } from '../run-try.ts';
import { chart, configMap, enterRepository, git, writeFiles } from './test-repository.ts';

putProgramsOnPath();

const optional = (data: object, value = 'extra') =>
  `{{- if .Values.${value} }}\n${JSON.stringify(configMap('extra', data))}\n{{- end }}\n`;

const files = {
  ...chart('charts/web'),
  'charts/web/templates/extra.yaml': optional({}),
  'charts/web/values-production.yaml': { extra: true },
};
const change = {
  'charts/web/templates/extra.yaml': optional({ a: 'b' }),
  'charts/web/values-production.yaml': { extra: true, name: 'production' },
};
const check = async (project = 'charts/web', ...args: string[]) =>
  (await runTry(project, '--base=main', '--phases=upgrade', ...args)).lines;

describe("try --base with a chart's files", () => {
  it('reports a template and a values file that no case renders, until eachValues does', async () => {
    enterRepository(files);
    writeFiles(change);
    expect(await check()).toEqual([
      expect.stringMatching(/^upgrade-not-checked: .*extra.yaml has changed.* sets extra to the/),
      expect.stringMatching(/^upgrade-not-checked: .*production.yaml has changed.* eachValues/),
    ]);
    const { cases } = await tryRepository({
      paths: 'charts/*',
      base: 'main',
      eachValues: 'values*.yaml',
      phases: ['upgrade'],
    });
    expect(cases.map(({ report }) => report.findings)).toEqual([[], []]);
  });

  it('fails for a template that is not rendered, unless the caller has not named its chart', async () => {
    enterRepository({ ...files, ...chart('charts/api') });
    writeFiles({ ...change, 'charts/api/values.yaml': { name: 'api' } });
    expect(await runTry('charts/web', '--base=main', '--phases=upgrade')).toMatchObject({
      code: 1,
    });
    expect(await runTry('charts/api', '--base=main', '--phases=upgrade')).toMatchObject({
      code: 0,
      findings: [{ unrequested: true }, { unrequested: true }],
    });
  });

  it('reports such a template in the chart of a HelmRelease', async () => {
    const release = helmRelease('web', 'charts/web', { interval: '5m' });
    enterRepository({ ...files, 'cluster/source.yaml': source, 'cluster/web.yaml': release });
    git('remote', 'add', 'origin', url);
    writeFiles({
      'charts/web/templates/extra.yaml': optional({ a: 'b' }),
      'charts/web/templates/all.yaml': configMap('web'),
    });
    expect(await check('cluster')).toEqual([expect.stringContaining('extra.yaml has changed')]);
  });

  it('lets the old version account for a deleted template, but not for a changed one', async () => {
    enterRepository(files);
    rmSync('charts/web/templates/all.yaml');
    writeFiles({ 'charts/web/templates/extra.yaml': optional({}, 'etxra') });
    expect(await check('charts/web', '--set=extra=true')).toEqual([
      expect.stringContaining('extra.yaml has changed'),
    ]);
  });

  it('passes a change to documents, tests and scripts', async () => {
    enterRepository(files);
    writeFiles({
      'charts/web/README.md': 'Web',
      'charts/web/templates/NOTES.txt': 'Installed.',
      'charts/web/unittests/web_test.yaml': { suite: 'web' },
      'charts/web/hack/sync.sh': 'true',
    });
    expect(await check()).toEqual([]);
  });
});
