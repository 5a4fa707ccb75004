import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import { onTestFinished } from '../../support/cleanup.js';
import { program } from '../../support/program.js';
import { useFiles } from '../../support/use-files.js';
import { Editor } from './editor.js';
import { misspelled, overlay } from './manifests.js';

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
  await editor.connection.sendRequest('shutdown');
  await expect(editor.settle()).rejects.toMatchObject({ code: -32_600 });
  editor.notify('exit');
  expect(await once(child, 'exit')).toEqual([0, null]);
});

it('the bundle from which the other commands start has no language server', () => {
  const bundle = readFileSync(join(program, '../../commonjs/all.js'), 'latin1');
  expect(bundle.includes('textDocument/publishDiagnostics')).toBe(false);
});
