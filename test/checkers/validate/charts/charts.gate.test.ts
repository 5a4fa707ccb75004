import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { runHelmTemplate } from '../../../../checkers/repository/helm/helm-template.ts';
import { runCli } from '../../../cli/in-process.ts';
import { startBackend } from '../../../support/mock-servers/backend-server.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { useFiles } from '../../../support/use-files.ts';
import { putProgramsOnPath } from '../../try/programs-on-path.ts';
import { chart, check, edit, validate } from '../check.ts';

putProgramsOnPath();

const [values, helpers, pod, service] = [
  'web/values.yaml',
  'web/templates/_helpers.tpl',
  'web/templates/pod.yaml',
  'web/templates/service.yaml',
];
const notBuilt = 'web/Chart.yaml:1 not-built warning';
const ci = 'web/ci/a-values.yaml';
const namespace = { 'namespace.yaml': '{apiVersion: v1, kind: Namespace, metadata: {name: a}}' };

describe('a mistake in a chart', () => {
  it('is not reported for a valid chart, whose objects count once for all cases', async () => {
    useFiles({ ...chart, [ci]: 'type: NodePort', 'web/ci/b-values.yaml': '' });
    expect(await validate()).toMatchObject({
      ok: true,
      diagnostics: [],
      counts: { objects: 2, charts: 1, chartTemplates: 0 },
    });
  });

  it.each([
    [pod, '  containers:', '  container:', 8, 'unknown-field'],
    [pod, 'nindent 8', 'nindent 6', 16, 'unknown-field'],
    [pod, 'nindent 4', 'nindent 2', 6, 'unknown-field'],
    [pod, ' | quote', '', 13, 'wrong-type'],
    [pod, '| quote', '| qoute', 13, 'build-failed'],
    [helpers, '.Release.Name', '.Releas.Name', 2, 'build-failed'],
    [pod, '.Values.image.tag', '.Values.imgae.tag', 10, 'build-failed'],
    [pod, '      env:', '       env:', 11, 'syntax'],
    [pod, '.Values.image.tag', '.values.image.tag', 10, 'build-failed'],
    [pod, 'toYaml .', 'toYaml .Values.resources', 16, 'build-failed'],
    [pod, 'nindent 4', 'indent 4', 6, 'syntax'],
    [
      pod,
      'name: web',
      'name: {{ .Release.name }}\n{{- if .Values.a }}{{ end }}',
      9,
      'missing-field',
    ],
    [service, '{{ .Values.type }}', '{ { .Values.type } }', 6, 'syntax'],
    [helpers, 'tier: front', 'tier: front end', 6, 'invalid-value'],
    [values, 'type: ClusterIP', 'type: Loadbalancer', 5, 'invalid-value'],
    [values, 'memory: 1Gi', 'memory: 1GB', 9, 'invalid-value'],
    [values, '  limits:', '  limts:', 8, 'unknown-field'],
    [values, 'port: 80', 'port: 80: 80', 6, 'syntax'],
  ])('in %s, with "%s" as "%s", is at line %i', async (file, from, to, line, code) => {
    useFiles(edit(chart, file, from, to));
    const found = await check({ paths: file });
    expect(found).toContain(`${file}:${line} ${code}`);
    expect(found.filter((it) => !it.startsWith(file))).toEqual([]);
  });

  it('in the text of a name helper is at that helper', async () => {
    useFiles(edit(chart, helpers, '%s-web', '%s_web'));
    expect(await check()).toEqual([`${helpers}:2 invalid-value`]);
  });

  it('in a values file names the template, and shows no other value', async () => {
    useFiles({ ...chart, [ci]: 'password: battery-staple\ntype: Loadbalancer\n' });
    const { code, stdout } = await runCli(['validate', '.']);
    expect(code).toBe(1);
    expect(stdout).toContain(`${ci}:2:7: error: spec.type of Service web must be`);
    expect(stdout).toContain(`did you mean "LoadBalancer"?\n  through ${service}:6\n`);
    expect(stdout).not.toContain('battery-staple');
  });

  it('in the syntax of a values file does not show the line above it', async () => {
    useFiles({ ...chart, [ci]: 'password: battery-staple\nport: 80: 80\n' });
    const report = await validate();
    expect(report.diagnostics).toMatchObject([{ file: ci, code: 'syntax' }]);
    expect(JSON.stringify(report)).not.toContain('battery-staple');
  });

  it('is not blamed on a value that only has the same text', async () => {
    const files = edit(chart, service, '{{ .Values.type }}', '{{ print "Wrong" }}');
    useFiles({ ...files, [ci]: 'type: Wrong' });
    expect(await check()).toEqual([`${service}:6 invalid-value`]);
  });

  it('that the schema finds is at its value, which stays hidden if it is a credential', async () => {
    const schema = { properties: { password: { pattern: 'horse$' } } };
    useFiles({ ...chart, 'web/values.schema.json': schema, [ci]: 'password: battery-staple' });
    const report = await validate();
    expect(report.diagnostics).toMatchObject([{ file: ci, code: 'build-failed' }]);
    expect(JSON.stringify(report)).not.toContain('battery-staple');
  });

  it('in a local dependency is found through the chart that uses it', async () => {
    useFiles({
      ...edit(chart, helpers, 'tier: front', '{{ include "lib.tier" . }}'),
      'web/Chart.yaml': `${chart['web/Chart.yaml']}dependencies: [{name: lib, version: 1.0.0, repository: "file://../lib"}]`,
      'lib/Chart.yaml': 'apiVersion: v2\nname: lib\nversion: 1.0.0\ntype: library',
      'lib/templates/_tier.tpl': '{{- define "lib.tier" -}}\ntier: a b\n{{- end }}',
    });
    expect(await check({ paths: 'lib/templates/_tier.tpl' })).toEqual([
      'lib/templates/_tier.tpl:2 invalid-value',
    ]);
  });

  it('in an entry of helmCharts is at its inline value, or at the patch that causes it', async () => {
    useFiles({
      ...chart,
      'kustomization.yaml': `helmGlobals: {chartHome: .}
helmCharts:
  - name: web
    valuesInline:
      type: Wrong
patches:
  - target: {kind: Pod}
    patch: |
      - {op: add, path: /spec/restartPolicy, value: Sometimes}
`,
    });
    expect(await check()).toEqual([
      'kustomization.yaml:5 invalid-value',
      'kustomization.yaml:9 invalid-value',
    ]);
  });
});

describe('a chart that lacks something', () => {
  it.each([
    ['asks for a value', edit(chart, pod, '.Values.image.tag', 'required "a tag" .Values.tag')],
    ['has an empty value', edit(chart, values, 'port: 80', 'port:')],
    ['reads a missing map', edit(chart, pod, '.Values.image.tag', '.Values.global.a.tag')],
    [
      'has a schema that requires a value',
      { ...chart, 'web/values.schema.json': { required: ['a'] } },
    ],
  ])(
    'is not checked with its defaults if it %s, but fails in a declared case',
    async (_, files) => {
      useFiles({ ...files, ...namespace });
      expect(await validate()).toMatchObject({
        ok: true,
        diagnostics: [{ code: 'not-built', severity: 'warning' }],
        notRendered: [{ type: 'chart', name: 'web', cause: 'needs-values' }],
      });
      writeFileSync('web/mine.yaml', '{}');
      expect(await validate({ eachValues: 'mine.yaml' })).toMatchObject({ ok: false });
    },
  );

  it('still has an error for an unknown field beside an empty value', async () => {
    useFiles(edit(edit(chart, values, 'port: 80', 'port:'), service, '  type:', '  typ:'));
    expect(await check()).toEqual([notBuilt, `${service}:6 unknown-field`]);
  });

  it.each(['text', 'short', 'json', 'junit', 'sarif', 'github'])(
    'is counted with its reason in the format %s',
    async (format) => {
      const dependencies = 'dependencies: [{name: db, version: 1.0.0, repository: "@other"}]';
      useFiles({
        ...edit(chart, 'web/Chart.yaml', 'name:', `${dependencies}\nname:`),
        ...namespace,
      });
      const { code, stdout, stderr } = await runCli(['validate', '.', '-o', format]);
      expect(code).toBe(0);
      expect(stdout + stderr).toMatch(
        /1 chart \(web\) with missing dep|its dependency db is missing/,
      );
    },
  );

  it('fails for a glob of --each-values that matches nothing, unless only files are named', async () => {
    useFiles(chart);
    const unused = [expect.stringContaining('none/* match no file')];
    expect((await validate({ eachValues: 'none/*' })).errors).toEqual(unused);
    expect(await validate({ eachValues: 'none/*', paths: pod })).toMatchObject({
      ok: true,
      warnings: unused,
    });
  });
});

it("gives a chart the release, its APIs and the repository's CRDs, but no removed API", async () => {
  const test = (condition) => `{{ if ${condition} }}{{ index .Values.port 0 }}{{ end }}`;
  useFiles({
    ...chart,
    'web/templates/apis.yaml': [
      test('ne .Capabilities.KubeVersion.Minor "33"'),
      test('.Capabilities.APIVersions.Has "policy/v1beta1"'),
      test('not (.Capabilities.APIVersions.Has "apps/v1/Deployment")'),
      test('not (.Capabilities.APIVersions.Has "example.com/v1/Widget")'),
      test('.Capabilities.APIVersions.Has "example.com/v1/Gadget"'),
    ].join('\n'),
    'crd.yaml': `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.example.com}
spec:
  group: example.com
  scope: Cluster
  names: {kind: Widget, plural: widgets}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]`,
  });
  expect(await validate({ kubernetesVersion: '1.33' })).toMatchObject({
    diagnostics: [],
    counts: { charts: 1 },
  });
});

describe('an untrusted chart', () => {
  it('makes Helm download no schema', async () => {
    const { port, requests } = await startBackend();
    useFiles({ ...chart, 'web/values.schema.json': { $ref: `http://127.0.0.1:${port}/a.json` } });
    expect(await validate()).toMatchObject({ ok: true, counts: { charts: 1 } });
    expect((await runCli(['validate', '.'])).stdout).toMatch(
      /not fully checked: .*1 values schema.*\n$/,
    );
    expect(requests).toEqual([]);
  });

  it.each([
    [{ not: 2, probe: 'a', other: 'a' }, true],
    [{ not: 'many' }, false],
  ])('has the local parts of its schema applied to %j', async (extra, ok) => {
    const { port, requests } = await startBackend();
    const remote = { $ref: `http://127.0.0.1:${port}/a.json` };
    const properties = {
      // A property may have the name of a keyword.
      not: { $ref: '#/$defs/count' },
      probe: { oneOf: [{ $ref: '#/$defs/remote' }, { type: 'string' }] },
      other: { not: remote },
    };
    const schema = {
      $defs: { remote, count: { type: 'integer' } },
      properties: { extra: { ...remote, properties } },
    };
    useFiles({ ...chart, 'web/values.schema.json': schema, 'web/ci/a-values.yaml': { extra } });
    expect(await validate()).toMatchObject({ ok, partialSchemas: ['web'] });
    expect(requests).toEqual([]);
  });

  it('is not given to Helm if its name is a path', async () => {
    useFiles({ ...edit(chart, 'web/Chart.yaml', 'web', '../web'), ...namespace });
    expect((await validate()).notRendered).toMatchObject([
      { reason: '"../web" is no name for a chart' },
    ]);
  });

  it('reads no file from outside the repository', async () => {
    const outside = mkdtempSync(join(tmpdir(), 'frontdesk-outside-'));
    onTestFinished(() => rmSync(outside, { recursive: true }));
    writeFileSync(join(outside, 'token'), 'outside-text');
    useFiles({
      ...chart,
      ...namespace,
      'web/templates/a.yaml': '{{ fail (.Files.Get "token") }}',
      [ci]: '',
    });
    symlinkSync(join(outside, 'token'), 'web/token');
    const report = await validate();
    expect(report.notRendered).toMatchObject([{ reason: 'web/token leads out of the repository' }]);
    expect(JSON.stringify(report)).not.toContain('outside-text');
  });

  it("follows a values file's link out of the repository for a flag, but not for the settings", async () => {
    const outside = mkdtempSync(join(tmpdir(), 'frontdesk-outside-'));
    onTestFinished(() => rmSync(outside, { recursive: true }));
    writeFileSync(join(outside, 'values'), 'type: Wrong');
    const pattern = '../*.values';
    useFiles({ ...chart, '.frontdesk.yaml': `validate: {eachValues: ['${pattern}']}` });
    symlinkSync(join(outside, 'values'), 'linked.values');
    const { code, stdout, stderr } = await runCli(['validate', 'web']);
    expect([code, stdout + stderr]).toEqual([
      0,
      expect.stringMatching(/warning: .* leads out of the repository/),
    ]);
    expect((await runCli(['validate', 'web', '--each-values', pattern])).code).toBe(1);
  });

  it('ends with an error if a template loops for ever', async () => {
    const loop = '{{ range until 100000 }}';
    useFiles({ ...chart, [pod]: `${loop}${loop}${loop}{{ end }}{{ end }}{{ end }}` });
    const run = { chart: 'web', path: 'web', args: ['web'], values: [] };
    expect(await runHelmTemplate(run, { directory: resolve('.git') }, 200)).toEqual({
      stdout: '',
      error: 'helm did not end within 0.2 s',
      isAborted: true,
    });
  });
});

describe('a chart with ${NAME} or a dash', () => {
  const withScript = edit(chart, values, 'port: 80', 'port: 80\nscript: echo ${HOME}\nhost: web-');

  it('has an error on a line that reads a shell script from the defaults', async () => {
    useFiles(
      edit(withScript, pod, '      env:', '      argz: [{{ .Values.script | quote }}]\n      env:'),
    );
    expect(await check()).toEqual([`${pod}:11 unknown-field`]);
  });

  it('fails for a case that lacks a required value', async () => {
    const files = edit(
      withScript,
      service,
      'name: web',
      'name: {{ required "no host" .Values.host }}',
    );
    useFiles({ ...files, [ci]: 'host: ""' });
    expect(await check()).toEqual([`${ci}:1 build-failed`, `${values}:8 invalid-value`]);
  });

  it.each(['{{ .Values.host }}', '{{ .Release.Name }}-'])(
    'has an error for the name %s',
    async (name) => {
      useFiles(edit(withScript, service, 'name: web', `name: ${name}`));
      expect(await check()).toEqual([expect.stringContaining('invalid-value')]);
    },
  );

  it('is not rendered if CI fills in its version', async () => {
    useFiles({ ...edit(chart, 'web/Chart.yaml', '1.0.0', '${VERSION}'), ...namespace });
    expect(await validate()).toMatchObject({ ok: true, notRendered: [{ name: 'web' }] });
  });
});

it('quotes no file that an error of Helm names outside the chart', async () => {
  useFiles({
    ...edit(chart, service, 'web', '{{ include "web/templates/../../private.txt:1" . }}'),
    'private.txt': 'PRIVATE',
  });
  const report = await validate();
  expect(report.ok).toBe(false);
  expect(JSON.stringify(report)).not.toContain('PRIVATE');
});

describe('the defaults of a chart', () => {
  it('have an error at a wrong value for a subchart', async () => {
    useFiles({
      ...Object.fromEntries(
        Object.entries(chart).map(([name, text]) => [`shop/charts/${name}`, text]),
      ),
      'shop/Chart.yaml': 'apiVersion: v2\nname: shop\nversion: 1.0.0',
      'shop/values.yaml': 'web:\n  type: Clusterip',
    });
    expect(await check()).toEqual(['shop/values.yaml:2 invalid-value']);
  });

  it('may have a dummy value', async () => {
    useFiles(edit(chart, values, 'ClusterIP', 'CHANGE_ME'));
    expect(await validate()).toMatchObject({ ok: true, notRendered: [{ cause: 'needs-values' }] });
  });

  it('do not stand for a values file that no case uses', async () => {
    useFiles({ ...chart, 'web/prod-values.yaml': 'type: Loadbalancer' });
    expect((await validate()).unusedValuesFiles).toEqual(['web/prod-values.yaml']);
    expect((await validate({ eachValues: '*-values.yaml' })).unusedValuesFiles).toBeUndefined();
  });
});

it.each([
  '\n  {{ toYaml .Values.image | indent 2 }}',
  '\n  {{ indent 2 (toYaml .Values.image) }}',
  ' {{ toYaml .Values.image | indent 2 }}',
])('the advice for data:%j is nindent', async (action) => {
  useFiles({
    ...chart,
    'web/templates/a.yaml': `apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata:${action}\n`,
  });
  expect((await validate()).diagnostics).toMatchObject([
    { code: 'syntax', hint: expect.stringContaining('nindent') },
  ]);
});

it('a directory whose only chart is not rendered fails with the reason', async () => {
  useFiles({
    'web/Chart.yaml': chart['web/Chart.yaml'],
    'web/templates/a.yaml': '{{ required "a" .Values.a }}',
  });
  expect(await check()).toEqual([
    notBuilt,
    'nothing in . was checked: web was not rendered, because it needs values',
  ]);
});

it('a root with a remote entry of helmCharts says that the chart is remote', async () => {
  useFiles({ 'kustomization.yaml': 'helmCharts: [{name: wiki, repo: "https://charts.invalid"}]' });
  expect((await validate()).diagnostics).toMatchObject([
    { message: 'not built, because the chart wiki is remote' },
  ]);
});
