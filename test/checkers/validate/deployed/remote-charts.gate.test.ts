import { useFiles } from '../../../support/use-files.ts';
import { useHelmRepository } from '../../try/downloads/chart-servers.ts';
import { check, validate } from '../check.ts';

describe('a remote chart', () => {
  const repository = useHelmRepository(['1.0.0']);
  const allowed = (): object => ({ downloadFrom: repository.plainUrl });

  const release = (values: string, chart = 'version: 1.0.0'): object => ({
    'web.yaml': `apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: web}
spec:
  chart: {spec: {chart: web, ${chart}, sourceRef: {kind: HelmRepository, name: charts}}}
  values: {${values}}
`,
    'source.yaml': `apiVersion: source.toolkit.fluxcd.io/v1
kind: HelmRepository
metadata: {name: charts}
spec: {url: "${repository.plainUrl}"}
`,
  });
  const application = (): object => ({
    'web.yaml': `apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: web}
spec:
  source:
    {repoURL: "${repository.plainUrl}", chart: web, targetRevision: 1.0.0,
     helm: {valuesObject: {memory: 1GB}}}
`,
  });
  const parent = (version = '1.0.0'): object => ({
    'shop/Chart.yaml': `apiVersion: v2\nname: shop\nversion: 1.0.0\ndependencies:\n- {name: web, version: ${version}, repository: "${repository.plainUrl}"}`,
    'shop/values.yaml': 'web:\n  memory: 1GB',
  });
  const entry = (version = '1.0.0'): object => ({
    'kustomization.yaml': `helmCharts:\n- {name: web, version: ${version}, repo: "${repository.plainUrl}",\n   valuesInline: {memory: 1GB}}`,
  });

  it.each([
    ['a value of a HelmRelease', () => release('memory: 1GB'), 'web.yaml:6 invalid-value'],
    ['a value of an Application', application, 'web.yaml:7 invalid-value'],
    ['a value of its parent', () => parent(), 'shop/values.yaml:2 invalid-value'],
    ['a value of helmCharts', () => entry(), 'kustomization.yaml:3 invalid-value'],
    [
      'its own files',
      () => release('', 'version: 1.0.0, valuesFiles: [values-wrong.yaml]'),
      'web.yaml:5 invalid-value',
    ],
    [
      'the version of a HelmRelease',
      () => release('', 'version: 9.0.0'),
      'web.yaml:5 build-failed',
    ],
    ['the version of a dependency', () => parent('9.0.0'), 'shop/Chart.yaml:5 build-failed'],
    ['the version of helmCharts', () => entry('9.0.0'), 'kustomization.yaml:2 build-failed'],
  ])('with a mistake in %s has an error in the repository', async (_case, files, expected) => {
    useFiles(files());
    const report = await validate(allowed());
    const errors = report.diagnostics.filter(({ severity }) => severity === 'error');
    expect(errors.map((it) => `${it.file}:${it.range?.line} ${it.code}`)).toEqual([expected]);
    expect(report.errors).toEqual([]);
    expect(JSON.stringify(report)).not.toMatch(/frontdesk-validate-|\.tgz/);
  });

  it('is pulled only on request, and only once', async () => {
    useFiles(release('memory: 1Gi'));
    expect((await validate()).notRendered).toMatchObject([{ cause: 'remote' }]);
    // Plain HTTP needs a prefix.
    expect(await check({ download: true })).toEqual(['web.yaml:5 not-built warning']);
    expect(repository.requests).toEqual([]);
    await validate(allowed());
    repository.requests = [];
    expect(await validate(allowed())).toMatchObject({ diagnostics: [], counts: { charts: 1 } });
    expect(repository.requests).toEqual([]);
  });

  it('cannot be permitted by the settings file', async () => {
    useFiles({ ...release(''), '.frontdesk.yaml': { validate: allowed() } });
    await expect(validate()).rejects.toThrow(/downloadFrom/);
    expect(repository.requests).toEqual([]);
  });

  it('fails the run if its server does not answer', async () => {
    useFiles(release(''));
    repository.intercept = (request) => request.socket.destroy();
    expect(await validate(allowed())).toMatchObject({
      diagnostics: [],
      errors: [expect.stringContaining('could not be pulled')],
    });
  });
});
