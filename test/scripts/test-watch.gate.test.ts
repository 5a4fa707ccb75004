// Tests the watch mode of scripts/test.mjs in a project whose build only prints a source file.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFile, mkdir, mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { sourceDirectories } from '../../scripts/project.mjs';
import { onTestFinished } from '../support/cleanup.ts';
import { until } from '../support/until.ts';

const repository = new URL('../../', import.meta.url);

it('--watch runs again each time an editor saves a file by replacing it', async () => {
  const root = await mkdtemp(join(tmpdir(), 'frontdesk-'));
  onTestFinished(() => rm(root, { recursive: true, force: true }));
  for (const directory of [...sourceDirectories, 'scripts', 'test/a'])
    await mkdir(join(root, directory), { recursive: true });
  for (const file of ['scripts/test.mjs', 'scripts/project.mjs'])
    await copyFile(new URL(file, repository), join(root, file));
  // The build fails, so that a run ends before it starts Jest.
  await writeFile(
    join(root, 'scripts/prepare.mjs'),
    `import { readFileSync } from 'node:fs';
     console.error(readFileSync('test/a/b.ts', 'utf8'));
     process.exitCode = 1;`,
  );
  const save = async (text) => {
    await writeFile(join(root, 'unsaved'), text);
    await rename(join(root, 'unsaved'), join(root, 'test/a/b.ts'));
  };

  await save('version 1');
  const child = spawn(process.execPath, ['scripts/test.mjs', 'default', '--watch'], { cwd: root });
  const exited = once(child, 'exit');
  onTestFinished(() => child.kill() && exited);
  let output = '';
  child.stderr.on('data', (data) => (output += data));
  const waitForRun = (text) => until(() => output.includes(`${text}\n\nWaiting`));
  await waitForRun('version 1');
  for (const text of ['version 2', 'version 3']) {
    await save(text);
    await waitForRun(text);
  }
  expect(new Set(output.match(/version \d/g))).toEqual(
    new Set(['version 1', 'version 2', 'version 3']),
  );
});
