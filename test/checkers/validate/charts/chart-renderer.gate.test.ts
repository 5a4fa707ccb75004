import { execFileSync } from 'node:child_process';
import { chmodSync, writeFileSync } from 'node:fs';
import { delimiter, resolve } from 'node:path';
import { runCli } from '../../../cli/in-process.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { findProgram } from '../../../support/programs/kubectl.ts';
import { useFiles } from '../../../support/use-files.ts';
import { putProgramsOnPath } from '../../try/programs-on-path.ts';
import { chart, check, edit, validate } from '../check.ts';

putProgramsOnPath();

const service = 'web/templates/service.yaml';
const prod = 'web/values-prod.yaml';
const needsHost = edit(chart, service, 'web', '{{ required "no host" .Values.host }}');
const account = (name: string) =>
  `apiVersion: v1\nkind: ServiceAccount\nmetadata:\n  name: ${name}\n`;
const dependingOn = (fields: string) => ({
  ...chart,
  'web/Chart.yaml': `${chart['web/Chart.yaml']}dependencies: [{name: db, version: 1.0.0, ${fields}}]`,
});

const notBuilt = 'web/Chart.yaml:1 not-built warning';

describe('a values file beside Chart.yaml', () => {
  it.each([
    ['type: Wrong', [`${prod}:1 invalid-value`]],
    ['port: 80: 80', [`${prod}:1 syntax`]],
    ['resource: {limits: {}}', [`${prod}:1 no-effect warning`]],
    ['resources: {limit: {}}', [`${prod}:1 unknown-field`]],
    ['\0GITCRYPT\0: :', []],
    ['type: {{ env "TYPE" }}', []],
    ['port: 80: 80\nconfig: |\n  a: {{ .Release.Name }}', [`${prod}:1 syntax`]],
    ['port:80', [`${prod}:1 build-failed`]],
    ['image:\n  # tag: v2', [`${prod}:1 build-failed`]],
    ['type: $TYPE\nport: __PORT__', [notBuilt]],
    ['type: ref+vault://a/b\nport: 8#{port}#', [notBuilt]],
    ['type: "{{ type }}"', [notBuilt]],
    ['type: Wrong\nport: $PORT', [notBuilt, `${prod}:1 invalid-value`]],
    ['apiVersion: v1\nkind: Secret\nmetadata: {name: a}\ntype: Opaque', []],
  ])('with %j has the findings %j', async (text, found) => {
    useFiles({ ...chart, [prod]: text });
    expect(await check()).toEqual(found);
  });

  it.each([
    ['pasword: battery-staple', 'no-effect'],
    ['workload: {kind: Pod}\npassword: @battery-staple', 'syntax'],
    ['password: "@battery-staple"', 'syntax'],
  ])('with %j has a finding that does not show the password', async (text, code) => {
    const files = edit(chart, 'web/templates/pod.yaml', '.port | quote', '.password');
    useFiles({ ...files, [prod]: text });
    const { diagnostics } = await validate();
    expect(diagnostics).toMatchObject([{ code }]);
    expect(JSON.stringify(diagnostics)).not.toContain('staple');
  });

  it('may lack a value that another layer has', async () => {
    useFiles({ ...needsHost, [prod]: 'port: 81', 'web/values.eu.yaml': 'host: eu' });
    expect(await validate()).toMatchObject({
      ok: true,
      notRendered: [{ name: `web with ${prod}`, cause: 'needs-values' }],
    });
    expect((await validate({ paths: prod })).diagnostics).toMatchObject([
      { hint: '--each-values values-prod.yaml shows what is missing' },
    ]);
  });

  it('is named in the report if it is incomplete', async () => {
    useFiles({ ...needsHost, [prod]: 'port: 81', 'web/values.eu.yaml': 'port: 82' });
    expect((await runCli(['validate', '.'])).stdout).toMatch(
      /2 charts \(.*values-prod.yaml.*\) with incomplete values/,
    );
  });

  it('is no case if it is an example, or if Git ignores it', async () => {
    useFiles({
      ...chart,
      'web/values.example.yaml': 'type: A',
      [prod]: 'type: B',
      '.gitignore': prod,
    });
    expect(await check()).toEqual([]);
  });

  it('is not blamed for a default that the files of eachValues override', async () => {
    useFiles({
      ...edit(chart, 'web/values.yaml', 'ClusterIP', 'Unset'),
      [prod]: 'port: 81',
      'web/eu.yaml': 'type: NodePort',
    });
    expect(await check({ eachValues: 'eu.yaml' })).toEqual([notBuilt]);
  });

  const eu = 'web/values-prod-eu.yaml';
  const withPorts = edit(
    edit(chart, 'web/values.yaml', 'type:', 'ports: [{port: 80}]\ntype:'),
    service,
    '- port: {{ .Values.port }}',
    '{{- toYaml .Values.ports | nindent 4 }}',
  );

  it.each([
    ['prod', 'type: NodePort', []],
    ['common', 'type: NodePort', []],
    ['staging', 'type: NodePort', [`${eu}:1 forbidden-field warning`]],
    ['prod', 'port: 81', [`${eu}:1 forbidden-field`]],
  ])(
    'with a node port, beside values-%s.yaml with "%s", has the findings %j',
    async (name, text, found) => {
      useFiles({
        ...withPorts,
        [`web/values-${name}.yaml`]: text,
        [eu]: 'ports: [{port: 80, nodePort: 30080}]',
      });
      expect(await check({ paths: eu })).toEqual(found);
    },
  );

  it('has an error for a list item that lacks a field', async () => {
    useFiles({ ...withPorts, [prod]: 'ports: [{name: http}]' });
    expect(await check()).toEqual([`${prod}:1 missing-field`]);
  });
});

it.each([
  [
    'a wrong default that ci/ overrides',
    {
      ...edit(chart, 'web/values.yaml', 'ClusterIP', 'Wrong'),
      'web/ci/a-values.yaml': 'type: NodePort',
    },
    ['web/values.yaml:5 invalid-value'],
  ],
  [
    'dummy defaults that ci/ overrides',
    {
      ...edit(chart, 'web/values.yaml', 'ClusterIP\nport: 80', 'YOUR_TYPE\nport: 0'),
      'web/ci/a-values.yaml': 'type: NodePort\nport: 80',
    },
    [],
  ],
  [
    'a key that only ci/ gives, and that resembles a default',
    {
      ...edit(chart, service, 'web', '{{ .Values.images.a }}'),
      'web/ci/a-values.yaml': 'images: {a: b}',
    },
    [],
  ],
  [
    'a missing value that int turns into 0',
    edit(chart, service, '.port', '.listener | int'),
    [notBuilt],
  ],
  [
    'a file for tpl',
    {
      'web/files/a.yaml': account('{{ .Release.Name }}'),
      'web/templates/a.yaml': '{{ tpl (.Files.Get "files/a.yaml") . }}',
    },
    [],
  ],
  [
    'an object twice',
    { 'web/templates/twin.yaml': chart[service] },
    ['web/templates/twin.yaml:4 duplicate-object warning'],
  ],
  [
    'an unknown hook',
    { 'web/templates/a.yaml': `${account('a')}  annotations: {helm.sh/hook: pre-update}` },
    ['web/templates/a.yaml:5 no-effect warning'],
  ],
  [
    'a name that fits a short release name',
    edit(chart, service, 'web', `{{ .Release.Name }}-${'a'.repeat(55)}`),
    [],
  ],
  [
    'a name that fits no release name',
    edit(chart, service, 'web', `{{ .Release.Name }}-${'a'.repeat(64)}`),
    [`${service}:4 invalid-value`],
  ],
  [
    'a large object in crds/',
    {
      'web/crds/a.yaml': `apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata: {a: ${'a'.repeat(270_000)}}`,
    },
    [],
  ],
])('validate judges a chart with %s', async (_, files, found) => {
  useFiles({ ...chart, ...files });
  expect(await check()).toEqual(found);
});

describe('a missing dependency', () => {
  const files = dependingOn('repository: "@other", condition: db.enabled');

  it.each([
    [true, ['missing-dependency']],
    [false, []],
  ])('that is enabled: %s leaves the chart checked', async (isEnabled, causes) => {
    useFiles(edit(files, 'web/values.yaml', 'ClusterIP', `Wrong\ndb: {enabled: ${isEnabled}}`));
    const { diagnostics, notRendered = [] } = await validate();
    expect(diagnostics.at(-1)).toMatchObject({ code: 'invalid-value' });
    expect(notRendered.map(({ cause }) => cause)).toEqual(causes);
  });

  it.each(['include "web.nme" .', '.Values.imgae.tag'])('does not excuse %s', async (action) => {
    useFiles(edit(files, service, 'web', `{{ ${action} }}`));
    expect(await check()).toEqual([notBuilt, `${service}:4 build-failed`]);
  });

  it('that is disabled does not excuse a case that lacks a value', async () => {
    useFiles({
      ...files,
      [service]: needsHost[service],
      'web/ci/a-values.yaml': 'db: {enabled: false}',
    });
    expect(await check()).toEqual([notBuilt, `${service}:4 build-failed`]);
  });

  it('may supply any key with import-values', async () => {
    const importing = dependingOn('repository: "@other", import-values: [data]');
    useFiles(edit(importing, service, 'web', '{{ .Values.images.a }}'));
    expect(await validate()).toMatchObject({
      diagnostics: [{ code: 'not-built' }],
      notRendered: [{ name: 'web' }],
    });
  });

  it('may have a helper that the chart includes', async () => {
    useFiles(edit(files, service, 'web', '{{ include "db.name" . }}'));
    expect(await validate()).toMatchObject({
      diagnostics: [{ code: 'not-built' }],
      notRendered: [{ cause: 'missing-dependency' }],
    });
  });
});

describe('a file:// dependency', () => {
  const template = 'db/templates/a.yaml';
  const files = {
    ...dependingOn('repository: "file://../db"'),
    'db/Chart.yaml': 'apiVersion: v2\nname: db\nversion: 1.0.0',
    [template]: account('{{ include "web.name" . }}'),
  };

  it("may use its parent's helper, and has its own .helmignore", async () => {
    useFiles({ ...files, 'db/.helmignore': '*.draft', 'db/templates/b.draft': '{{ if }}' });
    expect(await check({ failOnUnchecked: true })).toEqual([]);
  });

  it.each([
    ['1.0.0,', '0.9.0,', []],
    ['../db', '../none', [notBuilt]],
  ])('gets a warning with %s as %s', async (from, to, others) => {
    useFiles(edit({ ...files, [template]: '' }, 'web/Chart.yaml', from, to));
    expect(await check()).toEqual([...others, 'web/Chart.yaml:4 build-failed warning']);
  });

  const faulty = { ...files, [template]: `${account('a')}dta: {}` };
  const withAlias = edit(faulty, 'web/Chart.yaml', 'name: db', 'name: db, alias: store');

  it('that has an alias gets its mistake reported once, at its line', async () => {
    useFiles(withAlias);
    expect(await check()).toEqual([`${template}:5 unknown-field`]);
  });

  it('whose entry has no version gets a warning, and Helm ignores its alias', async () => {
    useFiles(edit(withAlias, 'web/Chart.yaml', 'version: 1.0.0, ', ''));
    expect((await validate({ paths: 'web' })).diagnostics).toMatchObject([
      { file: 'web/Chart.yaml', message: expect.stringMatching(/its entry needs a version$/) },
      { file: template, range: { line: 5 } },
    ]);
  });

  it('without a version of its own fails in its own Chart.yaml', async () => {
    useFiles(edit(files, 'db/Chart.yaml', '\nversion: 1.0.0', ''));
    expect((await validate({ paths: 'web' })).diagnostics).toMatchObject([
      { file: 'db/Chart.yaml', message: expect.stringContaining('subchart db in web') },
    ]);
  });

  it('takes precedence over its ignored archive', async () => {
    useFiles({ ...files, '.gitignore': '*.tgz' });
    execFileSync('helm', ['package', 'db', '-d', 'web/charts']);
    writeFileSync(template, `${files[template]}dta: {}`);
    expect(await check()).toEqual([`${template}:5 unknown-field`]);
  });
});

it('a subchart whose directory has another name gets its mistake reported at its line', async () => {
  const template = 'web/charts/db-v2/templates/a.yaml';
  useFiles({
    ...chart,
    'web/charts/db-v2/Chart.yaml': 'apiVersion: v2\nname: db\nversion: 2.0.0',
    [template]: `${account('a')}dta: {}`,
  });
  expect(await check({ paths: 'web/values.yaml' })).toEqual([`${template}:5 unknown-field`]);
});

it('failOnUnchecked fails for a chart, a root and a delivery, unless they are ignored', async () => {
  useFiles({
    ...needsHost,
    '.frontdesk.yaml': 'validate: {failOnUnchecked: true}',
    'root/kustomization.yaml': 'resources: ["https://git.invalid/base"]',
    'apps/a.yaml':
      'apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {name: a}\nspec: {source: {repoURL: "https://charts.invalid", chart: a, targetRevision: 1.0.0}}',
  });
  expect((await validate()).diagnostics).toMatchObject(
    ['apps/a.yaml', 'root/kustomization.yaml', 'web/Chart.yaml'].map((file) => ({
      file,
      code: 'not-built',
      severity: 'error',
    })),
  );
  expect(await check({ ignore: 'not-built:web,not-built:root,not-built:apps' })).toEqual([]);
  expect(await validate({ failOnUnchecked: false })).toMatchObject({ ok: true });
});

it.each([
  ['v3.19.0', 'server-warning'],
  ['v4.2.0', 'duplicate-value'],
])('a repeated variable under Helm %s is a %s', async (version, code) => {
  useFiles({
    ...edit(chart, 'web/templates/pod.yaml', 'env:', 'env:\n        - {name: PORT, value: a}'),
    'bin/helm': `#!/bin/sh\n[ $1 = version ] && exec echo ${version}\nexec '${await findProgram('helm')}' "$@"`,
  });
  chmodSync('bin/helm', 0o755);
  const { PATH } = process.env;
  onTestFinished(() => void (process.env.PATH = PATH));
  process.env.PATH = resolve('bin') + delimiter + PATH;
  expect((await validate()).diagnostics).toMatchObject([{ code }]);
});
