import { putProgramsOnPath } from '../../checkers/try/programs-on-path.ts';
import { application, chart } from '../../checkers/validate/check.ts';
import { useFiles } from '../../support/use-files.ts';
import { runCli } from '../in-process.ts';

putProgramsOnPath();

const configMapOf = (name) => `{apiVersion: v1, kind: ConfigMap, metadata: {name: "${name}"}}`;
const validate = (...args) => runCli(['validate', ...args]);
const forged = '##[warning]a\\x9b\\u202e';
/** Windows allows no colon in a name. */
const fileName = process.platform === 'win32' ? 'a.yaml' : '::error::a.yaml';

it.each(['text', 'short', 'json', 'junit', 'sarif', 'github'])(
  "-o %s prints no workflow command, control character or override from a user's text",
  async (format) => {
    useFiles({ [fileName]: configMapOf(forged) });
    const { code, stdout } = await validate('.', '-o', format);
    expect(code).toBe(1);
    expect(stdout).toContain('warning]a');
    expect(stdout).not.toMatch(/##\[|[\u009b\u202e]|^\s*::error::/m);
  },
);

it("-o json keeps the value of a user's text", async () => {
  useFiles({ 'a.yaml': configMapOf(forged) });
  const { diagnostics } = JSON.parse((await validate('.', '-o', 'json')).stdout);
  expect(diagnostics[0].object.name).toBe('##[warning]a\u009b\u202e');
});

it('a usage error prints no workflow command', async () => {
  expect((await validate('.', '-o', '##[error]')).stderr).toContain('## [error]');
});

it('a file named -a.yaml is checked, as pre-commit passes it', async () => {
  useFiles({ '-a.yaml': configMapOf('_'), 'b.yaml': configMapOf('b') });
  expect(await validate('-o', 'short', '-a.yaml', '-fb.yaml')).toMatchObject({
    code: 1,
    stdout: expect.stringContaining('-a.yaml:1:'),
    stderr: '',
  });
});

it.each([
  ['Pod,v1/Pod,apps/v1/Deployment,example.com/alpha/Box', 0],
  ['v1/Pod/web', 2],
  ['Pod,apps/Job', 2],
])('--skip=%s exits with %i', async (kinds, code) => {
  useFiles({ 'a.yaml': configMapOf('a') });
  expect(await validate('.', `--skip=${kinds}`)).toMatchObject({ code });
});

const toolConfiguration = '{apiVersion: tool.example.com/v1, kind: Settings, verbose: true}';

it.each([
  ["another tool's configuration", toolConfiguration],
  ['an object whose kind is a variable', '{apiVersion: v1, kind: "${KIND}", metadata: {name: a}}'],
])('a directory with only %s exits with 2, but the named file passes', async (_, text) => {
  useFiles({ 'k8s/a.yaml': text });
  expect(await validate('k8s')).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('nothing in k8s was checked: each object was skipped'),
  });
  expect(await validate('k8s/a.yaml')).toMatchObject({ code: 0, stderr: '' });
});

it('a directory with its own settings and only skipped objects is not called empty', async () => {
  useFiles({
    'shop/a.yaml': configMapOf('a'),
    'tools/.frontdesk.yaml': 'validate: {failOnWarning: true}',
    'tools/a.yaml': toolConfiguration,
  });
  expect(await validate('shop', 'tools')).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('nothing in tools was checked: each object was skipped'),
  });
});

it.each([
  ['is checked', configMapOf('a'), []],
  ['has no schema', '{apiVersion: example.com/v1, kind: Widget, metadata: {name: a}}', []],
  ['is left out with --skip', configMapOf('a'), ['--skip=ConfigMap']],
  [
    'is marked as local configuration',
    '{apiVersion: v1, kind: ConfigMap, metadata: {name: a, annotations: {config.kubernetes.io/local-config: "true"}}}',
    [],
  ],
])('a directory with a skipped object passes if another object %s', async (_, text, flags) => {
  useFiles({ 'k8s/a.yaml': text, 'k8s/tool.yaml': toolConfiguration });
  expect(await validate('k8s', ...flags)).toMatchObject({ code: 0, stderr: '' });
});

it.each([
  ['nothing', {}, ''],
  [
    'a kind without a schema',
    { 'b.yaml': '{apiVersion: example.com/v1, kind: Box, metadata: {name: a}}' },
    '; not fully checked: 1 object without a schema',
  ],
  [
    'a remote base',
    { 'b/kustomization.yaml': 'resources: ["https://example.com/base.git"]' },
    '; not fully checked: 1 kustomization',
  ],
  [
    'a remote chart',
    { 'b.yaml': application('b', 'chart: web\n    targetRevision: 1.0.0') },
    '; not fully checked: 1 delivery, 1 object without a schema',
  ],
  [
    'a chart that needs values',
    { ...chart, 'web/templates/a.yaml': '{{ required "a" .Values.a }}' },
    '; not fully checked: 1 chart, 3 templates',
  ],
])('the last line counts what was not checked: %s', async (_case, files, suffix) => {
  useFiles({ 'a.yaml': configMapOf('a'), ...files });
  const { code, stdout } = await validate('.', '--ignore-missing-schemas');
  expect(code).toBe(0);
  expect(/^No errors .*, for Kubernetes [\d.]+(.*)\n$/m.exec(stdout)[1]).toBe(suffix);
});

it.each([
  ['text', /no kustomization lists: k8s.b.yaml/, /nothing uses \(web.old-values/],
  ['sarif', /no kustomization lists: k8s.b.yaml/, /nothing uses \(web.old-values/],
  ['junit', /b.yaml".*\s*<system-out>No kustomization lists/, /old-values.yaml".*\s*<skipped/],
])('-o %s names the files that nothing uses, and passes', async (format, unlisted, unused) => {
  useFiles({
    ...chart,
    'web/old-values.yaml': 'port: 81',
    'k8s/kustomization.yaml': 'resources: [a.yaml]',
    'k8s/a.yaml': configMapOf('a'),
    'k8s/b.yaml': configMapOf('b'),
  });
  const { code, stdout } = await validate('.', '-o', format);
  expect(stdout).toMatch(unlisted);
  expect(stdout).toMatch(unused);
  expect(code).toBe(0);
});

it.each(['text', 'short', 'sarif', 'github'])(
  '-o %s names the prefix that --download-from lacks for a chart',
  async (format) => {
    const source = { repoURL: 'https://charts.invalid', chart: 'web', targetRevision: '1.0.0' };
    useFiles({
      'web.yaml': {
        apiVersion: 'argoproj.io/v1alpha1',
        kind: 'Application',
        metadata: { name: 'web' },
        spec: { source },
      },
    });
    const flags = ['--download-from=https://other.invalid', '--chart-cache=cache'];
    const { stdout, stderr } = await validate('.', '-o', format, ...flags);
    expect(stdout + stderr).toContain('--download-from https://charts.invalid');
  },
);

it('the text has one warning for all kinds without a schema, and counts the excluded files', async () => {
  const custom = (kind) => `{apiVersion: example.com/v1, kind: ${kind}, metadata: {name: a}}`;
  useFiles({
    'a.yaml': custom('Widget'),
    'b.yaml': custom('Box'),
    'old/a.yaml': '',
    'old/b/c.json': '',
  });
  const { stdout } = await validate('.', '--exclude=old/');
  expect(stdout.match(/warning:.*/g)).toEqual([expect.stringContaining('checked: Box, Widget')]);
  expect(stdout).toContain('set schemaLocation');
  expect(stdout).toContain('  2 excluded files\n');
});
