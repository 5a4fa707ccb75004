import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it } from '@jest/globals';
import { onTestFinished } from '../support/cleanup.js';

it('npm pack leaves out the files that running an example creates', () => {
  const directory = mkdtempSync(join(tmpdir(), 'frontdesk-pack-'));
  onTestFinished(() => {
    rmSync(directory, { recursive: true });
  });
  const manifest = readFileSync(new URL('../../../package.json', import.meta.url), 'utf8');
  const { name, version, files } = JSON.parse(manifest);
  writeFileSync(join(directory, 'package.json'), JSON.stringify({ name, version, files }));
  const created = ['node_modules/a/index.js', 'package-lock.json', 'report.html', '.venv/a.py'];
  for (const file of ['operator.js', ...created]) {
    const path = join(directory, 'docs/examples/operator', file);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, '');
  }

  const output = execFileSync('npm', ['pack', '--dry-run', '--json'], {
    cwd: directory,
    encoding: 'utf8',
  });
  const [packed] = Object.values(JSON.parse(output));
  expect(packed.files.map(({ path }) => path)).toEqual([
    'docs/examples/operator/operator.js',
    'package.json',
  ]);
}, 60_000);
