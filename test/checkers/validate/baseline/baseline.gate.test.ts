import { execFileSync } from 'node:child_process';
import {
  cpSync,
  renameSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { pathToFileURL } from 'node:url';
import { runCli } from '../../../cli/in-process.ts';
import { crd, widget as customResource } from '../../../cli/lsp/manifests.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { useFiles } from '../../../support/use-files.ts';
import { putProgramsOnPath } from '../../try/programs-on-path.ts';
import { application, chart, check, edit, validate } from '../check.ts';

putProgramsOnPath();

const baseline = '.frontdesk-baseline.yaml';
const service = (ports = '{name: a, port: 80, scheme: HTTP}', name = 'web') =>
  `apiVersion: v1\nkind: Service\nmetadata: {name: ${name}}\nspec: {ports: [${ports}]}\n`;
const valid = service('{port: 80}');
const widget = (kind = 'Widget') =>
  `{apiVersion: example.com/v1, kind: ${kind}, metadata: {name: a}}`;
const pod =
  '{apiVersion: v1, kind: Pod, metadata: {name: a, namespace: a}, spec: {containers: [{name: a}]}}';
const flux = (name, path, rest = '') => `apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: ${name}, namespace: flux-system}
spec: {path: ${path}, sourceRef: {kind: GitRepository, name: flux-system}, ${rest}}
`;
const bootstrap = { 'prod/flux-system/gotk-sync.yaml': flux('flux-system', './prod') };
const withSchemaWarnings = { ignoreMissingSchemas: false };

const readEntries = (file = baseline) => readFileSync(file, 'utf8').split('\n').slice(2, -1);
const write = (options = {}) => validate({ writeBaseline: true, ...options });

async function adopt(files, options = {}) {
  useFiles(files);
  expect(await write({ failOnWarning: true, ...options })).toMatchObject({
    ok: true,
    diagnostics: [],
  });
}

describe('writeBaseline', () => {
  it('writes sorted entries without a line, a message or a value', async () => {
    await adopt(
      { 'b.yaml': service(), 'a.yaml': service('{port: 80000}'), 'c.yaml': widget() },
      withSchemaWarnings,
    );
    expect(readEntries()).toEqual([
      '  - {code: "missing-schema", severity: "warning", object: "example.com/v1/Widget", count: 1}',
      '  - {file: "a.yaml", code: "invalid-value", severity: "error", object: "Service/web", field: "spec.ports[].port", fingerprint: "7e96570b", count: 1}',
      '  - {file: "b.yaml", code: "unknown-field", severity: "error", object: "Service/web", field: "spec.ports[].scheme", fingerprint: "38ee1ec3", count: 1}',
    ]);
  });

  it('lists at most 100 newly accepted findings, with the errors first', async () => {
    const services = Array.from({ length: 101 }, (_, index) => service(undefined, `a${index}`));
    useFiles({ 'a.yaml': widget(), 'b.yaml': services.join('---\n') });
    const { stderr } = await runCli(['validate', '.', '--write-baseline']);
    expect(stderr.match(/newly accepted: b.yaml/g)).toHaveLength(100);
    expect(stderr).toContain('newly accepted: 2 more');
  });

  it('writes nothing if an input could not be checked', async () => {
    useFiles({ 'a.yaml': service() });
    expect((await write({ paths: ['a.yaml', 'b.yaml'] })).errors).toEqual([
      'b.yaml does not exist',
      'no baseline was written, because the check is incomplete',
    ]);
    expect(readdirSync('.')).toEqual(['.git', 'a.yaml']);
  });

  it('reports a file that cannot be written, and leaves no temporary one', async () => {
    useFiles({ 'a.yaml': service() });
    mkdirSync(baseline);
    expect(await write({ noBaseline: true })).toMatchObject({
      ok: false,
      errors: [expect.stringContaining(`${baseline} is a directory`)],
    });
    expect(readdirSync('.')).toEqual([baseline, '.git', 'a.yaml']);
  });

  it('writes through a link only if it leads to a baseline', async () => {
    useFiles({ 'a.yaml': service() });
    symlinkSync('shared.txt', baseline);
    expect((await write()).errors).toEqual([expect.stringContaining('link to a missing file')]);
    writeFileSync('shared.txt', 'notes: mine');
    await expect(write({ noBaseline: true })).resolves.toMatchObject({ ok: false });
    writeFileSync('shared.txt', 'accepted: []');
    await write();
    expect(readEntries('shared.txt')).toEqual([expect.stringContaining('"a.yaml"')]);
  });

  it('writes a baseline beside each settings file', async () => {
    await adopt({
      'a.yaml': service(),
      'shop/b.yaml': service(),
      'shop/.frontdesk.yaml': 'validate: {}',
    });
    expect(readEntries()).toEqual([expect.stringContaining('"a.yaml"')]);
    expect(readEntries(`shop/${baseline}`)).toEqual([expect.stringContaining('"b.yaml"')]);
    for (const paths of ['.', 'shop', 'a.yaml']) expect(await check({ paths })).toEqual([]);
  });

  it('is no setting, which a pull request could add', async () => {
    useFiles({ 'a.yaml': service(), '.frontdesk.yaml': 'validate: {writeBaseline: true}' });
    await expect(validate()).rejects.toThrow(/line 1: .*writeBaseline/);
    expect(existsSync(baseline)).toBe(false);
  });

  it('hides the value of a Secret that has become part of a field', async () => {
    await adopt({
      ...bootstrap,
      'prod/web.yaml': flux(
        'web',
        './web',
        'targetNamespace: a, postBuild: {substituteFrom: [{kind: Secret, name: s}]}',
      ),
      'prod/s.yaml':
        'apiVersion: v1\nkind: Secret\nmetadata: {name: s, namespace: flux-system}\nstringData: {KEY: correct-horse}\n',
      'web/a.yaml': service('{port: 80, "${KEY}": 1}', '"a-${KEY}"'),
    });
    expect(readEntries()).toEqual([
      expect.stringContaining('"Service/a-${KEY}", field: "spec.ports[].<hidden>"'),
    ]);
    expect(await check({ paths: 'web/a.yaml' })).toEqual([]);
  });

  it('can read back a field with any characters', async () => {
    await adopt({ 'a #1.yaml': service('{port: 80, "a\\x85\\u2028\\x7f\\n\\"😀": 1}') });
    expect(await check()).toEqual([]);
  });
});

describe('an accepted finding', () => {
  it.each([
    ['with', true],
    ['without', false],
  ])('passes after it has moved, and from another directory, %s git', async (_case, hasGit) => {
    useFiles({ 'app/a.yaml': service() });
    if (!hasGit) rmSync('.git', { recursive: true });
    await write();
    writeFileSync(
      'app/a.yaml',
      `# Moved\n${service('{name: b, port: 81}, {name: a, port: 80, scheme: HTTP}')}`,
    );
    process.chdir('app');
    expect(await validate({ paths: 'a.yaml' })).toMatchObject({
      ok: true,
      accepted: [{ file: 'a.yaml' }],
      counts: { acceptedDiagnostics: 1, invalidObjects: 0 },
    });
    expect(await check({ noBaseline: true })).toEqual(['a.yaml:5 unknown-field']);
  });

  it.each([
    ['another field', 'a.yaml', service('{name: a, port: 80, scheme: HTTP, path: a}'), 1],
    ['another object', 'a.yaml', service(undefined, 'api'), 1],
    ['another file', 'b.yaml', service(), 1],
    [
      'a second item',
      'a.yaml',
      service('{name: a, port: 80, scheme: a}, {name: b, port: 81, scheme: a}'),
      1,
    ],
  ])('hides no mistake in %s', async (_case, file, text, count) => {
    await adopt({ 'a.yaml': service() });
    writeFileSync(file, text);
    expect(await check()).toEqual(Array(count).fill(`${file}:4 unknown-field`));
  });

  it('fails once its warning turns into an error, but not the other way round', async () => {
    await adopt({ ...bootstrap, 'spare/pod.yaml': pod });
    writeFileSync('prod/spare.yaml', flux('spare', './spare'));
    expect(await check()).toEqual(['spare/pod.yaml:1 missing-field']);
    await write();
    rmSync('prod/spare.yaml');
    expect(await check()).toEqual([]);
  });

  it('fails once its error breaks a second root', async () => {
    const root = 'resources: [../base]\nnamePrefix: a-\n';
    const patch = `patches: [{target: {kind: Pod}, patch: '[{op: add, path: /spec/containers/0/image, value: a}]'}]`;
    await adopt({
      'base/pod.yaml': pod,
      'base/kustomization.yaml': 'resources: [pod.yaml]',
      'dev/kustomization.yaml': root,
      'prod/kustomization.yaml': root + patch,
    });
    writeFileSync('prod/kustomization.yaml', root);
    expect(await check()).toEqual(['base/pod.yaml:1 missing-field']);
  });

  it('does not explain away a build that newly fails', async () => {
    await adopt({ 'a.yaml': service('{port: [80]}'), 'kustomization.yaml': 'resources: [a.yaml]' });
    writeFileSync('kustomization.yaml', 'resources: [a.yaml]\nreplicas: [{name: none, count: 1}]');
    expect(await check()).toEqual([expect.stringMatching(/^kustomization.yaml:\d build-failed$/)]);
  });

  it('names the file and the root whose check it stops', async () => {
    await adopt({ 'app/a.yaml': service('{'), 'app/kustomization.yaml': 'resources: [a.yaml]' });
    const { accepted, uncheckedFiles } = await validate();
    expect(accepted).toEqual((await validate({ noBaseline: true })).diagnostics);
    expect(uncheckedFiles).toEqual([
      { file: 'app', cause: 'accepted' },
      { file: 'app/a.yaml', cause: 'accepted' },
    ]);
  });

  it('covers a kind without a schema in every file, but no other kind', async () => {
    await adopt({ 'b.yaml': widget() }, withSchemaWarnings);
    writeFileSync('a.yaml', `${widget()}\n---\n${widget('Sprocket')}`);
    expect(await check(withSchemaWarnings)).toEqual(['a.yaml:3 missing-schema warning']);
  });

  it("covers a chart's random names, and its warnings", async () => {
    await adopt(
      {
        ...chart,
        'web/templates/service.yaml': service(undefined, 'a{{ randAlpha 8 | lower }} '),
        'web/templates/widget.yaml': widget(),
        'api/Chart.yaml': chart['web/Chart.yaml'],
        'api/templates/a.yaml': '{{ required "a" .Values.a }}',
      },
      withSchemaWarnings,
    );
    expect(
      await check({ ...withSchemaWarnings, paths: ['web/values.yaml', 'api/Chart.yaml'] }),
    ).toEqual([]);
    expect(await validate(withSchemaWarnings)).not.toHaveProperty('warnings');
  });

  it.each([
    ['text', '(1 accepted by the baseline)'],
    ['github', '(1 accepted by the baseline)'],
    ['short', '1 finding accepted by the baseline'],
    ['junit', '1 finding accepted by the baseline'],
    ['json', '"acceptedDiagnostics": 1'],
    ['sarif', '"kind": "external"'],
  ])('shows in -o %s', async (format, text) => {
    await adopt({ 'a.yaml': service() });
    const { code, stdout, stderr } = await runCli(['validate', 'a.yaml', baseline, '-o', format]);
    expect(code).toBe(0);
    expect(stdout + stderr).toContain(text);
    expect(stdout).not.toContain('::error');
  });
});

it("a named file gets the CRDs of the baseline's directory, as in the run that wrote it", async () => {
  await adopt({ 'crd.yaml': crd('integer'), 'a.yaml': customResource }, withSchemaWarnings);
  expect(await check({ ...withSchemaWarnings, paths: 'a.yaml' })).toEqual([]);
});

describe('an entry without a finding', () => {
  it('is outdated if its file was corrected or deleted, which fails no run', async () => {
    await adopt(
      { 'a.yaml': service(), 'b.yaml': service(), 'c.yaml': widget() },
      withSchemaWarnings,
    );
    writeFileSync('a.yaml', valid);
    rmSync('b.yaml');
    rmSync('c.yaml');
    expect(await validate({ ...withSchemaWarnings, failOnWarning: true })).toMatchObject({
      ok: true,
      warnings: [expect.stringContaining('3 outdated entries')],
    });
    await write(withSchemaWarnings);
    expect(readEntries()).toEqual([]);
    expect(await check()).toEqual([]);
  });

  const plain = { 'a.yaml': service() };
  const badValue = edit(chart, 'web/values.yaml', 'port: 80', 'port: 80000');
  const switchedOff = {
    ...chart,
    'web/values.yaml': `${chart['web/values.yaml']}extra: {enabled: false}`,
    'web/templates/a.yaml': `{{ if .Values.extra.enabled }}\n${service(undefined, 'a')}{{ end }}`,
  };
  const root = { 'a/pod.yaml': pod, 'a/kustomization.yaml': 'resources: [pod.yaml]' };
  it.each([
    ['another file is named', plain, {}, { paths: 'ok.yaml' }],
    ['its file is excluded', plain, {}, { exclude: 'a.yaml' }],
    ['its kind is skipped', plain, {}, { skip: 'v1/Service' }],
    ['its file does not parse', plain, { 'a.yaml': service('{"') }, {}],
    ['its chart fails', badValue, { 'web/templates/pod.yaml': '{{ end }}' }, {}],
    ['only allTemplates finds it', switchedOff, {}, {}],
    [
      'its root is not built',
      root,
      { 'a/kustomization.yaml': 'resources: [pod.yaml]\npatches: [{path: b.yaml}]' },
      {},
    ],
  ])('stays if %s', async (_case, files, changes, options) => {
    await adopt({ ...files, 'ok.yaml': valid }, { allTemplates: files === switchedOff });
    const [entry] = readEntries();
    for (const [file, text] of Object.entries(changes)) writeFileSync(file, text);
    expect(await validate(options)).not.toHaveProperty('warnings');
    await write(options);
    expect(readEntries()).toContain(entry);
  });

  it.each([
    ['another file is named', {}, { paths: 'ok.yaml' }],
    ['its file is excluded', {}, { exclude: 'a.yaml' }],
    ['its kind is skipped', {}, { skip: 'example.com/v1/Widget' }],
    ['its file does not parse', { 'a.yaml': service('{"') }, {}],
    ['missing schemas are ignored', {}, { ignoreMissingSchemas: true }],
  ])('stays for a missing schema if %s', async (_case, changes, options) => {
    await adopt({ 'a.yaml': widget(), 'ok.yaml': valid }, withSchemaWarnings);
    const [entry] = readEntries();
    for (const [file, text] of Object.entries(changes)) writeFileSync(file, text);
    await write({ ...withSchemaWarnings, ...options });
    expect(readEntries()).toContain(entry);
  });
});

it.each([
  ['<<<<<<< HEAD\n', 'line 4: unresolved merge conflict'],
  ['  - {file: a, code: syntax', 'line 4'],
  ['  - a\n', 'line 4: an entry must be a map'],
  ['  - {fiel: a}\n', 'line 4: unknown field "fiel"'],
  ['  - {file: a, code: b}\n', 'line 4: "code" must be'],
  ['  - {file: a, code: syntax, severity: error, count: 0}\n', 'line 4: "count" must be'],
  ['  - {code: syntax, severity: error, count: 1}\n', 'line 4: the entry has no "file"'],
  ['other: 1\n', 'line 4: expected a map with only'],
  ['accepted: []\n', 'line 4'],
])(
  'a baseline that ends with %j is an error, until --no-baseline replaces it',
  async (text, message) => {
    await adopt({ 'a.yaml': service() });
    writeFileSync(baseline, text, { flag: 'a' });
    for (const flags of [['--write-baseline'], []])
      expect(await runCli(['validate', '.', ...flags])).toMatchObject({
        code: 2,
        stderr: expect.stringContaining(message),
      });
    await write({ noBaseline: true });
    expect(await check()).toEqual([]);
  },
);

it('a run on one of several roots has no spare count', async () => {
  const root = 'resources: [../base]\nnamePrefix: a-\n';
  await adopt({
    'base/a.yaml': service(),
    'base/kustomization.yaml': 'resources: [a.yaml]',
    'dev/kustomization.yaml': root,
    'prod/kustomization.yaml': root,
  });
  expect(await check()).toEqual([]);
  writeFileSync(
    'base/a.yaml',
    service('{name: a, port: 80, scheme: a}, {name: b, port: 81, scheme: a}'),
  );
  expect(await check({ paths: 'prod' })).toEqual(['base/a.yaml:4 unknown-field']);
});

it('a directory with its own settings reads the baseline above it', async () => {
  await adopt({
    '.frontdesk.yaml': 'validate: {}',
    'shop/.frontdesk.yaml': 'validate: {}',
    'shop/a.yaml': service(),
  });
  process.chdir('shop');
  expect(await check()).toEqual([]);
});

it('writeBaseline accepts nothing without the programs that the repository needs', async () => {
  useFiles({
    ...chart,
    'a/a.yaml': service(),
    'a/kustomization.yaml': 'resources: [a.yaml]\nnamePrefix: a-',
  });
  const { PATH } = process.env;
  onTestFinished(() => {
    process.env.PATH = PATH;
  });
  process.env.PATH = '';
  const report = await write();
  expect(report.errors.join()).toMatch(
    /(?=.*kustomize on PATH)(?=.*helm on PATH).*no baseline was written/,
  );
  expect(report).not.toHaveProperty('accepted');
  expect(existsSync(baseline)).toBe(false);
});

const prune = (options = {}) => validate({ pruneBaseline: true, ...options });
const twoMistakes = service('{name: a, port: 80, scheme: a}, {name: b, port: 81, scheme: a}');
const brokenYaml = (name) =>
  `apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: ${name}\ndata: {a: b\n`;
const listFiles = () => readEntries().map((it) => /file: "(.*?)"/.exec(it)[1]);

const git = (...args) =>
  execFileSync('git', ['-c', 'user.name=a', '-c', 'user.email=a@example.com', ...args], {
    stdio: 'pipe',
  });

/** Commits all files, and first replaces the stand-in for a repository that `useFiles` creates. */
function commit() {
  if (!existsSync('.git/objects')) {
    rmSync('.git/HEAD');
    git('init');
  }
  git('add', '.');
  git('commit', '--no-gpg-sign', '--message=change');
}

describe('an entry whose object moves', () => {
  it.each([
    ['manifests', { 'web/a.yaml': service() }, 'a.yaml'],
    ['a failed build', { 'web/kustomization.yaml': 'resources: [b.yaml]' }, 'kustomization.yaml'],
    ['a chart', edit(chart, 'web/values.yaml', 'port: 80', 'port: 80000'), 'values.yaml'],
  ])('follows a directory with %s, but not its copy', async (_case, files, file) => {
    await adopt(files);
    renameSync('web', 'shop');
    expect(await check({ paths: `shop/${file}` })).toEqual([]);
    expect((await validate()).warnings).toEqual([
      expect.stringContaining(`now in shop/${file}; update it with --prune-baseline`),
    ]);
    cpSync('shop', 'spare', { recursive: true });
    expect(await check({ paths: `spare/${file}` })).toHaveLength(1);
    expect((await prune()).diagnostics).toHaveLength(1);
    expect(readEntries()).toHaveLength(1);
  });

  it.each([
    ['an invalid object', service()],
    ['broken YAML', brokenYaml('a')],
    ['a repeated key', `${valid}spec: {ports: [{port: 81}]}\n`],
  ])('follows %s out of a file that is split', async (_case, text) => {
    const other = service('{port: 80}', 'api');
    await adopt({ 'a.yaml': `${other}---\n${text}` });
    writeFileSync('b.yaml', text);
    expect(await check({ paths: 'b.yaml' })).toHaveLength(1);
    writeFileSync('a.yaml', other);
    expect(await check({ paths: 'b.yaml' })).toEqual([]);
    await prune();
    expect(listFiles()).toEqual(['b.yaml']);
  });

  it('follows a kind out of a template that is split', async () => {
    const [old, added] = ['web/templates/pod.yaml', 'web/templates/api.yaml'];
    await adopt({ ...chart, [old]: `${chart[old]}---\n${service(undefined, 'api')}` });
    writeFileSync(old, chart[old]);
    writeFileSync(added, service(undefined, 'api'));
    expect(await check()).toEqual([]);
  });

  it('goes to the most similar path', async () => {
    await adopt({ 'k8s/prod/a.yaml': service(), 'k8s/dev/a.yaml': valid });
    renameSync('k8s', 'deploy');
    writeFileSync('deploy/dev/a.yaml', service());
    expect(await check()).toEqual(['deploy/dev/a.yaml:4 unknown-field']);
  });

  it('is not taken by a similar file that has no mistake, or has another entry', async () => {
    await adopt({ 'a.yaml': service(), 'b.yaml': service(), 'c.yaml': service(), 'd.yaml': valid });
    renameSync('a.yaml', 'x.yaml');
    renameSync('b.yaml', 'y.yaml');
    expect(await check({ paths: 'y.yaml' })).toEqual([]);
  });

  it('does not go from a deleted kustomization to one that already existed', async () => {
    await adopt({
      'old/kustomization.yaml': 'resources: [gone.yaml]',
      'web/kustomization.yaml': 'resources: [a.yaml]',
      'web/a.yaml': valid,
    });
    commit();
    renameSync('old', 'older');
    expect(await check()).toEqual([]);
    rmSync('older', { recursive: true });
    writeFileSync('web/kustomization.yaml', 'resources: [a.yaml, typo.yaml]');
    expect((await prune()).diagnostics).toMatchObject([{ code: 'missing-file' }]);
    expect(await check()).toEqual(['web/kustomization.yaml:1 missing-file']);
  });

  it('is not available to a later, edited copy that is checked alone', async () => {
    await adopt({ 'a.yaml': service() });
    renameSync('a.yaml', 'b.yaml');
    writeFileSync('c.yaml', service('{port: 81, scheme: HTTP}'));
    expect(await check({ paths: 'c.yaml' })).toEqual(['c.yaml:4 unknown-field']);
  });

  it('is not available to a copy that -k builds alone', async () => {
    await adopt({ 'web/a.yaml': service(), 'web/kustomization.yaml': 'resources: [a.yaml]' });
    renameSync('web', 'shop');
    expect(await check({ paths: [], kustomize: 'shop' })).toEqual([]);
    cpSync('shop', 'spare', { recursive: true });
    expect(await check({ paths: [], kustomize: 'spare' })).toEqual([
      'spare/a.yaml:4 unknown-field',
    ]);
  });

  it('follows it out of a split file of a base that -k builds without its overlay', async () => {
    const other = service('{port: 80}', 'api');
    await adopt({
      'base/a.yaml': `${other}---\n${service()}`,
      'base/kustomization.yaml': 'resources: [a.yaml]',
      'prod/kustomization.yaml': 'resources: [../base]\npatches: [{path: patch.yaml}]',
      'prod/patch.yaml': 'apiVersion: v1\nkind: Service\nmetadata: {name: web, labels: {a: b}}',
    });
    writeFileSync('base/a.yaml', other);
    writeFileSync('base/b.yaml', service());
    writeFileSync('base/kustomization.yaml', 'resources: [a.yaml, b.yaml]');
    for (const kustomize of ['base', 'prod'])
      expect(await check({ paths: [], kustomize })).toEqual([]);
  });

  it.each([
    ['the object was corrected', service(), valid, service()],
    ['another object has broken YAML', brokenYaml('a'), valid, brokenYaml('b')],
  ])('stays behind if %s', async (_case, before, after, added) => {
    await adopt({ 'a.yaml': before });
    writeFileSync('a.yaml', after);
    writeFileSync('b.yaml', added);
    expect(await check()).toEqual([expect.stringMatching(/^b.yaml/)]);
  });
});

describe('an entry whose file is deleted after the baseline was committed', () => {
  const port = (number) => service(`{port: ${number}}`);
  const inNamespace = (name, text) => text.replace('name: web', `name: web, namespace: ${name}`);
  const overlay = (number) => `resources: [../base]
patches:
  - target: {kind: Service}
    patch: |
      - {op: replace, path: /spec/ports/0/port, value: ${number}}
`;
  const base = { 'base/a.yaml': valid, 'base/kustomization.yaml': 'resources: [a.yaml]' };
  const values = (number) => `port: ${number}\n`;

  const environments = [
    ['a directory', {}, 'demo/web.yaml', 'prod/web.yaml', port],
    ['a file', {}, 'demo.yaml', 'prod.yaml', port],
    ['an overlay', base, 'demo/kustomization.yaml', 'prod/kustomization.yaml', overlay],
    ['a values file', chart, 'web/ci/demo-values.yaml', 'web/ci/prod-values.yaml', values],
  ];
  function commitBaseline() {
    writeFileSync(baseline, '# Reviewed\n', { flag: 'a' });
    commit();
  }

  it.each(environments)(
    'accepts no new error in another environment, each of which is %s',
    async (_case, files, demo, prod, create) => {
      await adopt({ ...files, [demo]: create(80000), [prod]: create(81) });
      commit();
      rmSync(demo);
      commit();
      writeFileSync(prod, create(90000));
      expect(await check({ paths: prod })).toEqual([expect.stringContaining(`${prod}:`)]);
      expect((await prune()).diagnostics).toMatchObject([{ file: prod, code: 'invalid-value' }]);
      expect(listFiles()).not.toContain(prod);
    },
  );

  it.each(environments)(
    'accepts no new error in %s of another environment after a later commit of the baseline',
    async (_case, files, demo, prod, create) => {
      await adopt({ ...files, [demo]: create(80000), [prod]: create(81) });
      rmSync(demo);
      commitBaseline();
      writeFileSync(prod, create(80000));
      expect(await check({ paths: prod })).toEqual([expect.stringContaining(`${prod}:`)]);
    },
  );

  it.each([
    ['accepts no field that was removed', '      image: a\n', ['prod.yaml:6 missing-field']],
    ['follows a field that was missing', '', []],
  ])('%s after a later commit of the baseline', async (_case, imageLine, found) => {
    const noImage =
      'apiVersion: v1\nkind: Pod\nmetadata: {name: a}\nspec:\n  containers:\n    - name: a\n';
    await adopt({ 'demo.yaml': noImage });
    rmSync('demo.yaml');
    writeFileSync('prod.yaml', noImage + imageLine);
    commitBaseline();
    writeFileSync('prod.yaml', noImage);
    expect(await check()).toEqual(found);
  });

  it('says what a partial clone needs to follow a move into an existing file', async () => {
    const other = service('{port: 80}', 'api');
    await adopt({ 'a.yaml': service(), 'b.yaml': other });
    commit();
    rmSync('a.yaml');
    writeFileSync('b.yaml', `${other}---\n${service()}`);
    commit();
    git('config', 'uploadpack.allowFilter', 'true');
    git('clone', '--filter=blob:none', pathToFileURL('.').href, 'clone');
    process.chdir('clone');
    expect((await validate()).diagnostics.map(({ hint }) => hint)).toEqual([
      expect.stringContaining(
        'the baseline entry of a.yaml may have moved here, but git cannot read the earlier files; in a partial clone, run: git fetch --refetch --no-filter',
      ),
    ]);
    git('fetch', '--refetch', '--no-filter');
    expect(await check()).toEqual([]);
  });

  it('is not offered to a third environment instead', async () => {
    await adopt({ 'a.yaml': service(), 'b.yaml': valid, 'c.yaml': valid });
    commit();
    rmSync('a.yaml');
    for (const file of ['b.yaml', 'c.yaml']) writeFileSync(file, service());
    expect(await check()).toEqual(['b.yaml:4 unknown-field', 'c.yaml:4 unknown-field']);
  });

  it.each([
    ['another object', service('{port: 80}', 'api')],
    ['its name in another namespace', inNamespace('prod', valid)],
  ])('follows its object into a file that had %s', async (_case, other) => {
    const faulty = inNamespace('demo', service());
    await adopt({ 'demo/a.yaml': faulty, 'all/b.yaml': other });
    commit();
    rmSync('demo/a.yaml');
    writeFileSync('all/b.yaml', `${other}---\n${faulty}`);
    expect(await check()).toEqual([]);
  });

  it('follows a patch that is merged into another patch of the object', async () => {
    const patch = (...fields) =>
      `apiVersion: v1\nkind: Service\nmetadata: {name: web}\nspec:\n  ${fields.join('\n  ')}\n`;
    await adopt({
      ...base,
      'prod/kustomization.yaml': 'resources: [../base]\npatches: [{path: a.yaml}, {path: b.yaml}]',
      'prod/a.yaml': patch('type: Nodeport'),
      'prod/b.yaml': patch('selector: {app: web}'),
    });
    commit();
    rmSync('prod/a.yaml');
    writeFileSync('prod/b.yaml', patch('selector: {app: web}', 'type: Nodeport'));
    writeFileSync('prod/kustomization.yaml', 'resources: [../base]\npatches: [{path: b.yaml}]');
    expect(await validate()).toMatchObject({
      diagnostics: [],
      accepted: [{ file: 'prod/b.yaml' }],
    });
  });

  it('follows a value that is merged into another values file', async () => {
    const [source, target] = ['web/ci/a-values.yaml', 'web/ci/b-values.yaml'];
    await adopt({ ...chart, [source]: values(80000), [target]: 'type: NodePort\n' });
    commit();
    rmSync(source);
    writeFileSync(target, values(80000), { flag: 'a' });
    expect(await validate()).toMatchObject({ diagnostics: [], accepted: [{ file: target }] });
  });

  it('follows a move that a later commit of the baseline has not recorded', async () => {
    const other = service('{port: 80}', 'api');
    await adopt({ 'a.yaml': `${other}---\n${service()}` });
    writeFileSync('a.yaml', other);
    writeFileSync('b.yaml', service());
    commit();
    expect(await check()).toEqual([]);
  });
});

describe('pruneBaseline', () => {
  it('drops and lowers entries, and fails for a new mistake that writeBaseline then lists', async () => {
    await adopt({ 'a.yaml': service(), 'b.yaml': twoMistakes });
    writeFileSync('a.yaml', service('{port: 80800}'));
    writeFileSync('b.yaml', service());
    expect(await runCli(['validate', '.', '--prune-baseline'])).toMatchObject({ code: 1 });
    expect(readEntries()).toEqual([expect.stringMatching(/"b.yaml".*count: 1/)]);
    const { stderr } = await runCli(['validate', '.', '--write-baseline']);
    expect(stderr.match(/newly accepted: \S+?:/g)).toEqual(['newly accepted: a.yaml:']);
  });

  it.each([
    [
      'its count is exceeded',
      service('{name: a, port: 80, scheme: a}, {name: a, port: 81, scheme: a}'),
      'the baseline accepts 1 of these 2 findings',
    ],
    ['its file does not parse', 'apiVersion: v1\nkind: Service\n<<<<<<< a\n', 'markers'],
  ])('keeps the entry of a moved object while %s', async (_case, text, hint) => {
    await adopt({ 'a.yaml': service() });
    rmSync('a.yaml');
    writeFileSync('b.yaml', text);
    await prune();
    expect((await validate()).diagnostics[0].hint).toContain(hint);
    writeFileSync('b.yaml', service());
    expect(await check()).toEqual([]);
  });

  it('updates one baseline for directories with different settings', async () => {
    await adopt({ 'a.yaml': service(), 'shop/b.yaml': service(), 'shop/c.yaml': service() });
    writeFileSync('shop/.frontdesk.yaml', 'validate: {}');
    for (const file of ['a.yaml', 'shop/b.yaml']) writeFileSync(file, valid);
    await prune();
    expect(listFiles()).toEqual(['shop/c.yaml']);
  });

  it('creates no baseline, and rejects the other flags of the baseline', async () => {
    useFiles({ 'a.yaml': valid });
    expect((await prune()).warnings).toEqual(['there is no baseline to prune']);
    for (const other of ['writeBaseline', 'noBaseline'])
      await expect(prune({ [other]: true })).rejects.toThrow(`cannot be combined with ${other}`);
    expect(existsSync(baseline)).toBe(false);
  });

  it('adds the fingerprint to an entry without one, which accepts its finding until then', async () => {
    useFiles({
      'a.yaml': service('{port: 80000}'),
      [baseline]: `accepted:
- {file: a.yaml, code: invalid-value, severity: error, object: Service/web, field: "spec.ports[].port", count: 1}`,
    });
    expect(await check()).toEqual([]);
    await prune();
    expect(readEntries()).toEqual([expect.stringContaining('fingerprint')]);
    expect(await check()).toEqual([]);
  });
});

it.each([
  [
    'overlay',
    { 'web/a.yaml': service(), 'web/kustomization.yaml': 'resources: [a.yaml]' },
    'kustomization.yaml',
    (name) => `resources: [../web]\nnamePrefix: ${name}-`,
  ],
  ['Application', { ...chart, 'web/templates/service.yaml': service() }, 'app.yaml', application],
])(
  'an accepted error fails in a further %s that is checked alone',
  async (_case, files, file, create) => {
    await adopt({ ...files, [`a/${file}`]: create('a') });
    expect(await check({ paths: `a/${file}` })).toEqual([]);
    mkdirSync('b');
    writeFileSync(`b/${file}`, create('b'));
    expect(await check({ paths: `b/${file}` })).toEqual([expect.stringContaining('unknown-field')]);
  },
);

describe('a new faulty value of a chart', () => {
  const values = (memory) => `resources: {requests: {memory: ${memory}}}`;

  it("is not accepted by the entry of the template's own warning", async () => {
    const pod = 'web/templates/pod.yaml';
    const sidecar = `    - name: b\n      image: b\n      ${values('1.2Gi')}\n`;
    await adopt({ ...chart, [pod]: chart[pod] + sidecar });
    writeFileSync(
      'web/values.yaml',
      chart['web/values.yaml'].replace(/limits.*/s, 'requests:\n    memory: 1.3Gi'),
    );
    const paths = 'web/values.yaml';
    expect(await check({ paths })).toEqual(['web/values.yaml:9 server-warning warning']);
    await write({ paths });
    expect(await check()).toEqual([]);
  });
});

it("a template's accepted warning stays accepted in a further case", async () => {
  const twice = '        - name: PORT\n          value: a\n        - name: PORT\n';
  const files = edit(chart, 'web/templates/pod.yaml', '        - name: PORT\n', twice);
  await adopt({ ...files, 'cart.yaml': application('cart') });
  writeFileSync('search.yaml', application('search'));
  expect(await validate()).toMatchObject({
    diagnostics: [],
    accepted: [{ range: { line: 14 }, cases: { length: 2 } }],
  });
});
