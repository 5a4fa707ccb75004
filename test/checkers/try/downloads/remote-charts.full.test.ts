// Runs `frontdesk try` on projects whose charts and dependencies are on servers on loopback.
import { mkdirSync, copyFileSync } from 'node:fs';
import { dump } from 'js-yaml';
import { runCli } from '../../../cli/in-process.ts';
import { deployment } from '../../../support/objects/workloads.ts';
import { object } from '../objects.ts';
import { chart, commit, enterRepository, git, writeFiles } from '../cases/test-repository.ts';
import { runTry } from '../run-try.ts';
import { describeWithRegistry, useHelmRepository, useRegistry } from './chart-servers.ts';

const server = useHelmRepository(['1.0.0', '1.1.0', '2.0.0']);
const cache = '--chart-cache=../cache';
const install = [cache, '--phases=install', '-n', 'default'];
const upgrade = [cache, '--phases=upgrade', '--upgrade-from-ref=main', '-n', 'default'];
const allow = () => `--download-from=${server.plainUrl}`;

const source = (kind: string, spec: object) =>
  object('source.toolkit.fluxcd.io/v1', kind)('charts', { spec });
const release = (spec: object) =>
  object('helm.toolkit.fluxcd.io/v2', 'HelmRelease')('web', { spec });
const fluxFiles = (chartSpec: object, spec: object = {}) => {
  const sourceRef = { kind: 'HelmRepository', name: 'charts' };
  return {
    'apps/a.yaml': source('HelmRepository', { url: server.plainUrl }),
    'apps/b.yaml': release({ chart: { spec: { chart: 'web', sourceRef, ...chartSpec } }, ...spec }),
  };
};
const application = (fields: object) =>
  object('argoproj.io/v1alpha1', 'Application')('web', { spec: { source: fields } });
const verdictsOf = ({ findings }) => findings.map(({ severity, rule }) => `${severity} ${rule}`);

describe('a HelmRelease with a remote chart', () => {
  it('is an error without a flag, and a warning if another workload was checked', async () => {
    const ofFlux = deployment('source-controller');
    ofFlux.metadata.labels = { 'app.kubernetes.io/part-of': 'flux' };
    enterRepository({ ...fluxFiles({ version: '1.x' }), 'apps/flux.yaml': ofFlux });
    const report = await runTry('apps', ...install);
    expect(verdictsOf(report)).toEqual(['error source-not-rendered']);
    expect(report.findings[0]).toMatchObject({
      message: expect.stringContaining(`pass --download-from ${server.plainUrl}`),
      source: { file: 'apps/b.yaml', line: 1 },
    });
    writeFiles({ 'apps/other.yaml': deployment('other') });
    expect(verdictsOf(await runTry('apps', ...install))).toEqual(['warning source-not-rendered']);
    expect(server.requests).toEqual([]);
  });

  it('is a note if it is suspended, and the run says that nothing was checked', async () => {
    enterRepository(fluxFiles({}, { suspend: true }));
    const { stdout, code } = await runCli(['try', 'apps', allow(), ...install]);
    expect(stdout).toContain('[unrendered-source-works]');
    expect(stdout).toContain('Nothing was checked: no source with a workload was rendered.');
    expect([code, server.requests]).toEqual([0, []]);
  });

  it.each([
    [{}, { values: { memory: '64MB' } }],
    [{ valuesFiles: ['values.yaml', 'values-wrong.yaml'] }, {}],
  ])('points to its own line for a wrong value: %j %j', async (chartSpec, spec) => {
    enterRepository(fluxFiles({ version: '1.x', ...chartSpec }, spec));
    expect(await runTry('apps', allow(), ...install)).toMatchObject({
      code: 1,
      errors: [expect.stringMatching(/quantities must match.*\(in web\/templates\/web\.yaml\)$/)],
      errorSources: [{ file: 'apps/b.yaml', line: 1 }],
    });
  });

  it('resolves a range once for both versions, and names the result', async () => {
    enterRepository(fluxFiles({ version: '1.x' }));
    commit(fluxFiles({ version: '1.x' }, { values: { memory: '1Gi' } }));
    const report = await runTry('apps', allow(), ...upgrade);
    expect(report).toMatchObject({ ok: true, upgrade: { restarted: [{ name: 'web' }] } });
    expect(report.coverage.checked).toContain(
      `HelmRelease default/web, with web 1.1.0 from ${server.plainUrl}`,
    );
    expect(server.requests).toEqual(['/index.yaml', '/web-1.1.0.tgz']);
  });

  it('gets a note if a range comes from the cache because its server fails', async () => {
    enterRepository(fluxFiles({ version: '1.x' }));
    await runTry('apps', allow(), ...install);
    server.intercept = (_, response) => response.writeHead(503).end();
    const { findings, notes } = await runTry('apps', allow(), ...install);
    expect(findings).toEqual([]);
    expect(notes).toContainEqual(
      expect.objectContaining({
        assumption: 'cached-chart-is-newest',
        message: expect.stringMatching(/web 1\.1\.0 .*503 Service Unavailable/),
        source: { file: 'apps/b.yaml', line: 1 },
      }),
    );
  });

  it('is an error of the upgrade if the repository lacks the version, and a warning if it fails', async () => {
    enterRepository({ ...fluxFiles({ version: '1.0.0' }), 'apps/other.yaml': deployment('other') });
    commit(fluxFiles({ version: '1.7.0' }));
    const finding = { rule: 'source-not-rendered', phase: 'upgrade' };
    expect((await runTry('apps', allow(), ...upgrade)).findings).toMatchObject([
      {
        ...finding,
        severity: 'error',
        message: expect.stringMatching(/1\.7\.0 .* does not exist/),
      },
    ]);
    server.intercept = (_, response) => response.writeHead(404).end();
    expect((await runTry('apps', allow(), ...upgrade)).findings).toMatchObject([
      { ...finding, severity: 'warning' },
    ]);
  });

  it('warns if the old version cannot be pulled', async () => {
    enterRepository(fluxFiles({ version: '0.9.0' }));
    commit(fluxFiles({ version: '1.0.0' }));
    expect(verdictsOf(await runTry('apps', allow(), ...upgrade))).toEqual([
      'warning upgrade-not-checked',
    ]);
  });
});

describe("a chart's dependency", () => {
  const umbrella = (version: string, name = 'shop') => ({
    [`${name}/Chart.yaml`]: dump({
      apiVersion: 'v2',
      name,
      version: '1.0.0',
      dependencies: [{ name: 'web', alias: 'front', version, repository: server.plainUrl }],
    }),
  });
  const vendor = (version: string) => {
    mkdirSync('shop/charts');
    copyFileSync(server.archiveOf(version), `shop/charts/web-${version}.tgz`);
  };

  it('is an error at its line without a flag', async () => {
    enterRepository(umbrella('1.0.0'));
    expect(await runTry('shop', ...install)).toMatchObject({
      findings: [
        {
          rule: 'source-not-rendered',
          severity: 'error',
          message: expect.stringContaining(`pass --download-from ${server.plainUrl}`),
          source: { file: 'shop/Chart.yaml', line: 5 },
        },
      ],
      errors: [expect.stringContaining('run: helm dependency build shop')],
      errorSources: [{ file: 'shop/Chart.yaml', line: 5 }],
    });
    expect(server.requests).toEqual([]);
  });

  it('is pulled for both versions, and nothing is written to the project', async () => {
    const lock = { dependencies: [{ name: 'web', version: '1.0.0' }] };
    enterRepository({ ...umbrella('1.x'), 'shop/Chart.lock': lock });
    commit(umbrella('2.0.0'));
    const { findings, coverage } = await runTry('shop', allow(), ...upgrade);
    expect(findings).toMatchObject([
      {
        rule: 'source-not-rendered',
        message: expect.stringContaining('the lock file does not have 2.0.0'),
      },
      {
        rule: 'immutable-field',
        message: expect.stringContaining('(in shop/charts/front/templates/web.yaml)'),
        source: { file: 'shop/Chart.yaml', line: 5 },
      },
    ]);
    expect(coverage.checked).toContain(`the dependency web 1.0.0 from ${server.plainUrl}`);
    expect(git('status', '--porcelain', '--ignored')).toBe('');
  });

  it('is resolved once for all cases, also below a local dependency', async () => {
    const local = { dependencies: [{ name: 'base', version: '*', repository: 'file://../base' }] };
    enterRepository({ ...umbrella('1.x', 'base'), ...chart('shop', local) });
    const { stdout } = await runCli(['try', 'base', 'shop', allow(), '--parallel=1', ...install]);
    expect(stdout.match(/Passed: 1 workload ready/g)).toHaveLength(2);
    expect(server.requests).toEqual(['/index.yaml', '/web-1.1.0.tgz']);
  });

  it('replaces an outdated archive, or else gives a warning', async () => {
    enterRepository(umbrella('2.0.0'));
    vendor('1.0.0');
    expect(verdictsOf(await runTry('shop', ...install))).toEqual(['warning source-not-rendered']);
    expect(await runTry('shop', allow(), ...install)).toMatchObject({ ok: true, findings: [] });
  });

  it('needs no lock for the old version, and its untracked archive is no change', async () => {
    const worker = (app: string) => ({
      'shop/templates/worker.yaml': { ...deployment(app), metadata: { name: 'worker' } },
    });
    enterRepository({ ...umbrella('1.0.0'), ...worker('one') });
    commit(worker('two'));
    vendor('1.0.0');
    writeFiles({ 'shop/Chart.lock': { dependencies: [{ name: 'web', version: '1.0.0' }] } });
    expect(verdictsOf(await runTry('shop', ...upgrade))).toEqual(['error immutable-field']);
    expect((await runTry('shop', '--changed-since=HEAD')).note).toContain('unchanged since HEAD');
    expect(server.requests).toEqual([]);
  });
});

describeWithRegistry('a chart in an OCI registry', () => {
  const registry = useRegistry(server, ['1.0.0', '2.0.0']);

  it("is upgraded when an OCIRepository's tag changes", async () => {
    const tagged = (tag: string) => ({
      'apps/a.yaml': source('OCIRepository', { url: `${registry.url}/web`, ref: { tag } }),
    });
    const chartRef = { kind: 'OCIRepository', name: 'charts' };
    enterRepository({ ...tagged('1.0.0'), 'apps/b.yaml': release({ chartRef }) });
    commit(tagged('2.0.0'));
    expect((await runTry('apps', '--download', ...upgrade)).findings).toMatchObject([
      { rule: 'immutable-field', source: { file: 'apps/b.yaml', line: 1 } },
    ]);
  });

  it("is rendered for Argo CD's chart, whose URL has no scheme", async () => {
    const helm = { valueFiles: ['values-wrong.yaml'] };
    const fields = {
      repoURL: `${registry.host}/charts`,
      chart: 'web',
      targetRevision: '1.*',
      helm,
    };
    enterRepository({ 'app.yaml': application(fields) });
    expect(await runTry('app.yaml', `--download-from=${registry.url}`, ...install)).toMatchObject({
      errors: [expect.stringContaining('quantit')],
      errorSources: [{ file: 'app.yaml', line: 1 }],
    });
  });
});
