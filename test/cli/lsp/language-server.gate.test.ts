import { existsSync, readFileSync, rmSync, symlinkSync, writeFileSync, chmodSync } from 'node:fs';
import { delimiter, dirname, resolve } from 'node:path';
import { startBackend } from '../../support/mock-servers/backend-server.ts';
import { findProgram } from '../../support/programs/kubectl.ts';
import { until } from '../../support/until.ts';
import { useFiles } from '../../support/use-files.ts';
import { describeShown, describeValidated, Editor, uriOf } from './editor.ts';
import { crd, deployment, misspelled, overlay, widget } from './manifests.ts';

const originalPath = process.env.PATH;
beforeEach(async () => {
  process.env.PATH = originalPath;
  process.env.PATH = dirname(await findProgram('kubectl')) + delimiter + originalPath;
});

async function edit(files, names, options) {
  useFiles(files);
  const editor = await Editor.start(options);
  for (const name of names) editor.open(name);
  return editor;
}

/** Replaces git, kubectl and kustomize. Returns a function that lists the runs so far. */
function recordPrograms(script = 'exit 1') {
  const log = resolve('.git/runs');
  for (const name of ['git', 'kubectl', 'kustomize']) {
    writeFileSync(
      `.git/${name}`,
      `#!/bin/sh\n[ "$1" = version ] && exit\necho ${name} >> '${log}'\n${script}\n`,
    );
    chmodSync(`.git/${name}`, 0o755);
  }
  process.env.PATH = resolve('.git') + delimiter + process.env.PATH;
  return () => (existsSync(log) ? readFileSync(log, 'utf8').trim().split('\n') : []);
}

describe('a manifest', () => {
  it('shows an accepted finding as a hint, also beside a new error in unsaved text', async () => {
    const entry =
      '{file: web.yaml, code: unknown-field, severity: error, object: Deployment/web, field: spec.replica, count: 1}';
    const editor = await edit(
      {
        'web.yaml': misspelled,
        'kustomization.yaml': 'resources: [web.yaml]\nnamePrefix: a-',
        '.frontdesk-baseline.yaml': `accepted: [${entry}]`,
      },
      ['web.yaml'],
    );
    const hint = { code: 'unknown-field', severity: 4 };
    expect(await editor.diagnostics('web.yaml')).toMatchObject([hint]);
    editor.replace('web.yaml', 'image:', 'imag:');
    expect(await editor.diagnostics('web.yaml')).toMatchObject([{ severity: 1 }, hint]);
  });

  it('shows an accepted finding as a hint after its file has moved', async () => {
    const entry =
      '{file: old.yaml, code: unknown-field, severity: error, object: Deployment/web, field: spec.replica, count: 1}';
    const files = { 'web.yaml': misspelled, '.frontdesk-baseline.yaml': `accepted: [${entry}]` };
    const editor = await edit(files, ['web.yaml']);
    expect(await editor.diagnostics('web.yaml')).toMatchObject([{ severity: 4 }]);
    editor.replace('web.yaml', 'name: web', 'name: api');
    expect(await editor.diagnostics('web.yaml')).toMatchObject([{ severity: 1 }]);
  });

  it("has the summary of a diagnostic's code as related information", async () => {
    const textDocument = {
      publishDiagnostics: { relatedInformation: true },
      codeAction: { codeActionLiteralSupport: { codeActionKind: { valueSet: ['quickfix'] } } },
    };
    const editor = await edit({ 'web.yaml': misspelled }, ['web.yaml'], { textDocument });
    const [{ range, relatedInformation }] = await editor.diagnostics('web.yaml');
    expect(relatedInformation).toEqual([
      { location: { uri: uriOf('web.yaml'), range }, message: 'The kind has no such field.' },
    ]);
  });

  it('is checked without a damaged baseline, whose line is marked', async () => {
    const editor = await edit(
      { 'web.yaml': misspelled, '.frontdesk-baseline.yaml': 'accepted:\n- {a: 1}\n- {a: ]\n' },
      ['web.yaml'],
    );
    expect(await editor.summary()).toEqual([
      '.frontdesk-baseline.yaml:3 invalid-value',
      'web.yaml:6 unknown-field',
    ]);
  });

  it('has only a note if it is a preprocessed template', async () => {
    const editor = await edit(
      {
        'web.yaml': `${deployment}{{ end }}\n`,
        '.frontdesk.yaml': 'validate: {preprocessed: web.yaml}',
      },
      ['web.yaml'],
    );
    expect(await editor.diagnostics('web.yaml')).toEqual([]);
    expect(await editor.notes('web.yaml')).toEqual([expect.stringContaining('is preprocessed')]);
  });

  it('shows an error until its fix is applied, and nothing after it is closed', async () => {
    const editor = await edit({ 'web.yaml': misspelled }, ['web.yaml']);
    expect(await editor.diagnostics('web.yaml')).toEqual([
      {
        range: { start: { line: 5, character: 2 }, end: { line: 5, character: 9 } },
        severity: 1,
        source: 'frontdesk',
        code: 'unknown-field',
        message: 'unknown field "replica" in the spec of Deployment web; did you mean "replicas"?',
      },
    ]);
    expect(await editor.fixes('web.yaml', 5)).toEqual([]);
    const [fix] = await editor.fixes('web.yaml', 6);
    expect(fix).toMatchObject({ title: 'Rename to replicas', kind: 'quickfix', isPreferred: true });
    editor.apply('web.yaml', fix);
    expect(editor.textOf('web.yaml')).toBe(deployment);
    expect(await editor.summary()).toEqual([]);
    editor.replace('web.yaml', '2', '-2');
    expect(await editor.summary()).toEqual(['web.yaml:6 invalid-value']);
    editor.close('web.yaml');
    expect(await editor.summary()).toEqual([]);
  });

  it('has the right positions with CRLF and emoji, and prefers neither of two fixes', async () => {
    const line = '          resources: {claims: [], limits: {memory: 512MB}} # 😀';
    const text = `# 😀\n${deployment}          args: ["😀😀", 1]\n${line}\n`.replaceAll(
      '\n',
      '\r\n',
    );
    const editor = await edit({ 'web.yaml': text }, ['web.yaml']);
    const marked = (await editor.diagnostics('web.yaml')).map(({ range: { start, end } }) =>
      text.split('\r\n')[start.line].slice(start.character, end.character),
    );
    expect(marked).toEqual(['1', '512MB']);
    editor.apply('web.yaml', (await editor.fixes('web.yaml', 17))[0]);
    const fixes = await editor.fixes('web.yaml', 18);
    expect(fixes.map(({ title, isPreferred }) => [title, isPreferred])).toEqual([
      ['Change to 512M', false],
      ['Change to 512Mi', false],
    ]);
    editor.apply('web.yaml', fixes[1]);
    expect(editor.textOf('web.yaml')).toBe(text.replace(' 1]', ' "1"]').replace('512MB', '512Mi'));
    expect(await editor.summary()).toEqual([]);
  });

  it('gets neither a result nor a fix for a text that has been replaced', async () => {
    const editor = await edit({ 'web.yaml': misspelled }, ['web.yaml'], { pauseMs: 50 });
    await editor.settle();
    editor.splice('web.yaml', 0, 0, '# One\n');
    const overtaken = editor.fixes('web.yaml');
    editor.splice('web.yaml', 0, 0, '# Two\n');
    const [{ edit: latest }] = await editor.fixes('web.yaml');
    expect(latest.changes[uriOf('web.yaml')][0].range.start.line).toBe(7);
    // Under load, the pause may end between the two changes.
    for (const { diagnostics } of await overtaken) expect(diagnostics[0].range.start.line).toBe(6);
    for (const { version, diagnostics } of editor.published)
      expect(diagnostics[0].range.start.line).toBe(4 + version);
  });

  it('has the current lines for documents that have only moved', async () => {
    const editor = await edit({ 'web.yaml': `${deployment}---\n${deployment}` }, ['web.yaml']);
    expect(await editor.summary()).toEqual(['web.yaml:20 duplicate-object']);
    editor.splice('web.yaml', 0, 0, '# One\n---\n');
    expect(await editor.summary()).toEqual(['web.yaml:22 duplicate-object']);
    expect((await editor.diagnostics('web.yaml'))[0].message).toContain('defined at line 3');
  });

  it.each(['new.yaml', 'new/[a]*{b} é#%.yaml', '-'])(
    'is checked before %s exists',
    async (name) => {
      const editor = await edit({}, []);
      editor.open(name, '');
      expect(await editor.diagnostics(name)).toEqual([]);
      editor.splice(name, 0, 0, misspelled);
      expect(await editor.summary()).toEqual([`${name}:6 unknown-field`]);
      expect(editor.messages).toEqual([]);
    },
  );

  it('is reported under the name of a link through which it is opened', async () => {
    const editor = await edit({ 'real/web.yaml': deployment }, []);
    symlinkSync('real', 'link');
    editor.open('link/web.yaml', misspelled);
    expect(await editor.summary()).toEqual(['link/web.yaml:6 unknown-field']);
  });

  it.each([
    ['a document above 16 MiB', `${deployment}#${'a'.repeat(16 << 20)}\n`, 'too-large'],
    ['deep nesting', `${deployment}a: ${'['.repeat(50_000)}\n`, 'syntax'],
  ])('gets one diagnostic for %s', async (_, text, code) => {
    const editor = await edit({ 'web.yaml': deployment }, []);
    editor.open('web.yaml', text);
    expect(await editor.diagnostics('web.yaml')).toMatchObject([{ code, severity: 1 }]);
  });
});

it('other YAML, chart templates and kinds without a schema get no error or warning', async () => {
  const files = {
    '.github/workflows/ci.yaml': 'on: push\njobs: {a: {steps: [{run: make}]}}\n',
    'compose.yaml': 'services:\n  web: [\n',
    'package.json': '{ "name": "a", }',
    'chart/Chart.yaml': 'apiVersion: v2\nname: a\n',
    'chart/values.yaml': misspelled,
    'chart/templates/web.yaml': misspelled.replace('nginx', '{{ .Values.image }}'),
    'widget.yaml': widget,
  };
  const editor = await edit(files, Object.keys(files));
  const textDocument = { uri: 'git:/web.yaml', languageId: 'yaml', version: 1, text: misspelled };
  editor.notify('textDocument/didOpen', { textDocument });
  expect(await editor.summary()).toEqual([]);
  for (const name of Object.keys(files)) editor.splice(name, 0, 0, '\n');
  expect(await editor.summary()).toEqual([]);
  const checked = editor.published.filter(({ version }) => version === 2).map(({ uri }) => uri);
  expect(new Set(checked)).toEqual(new Set(Object.keys(files).map(uriOf)));
  expect(editor.messages).toEqual([]);
});

describe('a custom resource', () => {
  it.each([
    ['its CRD exists', 'crd.yaml', crd('string')],
    ['its kind is skipped', '.frontdesk.yaml', 'validate: {skip: [Widget]}'],
  ])('has a note in its own file until %s', async (_when, file, text) => {
    const files = { 'a.yaml': widget, 'kustomization.yaml': 'resources: [a.yaml]' };
    const editor = await edit(files, Object.keys(files));
    expect(await editor.notes('a.yaml')).toEqual([expect.stringContaining('Widget has no schema')]);
    expect(await editor.notes('kustomization.yaml')).toEqual([]);
    editor.writeToDisk(file, text);
    expect(await editor.notes('a.yaml')).toEqual([]);
  });

  it("follows its CRD on the disk and in the editor, and the disk's again after a close", async () => {
    const editor = await edit({ 'crds/a.yaml': crd('string'), 'a.yaml': widget }, ['a.yaml']);
    expect(await editor.summary()).toEqual([]);
    expect(editor.registrations).toMatchObject([{ method: 'workspace/didChangeWatchedFiles' }]);
    editor.writeToDisk('crds/a.yaml', crd('integer'));
    expect(await editor.summary()).toEqual(['a.yaml:4 wrong-type']);
    editor.open('crds/a.yaml');
    editor.replace('crds/a.yaml', 'integer', 'string');
    expect(await editor.summary()).toEqual([]);
    editor.close('crds/a.yaml');
    expect(await editor.summary()).toEqual(['a.yaml:4 wrong-type']);
    editor.writeToDisk('crds/a.yaml', '');
    expect(await editor.summary()).toEqual([]);
  });

  it('is checked against the nearest of two CRDs, as in a run on the whole folder', async () => {
    const files = {
      'a/crd.yaml': crd('string'),
      'a/widget.yaml': widget,
      'b/crd.yaml': crd('integer'),
      'b/widget.yaml': widget,
    };
    const editor = await edit(files, ['a/crd.yaml', 'a/widget.yaml', 'b/widget.yaml']);
    expect(await editor.summary()).toEqual(['b/widget.yaml:4 wrong-type']);
    expect((await editor.diagnostics('b/widget.yaml')).map(describeShown)).toEqual(
      await describeValidated('b/widget.yaml', '.'),
    );
  });
});

describe.each(['{{cookiecutter.name}}', '{{.Group}}', '[a] {b,c}'])(
  'in the folder %s',
  (folder) => {
    it.each([
      { schemaLocation: ['schemas/{{.Group}}/{{.ResourceKind}}_v1.json'] },
      { schemaLocation: ['schemas'] },
      { crds: ['crds/*.txt'] },
    ])('the setting %j finds its files', async (validate) => {
      const schema = { properties: { spec: { properties: { size: { type: 'integer' } } } } };
      const files = {
        [`${folder}/.frontdesk.yaml`]: { validate },
        [`${folder}/schemas/example.com/widget_v1.json`]: schema,
        [`${folder}/crds/a.txt`]: crd('integer'),
        [`${folder}/a.yaml`]: widget,
      };
      const editor = await edit(files, [`${folder}/a.yaml`], { folders: [folder] });
      expect(await editor.summary()).toEqual([`${folder}/a.yaml:4 wrong-type`]);
      expect(editor.messages).toEqual([]);
    });
  },
);

describe('the settings', () => {
  it('take effect without a restart', async () => {
    const schema = { properties: { spec: { properties: { size: { type: 'integer' } } } } };
    const files = {
      'web.yaml': misspelled,
      'a.yaml': widget,
      's/example.com/widget_v1.json': schema,
    };
    const editor = await edit(files, ['web.yaml', 'a.yaml']);
    const summaryWith = (settings) => {
      editor.writeToDisk('.frontdesk.yaml', `validate: {${settings}}`);
      return editor.summary();
    };
    expect(await summaryWith('ignore: ["unknown-field:Deployment/web"]')).toEqual([]);
    expect(await summaryWith('')).toEqual(['web.yaml:6 unknown-field']);
    expect(await summaryWith('exclude: [web.yaml], schemaLocation: [s]')).toEqual([
      'a.yaml:4 wrong-type',
    ]);
    for (const name of ['web.yaml', 'a.yaml']) editor.splice(name, 0, 0, '\n');
    expect(await editor.summary()).toEqual(['a.yaml:5 wrong-type']);
    expect(editor.messages).toEqual([]);
  });

  it('apply to a document that was valid and has not changed', async () => {
    const hpa = `apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: a}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: a}
  minReplicas: 0
  maxReplicas: 1
  metrics:
    - {type: External, external: {metric: {name: a}, target: {type: Value, value: 1}}}
`;
    const settings = 'validate: {featureGates: [HPAScaleToZero=true]}';
    const editor = await edit({ '.frontdesk.yaml': settings, 'a.yaml': hpa }, ['a.yaml']);
    expect(await editor.summary()).toEqual([]);
    editor.writeToDisk('.frontdesk.yaml', '');
    expect(await editor.summary()).toEqual(['a.yaml:6 invalid-value']);
    expect(editor.messages).toEqual([]);
  });

  it.each([
    ['skipp: [Pod]', /^frontdesk: \.frontdesk\.yaml, line 2: .*skipp/],
    ['crds: [missing]', /^frontdesk: cannot read the CRDs of missing/],
  ])('are reported once if they have %s', async (setting, message) => {
    const files = { '.frontdesk.yaml': `validate:\n  ${setting}`, 'web.yaml': deployment };
    const editor = await edit(files, ['web.yaml']);
    await editor.settle();
    editor.splice('web.yaml', 0, 0, '\n');
    await editor.settle();
    expect(editor.messages).toEqual([expect.stringMatching(message)]);
  });

  it("are those of each file's own folder", async () => {
    const files = {
      'a/web.yaml': misspelled,
      'b/.frontdesk.yaml': 'validate: {skip: [Deployment]}',
      'b/k8s/web.yaml': misspelled,
    };
    useFiles(files);
    rmSync('.git', { recursive: true });
    const editor = await Editor.start({ folders: ['a', 'b'] });
    for (const name of ['a/web.yaml', 'b/k8s/web.yaml']) editor.open(name);
    expect(await editor.summary()).toEqual(['a/web.yaml:6 unknown-field']);
  });
});

describe('a download', () => {
  const schema = { properties: { spec: { properties: { size: { type: 'integer' } } } } };

  /** Opens a Deployment and a Widget in one file. The catalog answers only when the test does. */
  async function editWithStalledCatalog() {
    const catalog = await startBackend();
    const responses = [];
    catalog.handle = (_, response) => responses.push(response);
    process.env.FRONTDESK_ECOSYSTEM_URL = `http://127.0.0.1:${catalog.port}`;
    const files = {
      '.frontdesk.yaml': 'validate: {schemaLocation: [ecosystem]}',
      'a.yaml': `${misspelled}---\n${widget}`,
    };
    const editor = await edit(files, ['a.yaml']);
    await until(() => responses.length > 0);
    return { editor, responses };
  }

  it('delays no diagnostic, outlasts a save, and marks its kind until it ends', async () => {
    const { editor, responses } = await editWithStalledCatalog();
    expect(await editor.summary()).toEqual(['a.yaml:18 missing-schema', 'a.yaml:6 unknown-field']);
    editor.replace('a.yaml', 'replica', 'replicas');
    editor.save('a.yaml');
    expect(await editor.diagnostics('a.yaml')).toMatchObject([
      { severity: 2, message: expect.stringMatching(/Widget.*still being downloaded$/) },
    ]);
    responses[0].end(JSON.stringify(schema));
    await until(async () => (await editor.summary()).join() === 'a.yaml:20 wrong-type');
    expect(responses).toHaveLength(1);
    expect(editor.messages).toEqual([]);
  });

  it('leaves no warning if the catalog does not have the kind', async () => {
    const { editor, responses } = await editWithStalledCatalog();
    responses[0].writeHead(404).end();
    await until(async () => (await editor.summary()).join() === 'a.yaml:6 unknown-field');
    expect(editor.messages).toEqual([]);
  });

  it('that fails gets one message, and its kind keeps a warning', async () => {
    const { editor, responses } = await editWithStalledCatalog();
    responses[0].writeHead(503, { 'Retry-After': '3600' }).end();
    await until(() => editor.messages.length > 0);
    editor.replace('a.yaml', 'replica', 'replicas');
    editor.save('a.yaml');
    expect(await editor.diagnostics('a.yaml')).toMatchObject([
      { severity: 2, message: expect.stringMatching(/Widget.*could not be read$/) },
    ]);
    expect(editor.messages).toEqual([expect.stringMatching(/the server returned 503$/)]);
    expect(responses).toHaveLength(1);
  });
});

describe('a kustomization', () => {
  it('gives a file its role, also before either is saved', async () => {
    const files = { ...overlay, 'prod/kustomization.yaml': 'resources: [patch.yaml]\n' };
    const editor = await edit(files, ['prod/patch.yaml', 'prod/kustomization.yaml']);
    expect(await editor.summary()).toContain('prod/patch.yaml:9 missing-field');
    const listed = '[../base]\npatches: [{path: patch.yaml}]';
    editor.replace('prod/kustomization.yaml', '[patch.yaml]', listed);
    expect(await editor.summary()).toEqual([]);
    editor.replace('prod/kustomization.yaml', 'base', 'bass');
    editor.replace('prod/patch.yaml', 'Always', 'always');
    expect(await editor.summary()).toEqual([
      'prod/kustomization.yaml:1 missing-file',
      'prod/patch.yaml:10 invalid-value',
    ]);
  });

  it('is built after a save, and its errors have the fixes of the written file', async () => {
    const editor = await edit(overlay, ['prod/patch.yaml']);
    editor.replace('prod/patch.yaml', '- name: web', '- name: wbe');
    editor.replace('prod/patch.yaml', 'Always', 'always');
    expect(await editor.summary()).toEqual(['prod/patch.yaml:10 invalid-value']);
    editor.save('prod/patch.yaml');
    const shown = await editor.diagnostics('prod/patch.yaml');
    expect(shown.map(({ code }) => code)).toEqual(['missing-field', 'invalid-value']);
    expect(shown.map(describeShown)).toEqual(await describeValidated('prod/patch.yaml'));
    expect(await editor.fixes('prod/patch.yaml')).toMatchObject([{ title: 'Change to Always' }]);
  });

  it('shows a failed build in a file that is not open, until the cause is gone', async () => {
    const editor = await edit(overlay, ['prod/patch.yaml']);
    editor.writeToDisk('base/web.yaml', deployment.replace('name: web', 'name: other'));
    expect(await editor.summary()).toEqual([expect.stringMatching(/build-failed$/)]);
    editor.writeToDisk('base/web.yaml', misspelled);
    expect(await editor.summary()).toEqual(['base/web.yaml:6 unknown-field']);
    editor.writeToDisk('base/web.yaml', deployment);
    expect(await editor.summary()).toEqual([]);
  });

  it('is built once for its open files, and not while one of them is edited', async () => {
    const editor = await edit(overlay, []);
    const listRuns = recordPrograms('exit 0');
    for (const name of ['prod/patch.yaml', 'base/web.yaml']) editor.open(name);
    await editor.settle();
    editor.replace('base/web.yaml', 'nginx', 'httpd');
    await editor.settle();
    expect(listRuns()).toEqual(['kubectl']);
    editor.save('base/web.yaml');
    await editor.settle();
    expect(listRuns()).toEqual(['kubectl', 'kubectl']);
  });

  it('does not delay the errors of a keystroke while it is built', async () => {
    const editor = await edit(overlay, []);
    const listRuns = recordPrograms('exec sleep 600');
    editor.open('base/web.yaml');
    await until(() => listRuns().length > 0);
    editor.replace('base/web.yaml', 'replicas', 'replica');
    expect(await editor.summary()).toEqual(['base/web.yaml:6 unknown-field']);
    expect(editor.messages).toEqual([]);
  });

  it.each([
    [true, ['git', 'kubectl']],
    [false, []],
  ])('runs, with isTrusted: %s, the programs %j', async (isTrusted, programs) => {
    const files = {
      ...overlay,
      '.frontdesk.yaml': 'validate: {crds: [crds]}',
      '.gitignore': 'ignored.yaml',
      'crds/ignored.yaml': '',
      'crds/a.yaml': crd('integer'),
      'a.yaml': widget,
    };
    const editor = await edit(files, [], { isTrusted });
    const listRuns = recordPrograms('exit 0');
    for (const name of ['prod/patch.yaml', 'a.yaml']) editor.open(name);
    expect(await editor.summary()).toEqual([
      'a.yaml:4 wrong-type',
      ...(isTrusted ? [] : ['prod/kustomization.yaml:1 not-built']),
    ]);
    expect([...new Set(listRuns())]).toEqual(programs);
  });
});

describe('a missing field under an overlay', () => {
  const withOverlay = (text) => ({
    'base/kustomization.yaml': 'resources: [web.yaml]',
    'base/web.yaml': deployment,
    'prod/kustomization.yaml': `resources: [../base]\n${text}`,
  });
  const patchOf = (name) =>
    `patches: [{patch: '- {op: add, path: /spec/a, value: a}', target: {name: ${name}}}]`;

  it.each([
    ['images: [{name: nginx, newTag: v2}]', 'image:', ['missing-field']],
    [patchOf('other'), 'image:', ['missing-field']],
    [patchOf('web'), 'image:', []],
    [`namePrefix: a-\n${patchOf('a-web')}`, 'image:', []],
    ['labels: [{pairs: {a: b}}]', 'selector:', ['missing-field']],
    ['namePrefix: a', 'selector:', ['missing-field']],
    ['commonLabels: {a: b}', 'selector:', []],
  ])('with %s and without %s shows %j as it is typed', async (text, key, codes) => {
    const editor = await edit(withOverlay(text), []);
    const lines = new RegExp(`^( *)${key}.*\\n(?:\\1 .*\\n)*`, 'm');
    editor.open('base/web.yaml', deployment.replace(lines, ''));
    expect((await editor.diagnostics('base/web.yaml')).map(({ code }) => code)).toEqual(codes);
  });
});

describe('a change on the disk', () => {
  it('counts for an untouched buffer, which then gets no fixes', async () => {
    const editor = await edit({ 'web.yaml': deployment }, ['web.yaml']);
    await editor.settle();
    editor.writeToDisk('web.yaml', misspelled);
    expect(await editor.summary()).toEqual(['web.yaml:6 unknown-field']);
    expect(await editor.fixes('web.yaml')).toEqual([]);
  });

  it.each([
    ['out.yaml', false],
    ['notes.txt', false],
    ['app.properties', true],
    ['local.env', true],
  ])('of %s causes a check: %s', async (name, isChecked) => {
    const files = {
      '.gitignore': 'out.yaml\nlocal.env',
      'kustomization.yaml': 'configMapGenerator: [{name: a, envs: [app.properties, local.env]}]',
      'app.properties': '',
    };
    const editor = await edit(files, ['kustomization.yaml']);
    await editor.settle();
    const count = editor.published.length;
    editor.writeToDisk(name, '');
    await editor.settle();
    expect(editor.published.length > count).toBe(isChecked);
  });
});

it('a mistake in the settings is marked there, and hides no error', async () => {
  const files = { '.frontdesk.yaml': 'validate:\n  skipp: [Pod]', 'web.yaml': misspelled };
  const editor = await edit(files, ['web.yaml']);
  expect(await editor.summary()).toEqual([
    '.frontdesk.yaml:2 invalid-value',
    'web.yaml:6 unknown-field',
  ]);
  expect(await editor.notes('web.yaml')).toEqual([]);
  editor.writeToDisk('.frontdesk.yaml', 'validate:\n  skip: [Pod]');
  expect(await editor.summary()).toEqual(['web.yaml:6 unknown-field']);
});

it('an untitled buffer is checked', async () => {
  const editor = await edit({}, []);
  const textDocument = {
    uri: 'untitled:Untitled-1',
    languageId: 'yaml',
    version: 1,
    text: misspelled,
  };
  editor.notify('textDocument/didOpen', { textDocument });
  await editor.settle();
  expect(editor.published.at(-1)).toMatchObject({
    uri: textDocument.uri,
    diagnostics: [{ code: 'unknown-field' }],
  });
});

it('the error of a closed file is cleared while another closed file keeps its own', async () => {
  const kustomization = 'resources: [a.yaml, b.yaml]';
  const namespace = (name) => `{apiVersion: v1, kind: Namespace, metadata: {name: ${name}}}`;
  const files = { 'a.yaml': namespace('A'), 'b.yaml': namespace('B') };
  const editor = await edit({ ...files, 'kustomization.yaml': kustomization }, [
    'kustomization.yaml',
  ]);
  expect(await editor.summary()).toEqual(['a.yaml:1 invalid-value', 'b.yaml:1 invalid-value']);
  editor.writeToDisk('a.yaml', namespace('a'));
  expect(await editor.summary()).toEqual(['b.yaml:1 invalid-value']);
});
