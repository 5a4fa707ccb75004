import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { putProgramsOnPath } from '../../checkers/try/programs-on-path.ts';
import { chart, edit } from '../../checkers/validate/check.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { program } from '../../support/program.ts';
import { useFiles } from '../../support/use-files.ts';
import { describeShown, describeValidated, Editor } from './editor.ts';
import { crd, misspelled, overlay, widget } from './manifests.ts';

putProgramsOnPath();

it('frontdesk lsp --untrusted serves standard input, builds nothing, and exits on request', async () => {
  useFiles({ ...overlay, 'base/web.yaml': misspelled });
  const child = spawn(
    process.execPath,
    [program, 'lsp', '--stdio', '--untrusted', `--clientProcessId=${process.pid}`],
    { cwd: '/' },
  );
  onTestFinished(() => child.kill());
  const editor = new Editor(child.stdout, child.stdin);
  await expect(editor.settle()).rejects.toMatchObject({ code: -32_002 });
  await editor.initialize();
  editor.open('base/web.yaml');
  expect(await editor.summary()).toEqual([
    'base/web.yaml:6 unknown-field',
    'prod/kustomization.yaml:1 not-built',
  ]);
  expect(await editor.notes('base/web.yaml')).toEqual([]);
  await editor.connection.sendRequest('shutdown');
  await expect(editor.settle()).rejects.toMatchObject({ code: -32_600 });
  editor.notify('exit');
  expect(await once(child, 'exit')).toEqual([0, null]);
});

it.each([
  ['is replaced', 'shop'],
  ['is elsewhere', '/'],
])('frontdesk lsp checks a folder without git if its working directory %s', async (_, cwd) => {
  const files = {
    ...overlay,
    ...edit(chart, 'web/values.yaml', 'ClusterIP', 'Cluster'),
    'base/web.yaml': misspelled,
    'crd.yaml': crd('integer'),
    'widget.yaml': widget,
  };
  useFiles(Object.fromEntries(Object.entries(files).map(([name, it]) => [`origin/${name}`, it])));
  rmSync('.git', { recursive: true });
  mkdirSync('shop');
  const child = spawn(process.execPath, [program, 'lsp'], { cwd });
  onTestFinished(() => child.kill());
  const editor = new Editor(child.stdout, child.stdin);
  await editor.initialize(['shop']);
  rmSync('shop', { recursive: true });
  renameSync('origin', 'shop');
  process.chdir('shop');
  for (const name of ['base/web.yaml', 'web/values.yaml', 'widget.yaml']) {
    editor.open(name);
    const shown = (await editor.diagnostics(name)).map(describeShown);
    expect(shown).toEqual(await describeValidated(name, '.'));
    expect(shown).toHaveLength(1);
  }
  expect(editor.messages).toEqual([]);
});

it('the bundle from which the other commands start has no language server', () => {
  const bundle = readFileSync(join(program, '../../commonjs/all.js'), 'latin1');
  expect(bundle.includes('textDocument/publishDiagnostics')).toBe(false);
});
