// Sends each fixture through each way of deploying it, and through both `validate` and `try`.
import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { inspect } from 'node:util';
import { tryInstall } from '../../../checkers/index.ts';
import { runCli } from '../../cli/in-process.ts';
import { useFiles } from '../../support/use-files.ts';
import { putProgramsOnPath } from '../try/programs-on-path.ts';
import { validate } from '../validate/check.ts';

putProgramsOnPath();

type Files = Record<string, string | object>;

const mark = 'Zq8v Tr4mm';
const anyMark = /Zq8v|WnE4diBUcjRtbQ/i;
const source = 'app/charts/web';
const sourceRef = { kind: 'GitRepository', name: 'flux-system' };

const delivery = (apiVersion: string, kind: string, spec: object): Files => ({
  'cluster/web.yaml': { apiVersion, kind, metadata: { name: 'web', namespace: 'default' }, spec },
});
const application = (path: string): Files =>
  delivery('argoproj.io/v1alpha1', 'Application', {
    source: { repoURL: 'https://git.invalid/shop.git', path },
    destination: { namespace: 'default' },
  });
const helmRelease = (spec: object = {}): Files =>
  delivery('helm.toolkit.fluxcd.io/v2', 'HelmRelease', {
    interval: '1m',
    chart: { spec: { chart: source, sourceRef } },
    ...spec,
  });
const helmCharts = { 'app/kustomization.yaml': 'helmCharts: [{name: web, releaseName: web}]' };

/** `asksCluster` is false if the route applies the output of `helm template`. */
const chartRoutes = [
  { route: 'alone', path: source, files: {}, asksCluster: true },
  { route: 'in helmCharts', path: 'app', files: helmCharts, asksCluster: false },
  { route: 'under Flux', path: 'cluster', files: helmRelease(), asksCluster: true },
  {
    route: 'post-rendered by Flux',
    path: 'cluster',
    files: helmRelease({ commonMetadata: { labels: { team: 'shop' } } }),
    asksCluster: true,
  },
  { route: 'under Argo CD', path: 'cluster', files: application(source), asksCluster: false },
  {
    route: 'in helmCharts under Argo CD',
    path: 'cluster',
    files: { ...helmCharts, ...application('app') },
    asksCluster: false,
  },
];

const kustomizationRoutes = [
  { route: 'alone', path: source, files: {} },
  {
    route: 'under Flux',
    path: 'cluster',
    files: delivery('kustomize.toolkit.fluxcd.io/v1', 'Kustomization', {
      interval: '1m',
      prune: true,
      path: source,
      sourceRef,
    }),
  },
  { route: 'under Argo CD', path: 'cluster', files: application(source) },
];

const configMap = (name: string, label = 'a'): string =>
  `apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: ${name}\n  labels:\n    a: ${label}\n`;

const chart = (template: string): Files => ({
  [`${source}/Chart.yaml`]: 'apiVersion: v2\nname: web\nversion: 1.0.0',
  [`${source}/values.yaml`]: `dsn: ${mark}\npassword: ${mark}`,
  [`${source}/templates/secret.yaml`]:
    'apiVersion: v1\nkind: Secret\nmetadata: {name: db}\nstringData:\n  dsn: {{ .Values.dsn }}',
  [`${source}/templates/map.yaml`]: template,
});

const kustomization = (resource: string, literal = 'A=b'): Files => ({
  [`${source}/kustomization.yaml`]: `namespace: default
resources: [map.yaml]
generatorOptions: {disableNameSuffixHash: true}
secretGenerator: [{name: db, literals: [DSN=${mark}, ${literal}]}]`,
  [`${source}/map.yaml`]: resource,
});

/** Each output format is made from these reports, or from the error. */
async function runBoth(path: string) {
  const validated = await validate();
  const tried = await tryInstall({ path, phases: [] }).catch((error: unknown) => ({
    ok: false,
    objects: [],
    error,
  }));
  expect(inspect([validated, tried], { depth: null })).not.toMatch(anyMark);
  return { validated, tried };
}

async function expectObjects(path: string, names: readonly string[]): Promise<void> {
  const { validated, tried } = await runBoth(path);
  expect([validated, tried]).toMatchObject([
    { ok: true, diagnostics: [] },
    { ok: true, errors: [] },
  ]);
  const applied = tried.objects.filter(({ name }) => !name.startsWith('sh.helm.release.'));
  const own = applied.filter(({ apiVersion }) => apiVersion === 'v1');
  expect(own.map(({ name }) => name).sort()).toEqual(names);
  expect(validated.counts.objects).toBe(applied.length);
}

async function expectFailure(path: string, reason: string): Promise<void> {
  for (const report of Object.values(await runBoth(path))) {
    expect(report.ok).toBe(false);
    expect(inspect(report, { depth: null })).toContain(reason);
  }
}

describe.each(chartRoutes)('a chart $route', ({ path, files, asksCluster }) => {
  it('has the same objects in both commands, and finds the CRDs of its cluster', async () => {
    const crd = `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Widget, plural: widgets}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]`;
    const hasCluster = path === 'cluster';
    const template = `{{ if .Capabilities.APIVersions.Has "example.com/v1" }}\n${configMap('widgets')}{{ end }}`;
    useFiles({ ...files, ...chart(template), ...(hasCluster && { 'cluster/crd.yaml': crd }) });
    await expectObjects(path, hasCluster ? ['db', 'widgets'] : ['db']);
  });

  it(`${asksCluster ? 'does not find' : 'finds'} a removed API in a packed subchart`, async () => {
    useFiles({
      ...files,
      ...chart(configMap('settings', '{{ .Capabilities.KubeVersion.GitVersion | trunc 2 }}')),
      'old/Chart.yaml': 'apiVersion: v2\nname: old\nversion: 1.0.0',
      'old/templates/budget.yaml': `{{ $api := "policy/v1beta1" }}{{ if .Capabilities.APIVersions.Has $api }}
{apiVersion: policy/v1beta1, kind: PodDisruptionBudget, metadata: {name: web}}
{{ end }}`,
    });
    execFileSync('helm', ['package', 'old', '-d', `${source}/charts`]);
    rmSync('old', { recursive: true });
    await (asksCluster
      ? expectObjects(path, ['db', 'settings'])
      : expectFailure(path, 'policy/v1beta1'));
  });

  it.each([
    ['an invalid field', configMap('settings', '{{ .Values.dsn }}'), 'labels'],
    ['a failure of Helm', '{{ include .Values.password . }}', 'no template'],
  ])("fails for %s, without its Secret's value", async (_case, template, reason) => {
    useFiles({ ...files, ...chart(template) });
    await expectFailure(path, reason);
  });
});

describe.each(kustomizationRoutes)('a kustomization $route', ({ path, files }) => {
  it('has the same objects in both commands', async () => {
    useFiles({ ...files, ...kustomization(configMap('settings')) });
    await expectObjects(path, ['db', 'settings']);
  });

  it.each([
    ['an invalid field', kustomization(configMap('settings', mark)), 'labels'],
    ['a malformed literal', kustomization(configMap('settings'), 'HOST'), 'literal'],
  ])("fails for %s, without its Secret's value", async (_case, fixture, reason) => {
    useFiles({ ...files, ...fixture });
    await expectFailure(path, reason);
  });
});

it("a failed build shows no value of a Secret in a delivery's patch", async () => {
  const patch = `{kind: Secret, stringData: {values.yaml: "dsn: ${mark}"}}`;
  useFiles({
    [`${source}/map.yaml`]: configMap('settings'),
    ...delivery('kustomize.toolkit.fluxcd.io/v1', 'Kustomization', {
      interval: '1m',
      prune: true,
      path: source,
      sourceRef,
      patches: [{ patch }],
    }),
  });
  await expectFailure('cluster', 'patch');
});

it.each(['text', 'json', 'junit', 'sarif', 'github'])(
  "-o %s has no Secret's value",
  async (format) => {
    useFiles(kustomization(configMap('settings'), 'HOST'));
    for (const command of ['validate', 'try']) {
      const { stdout, stderr } = await runCli([command, source, '-o', format]);
      expect(stdout + stderr).toContain('literal');
      expect(stdout + stderr).not.toMatch(anyMark);
    }
  },
);
