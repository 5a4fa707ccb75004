import { existsSync, symlinkSync } from 'node:fs';
import { chart, enterRepository, writeFiles } from './cases/test-repository.ts';
import { install, kustomization } from './helm-charts-project.ts';
import { putProgramsOnPath } from './programs-on-path.ts';

putProgramsOnPath();

/** The renderer of `helmCharts` confines its paths itself, as it must for an Argo CD source. */
const withoutEarlyRefusal = '--confine-to-repository=false';

describe('an entry of helmCharts', () => {
  const inline = { valuesInline: { name: 'inline' } };
  // The results are those of `kustomize build --enable-helm` 5.8.1.
  const replacing = { ...inline, valuesMerge: 'replace' };
  it.each([
    [{ valuesFile: '../values.yaml' }, 'charts', ['values.yaml']],
    [{ valuesFile: 'link.yaml' }, 'charts', ['app/link.yaml']],
    [{ additionalValuesFiles: ['../values.yaml'] }, 'charts', ['values.yaml']],
    [{ valuesFile: '../values.yaml', ...replacing }, 'charts', []],
    [inline, '../charts', ['charts/web/values.yaml']],
    [replacing, '../charts', []],
  ])('applies the load restrictor to %j with a chart in %s', async (entry, chartHome, refused) => {
    enterRepository({
      ...chart('app/charts/web'),
      ...chart('charts/web'),
      ...kustomization(entry, { helmGlobals: { chartHome } }),
      'values.yaml': { name: 'file' },
    });
    symlinkSync('../values.yaml', 'app/link.yaml');
    expect(await install()).toMatchObject({
      code: refused.length,
      errors: refused.map((it) => expect.stringContaining(`'${it}' is not in or below 'app'`)),
    });
  });

  it.each([
    [{ releaseName: '--output-dir=written' }, 'is no name for a release'],
    [{ releaseName: null, nameTemplate: '{{ env "HOME" }}' }, 'nameTemplate is not evaluated'],
    [{ name: 'link' }, 'leads out of the repository'],
  ])('does not give %j to Helm', async (entry, reason) => {
    enterRepository({ ...chart('app/charts/web'), ...kustomization(entry) });
    writeFiles(chart('../outside'));
    symlinkSync('../../../outside', 'app/charts/link');
    const report = await install(withoutEarlyRefusal);
    expect(report.notRendered).toMatchObject([{ reason: expect.stringContaining(reason) }]);
    expect(report.objects).toEqual([]);
    expect(existsSync('written')).toBe(false);
  });

  it('reads no values file outside the repository, even if the load restrictor allows it', async () => {
    const entry = { valuesFile: 'link.yaml', ...replacing };
    enterRepository({ ...chart('app/charts/web'), ...kustomization(entry) });
    writeFiles({ '../outside.yaml': { name: 'private' } });
    symlinkSync('../../outside.yaml', 'app/link.yaml');
    expect(await install(withoutEarlyRefusal)).toMatchObject({
      errors: [expect.stringContaining('app/link.yaml leads out of the repository')],
      objects: [],
    });
  });
});
