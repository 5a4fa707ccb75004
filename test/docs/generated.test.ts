import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from '@jest/globals';
import { root } from './pages.js';

it.each(['scripts/build-lesson-docs.mjs', 'scripts/build-reference-docs.mjs'])(
  'the pages that %s generates are up to date',
  async (script) => {
    const check = promisify(execFile)(process.execPath, [script, '--check'], { cwd: root });
    await expect(check).resolves.toEqual({ stdout: '', stderr: '' });
  },
  120_000,
);
