import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { root } from './pages.ts';

it.each(['scripts/build-lesson-docs.mjs', 'scripts/build-reference-docs.mjs'])(
  'the pages that %s generates are up to date',
  async (script) => {
    const check = promisify(execFile)(process.execPath, [script, '--check'], { cwd: root });
    // An outdated page makes the script fail. A busy machine only makes its server log a warning.
    await expect(check).resolves.toMatchObject({ stdout: '' });
  },
  120_000,
);
