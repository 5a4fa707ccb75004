// The details in which `try` follows Flux and Helm, and its limits. The full tier runs this file with
// Helm 3 and Helm 4.
import { execFileSync } from 'node:child_process';
import { symlinkSync, truncateSync } from 'node:fs';
import { putProgramsOnPath } from '../programs-on-path.ts';
import {
  chart,
  configMap,
  enterRepository,
  writeFiles,
  type Files,
} from '../cases/test-repository.ts';
import { runTry } from '../run-try.ts';
import { helmRelease, kustomization, source, sourceRef, withSpec } from './flux-objects.ts';

putProgramsOnPath();

const enterCluster = (files: Files, spec = {}) =>
  enterRepository({
    ...chart('web'),
    'cluster/source.yaml': source,
    'cluster/apps.yaml': kustomization('apps', spec),
    ...files,
  });
const release = (spec = {}) => ({ 'apps/web.yaml': helmRelease('web', 'web', spec) });
const flux = (version: string, spec = {}) => ({
  'cluster/flux.yaml': withSpec('fluxcd.controlplane.io/v1', 'FluxInstance')('flux', {
    distribution: { version },
    ...spec,
  }),
});
const pod = (container = {}, metadata = {}) =>
  withSpec('v1', 'Pod')(
    'web',
    { containers: [{ name: 'web', image: 'web:1', ...container }] },
    metadata,
  );

/** Resolves to the errors and the findings, as one text. */
async function install(path = 'cluster', ...args: string[]): Promise<string> {
  const { errors, lines } = await runTry(path, '--phases=install', ...args);
  return [...errors, ...lines].join('\n');
}

describe('spec.images of a Kustomization', () => {
  it.each([
    ['2.8.x', 'web:2'],
    ['2.9.x', 'mirror/web:2'],
  ])('with Flux %s and an entry of the same name gives %s', async (version, image) => {
    enterCluster(
      {
        ...flux(version),
        // The server quotes the image, because it is no valid label value.
        'apps/web.yaml': pod({}, { labels: { image: 'web:1' } }),
        'apps/fields.yaml': { images: [{ kind: 'Pod', path: 'metadata/labels/image' }] },
        'apps/kustomization.yaml': {
          resources: ['web.yaml'],
          configurations: ['fields.yaml'],
          images: [{ name: 'web', newName: 'mirror/web' }],
        },
      },
      { images: [{ name: 'web', newTag: '2' }] },
    );
    expect(await install()).toContain(`"${image}"`);
  });
});

describe('a HelmRelease', () => {
  it.each([
    [['{{ .Values.database.name }}'], /^$/],
    [['prometheus-metrics'], /prometheus-metrics/],
    [['{{ .Values.database.name }}', 'prometheus-metrics'], /prometheus-metrics/],
  ])('with the port names %j is excused only for a substitute', async (names, result) => {
    const ports = names.map((name, index) => ({ name, containerPort: 80 + index }));
    enterCluster(
      {
        ...release({ values: { database: { name: '${DB}' } } }),
        'web/templates/all.yaml': pod({ ports }),
      },
      { postBuild: { substituteFrom: [{ kind: 'Secret', name: 'vars' }] } },
    );
    expect(await install()).toMatch(result);
  });

  it.each([
    [{}, /^$/],
    [{ reconcileStrategy: 'Revision' }, /"1\.0\.0\+[\da-f]{12}"/],
    [{ valuesFiles: ['web/values.yaml'] }, /"1\.0\.0\+1"/],
  ])("with %j has Flux's chart version", async (fields, result) => {
    enterCluster({
      ...release({ chart: { spec: { chart: 'web', sourceRef, ...fields } } }),
      'web/templates/all.yaml': pod({}, { labels: { version: '{{ .Chart.Version }}' } }),
    });
    expect(await install()).toMatch(result);
  });

  it.each([
    [false, /"1\.0\.0\+[\da-f]{12}"/],
    [true, /^$/],
  ])("has Flux's OCI chart version with DisableChartDigestTracking=%j", async (value, result) => {
    const path = '/spec/template/spec/containers/0/args/-';
    const flag = `--feature-gates=DisableChartDigestTracking=${value}`;
    const patch = JSON.stringify([{ op: 'add', path, value: flag }]);
    enterCluster({
      ...flux('2.7.x', {
        kustomize: { patches: [{ target: { name: 'helm-controller' }, patch }] },
      }),
      ...release({ chart: undefined, chartRef: { kind: 'OCIRepository', name: 'web' } }),
      'apps/chart.yaml': withSpec('source.toolkit.fluxcd.io/v1', 'OCIRepository')('web', {
        url: 'oci://127.0.0.1:1/web',
        ref: { tag: '1.0.0' },
      }),
      'web/templates/all.yaml': pod({}, { labels: { version: '{{ .Chart.Version }}' } }),
    });
    expect(await install('cluster', '--source=default/web=web')).toMatch(result);
  });

  it.each([
    ['a:1,b:1', false, /key that has no value/],
    ['a:1,name=Other', false, /"Other" is invalid/],
    ['a:1,b:1', true, /^$/],
  ])('reads the targetPath value %j with literal: %j', async (brokers, literal, result) => {
    const valuesFrom = [
      { kind: 'ConfigMap', name: 'v', valuesKey: 'brokers', targetPath: 'brokers', literal },
    ];
    enterCluster({ ...release({ valuesFrom }), 'apps/v.yaml': configMap('v', { brokers }) });
    expect(await install()).toMatch(result);
  });

  it('is applied server-side for Flux 2.x, or the report says that Helm 3 cannot', async () => {
    enterCluster({
      ...release(),
      ...flux('2.x'),
      'web/templates/all.yaml': pod({ env: [{ name: 'A' }, { name: 'A' }] }),
    });
    const isHelm3 = execFileSync('helm', ['version', '--short']).toString().startsWith('v3');
    const { errors, coverage } = await runTry('cluster', '--phases=install');
    expect([...errors, ...coverage.notChecked].join()).toContain(
      isHelm3 ? 'install Helm 4' : 'duplicate entries',
    );
  });

  it.each([
    ['2.8.x', /a b/],
    ['2.9.x', /^$/],
  ])('has its hooks post-rendered as by Flux %s', async (version, result) => {
    const patches = [
      { target: { kind: 'ConfigMap' }, patch: '[{"op": "remove", "path": "/data"}]' },
    ];
    const metadata = { name: 'hook', annotations: { 'helm.sh/hook': 'pre-install' } };
    enterCluster({
      ...release({ postRenderers: [{ kustomize: { patches } }] }),
      ...flux(version),
      'web/templates/hook.yaml': configMap('hook', { 'a b': '' }, { metadata }),
    });
    expect(await install()).toMatch(result);
  });

  it('keeps its claim if its chart is renamed with InPlaceUpdate', async () => {
    const claim = withSpec('v1', 'PersistentVolumeClaim')('data', {
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage: '1Gi' } },
    });
    enterCluster({
      ...release({ upgrade: { chartNameChangeStrategy: 'InPlaceUpdate' } }),
      'web/templates/claim.yaml': claim,
    });
    writeFiles(chart('web', { name: 'renamed' }));
    expect((await runTry('cluster', '--base=main')).upgrade.deleted).toEqual([]);
  });

  it('fails if its oci:// HelmRepository lacks type: oci', async () => {
    enterCluster({
      ...release({
        chart: { spec: { chart: 'web', sourceRef: { kind: 'HelmRepository', name: 'r' } } },
      }),
      'apps/r.yaml': withSpec('source.toolkit.fluxcd.io/v1', 'HelmRepository')('r', {
        url: 'oci://127.0.0.1:1/charts',
      }),
    });
    expect(await install()).toContain('type: oci');
  });
});

describe('a Kustomization', () => {
  it('does not find a symbolic link', async () => {
    enterCluster({
      'apps/kustomization.yaml': { resources: ['a.yaml'] },
      'a.yaml': configMap('a'),
    });
    symlinkSync('../a.yaml', 'apps/a.yaml');
    expect(await install()).toContain('Flux does not find apps/a.yaml');
  });

  it('that delivers itself without end is an error', async () => {
    const withVariable = (p: string) => ({ path: 'apps', postBuild: { substitute: { p } } });
    enterCluster(
      { 'apps/a.yaml': kustomization('k-${p}', withVariable('${p}a')) },
      withVariable('a'),
    );
    expect(await install()).toContain('is nested in 16 other deliveries');
  });

  it.each([
    ['${v//a/${v//a/${v//a/${v//a/${v}}}}}', /postBuild exceeds its limit/],
    ['${v##*a*a*a*a*a*a*a*a*a*a*b}', /^$/],
  ])('with the expression %s ends', async (a, result) => {
    enterCluster(
      { 'apps/a.yaml': configMap('a', { a }) },
      { postBuild: { substitute: { v: 'a'.repeat(100) } } },
    );
    expect(await install()).toMatch(result);
  });
});

describe('a chart', () => {
  const needing = (version: string) => ({
    dependencies: [{ name: 'db', version, repository: 'file://../db' }],
  });

  it.each([
    ['=> 1.0.0', '1.0.0', /^$/],
    ['2.x', '2.0.0', /its version 1.0.0 is not in the range 2.x/],
    ['1.0.0', '0.9.0', /the lock file does not have 1.0.0/],
  ])(
    'that needs %s and locks %s is judged as by helm dependency build',
    async (range, locked, result) => {
      enterRepository({
        ...chart('web', needing(range)),
        'web/Chart.lock': needing(locked),
        ...chart('db'),
        'db/values.yaml': { name: 'db' },
      });
      expect(await install('web', '--release-name=web', '-n', 'default')).toMatch(result);
    },
  );

  it.each([
    ['exceeds the limit of 100 MiB', () => truncateSync('web/values.yaml', 101 * 2 ** 20)],
    ['pipe is not a regular file', () => execFileSync('mkfifo', ['web/pipe'])],
  ])('is refused as an archive: %s', async (reason, spoil) => {
    enterRepository(chart('web'));
    spoil();
    execFileSync('tar', ['czf', 'web.tgz', 'web']);
    expect(await install('web.tgz')).toContain(reason);
  });
});
