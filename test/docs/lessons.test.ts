// docs/lessons/ is made from the lessons of the page: who changes one makes the other anew.
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, it } from '@jest/globals';

it('docs/lessons/ says what the lessons of the page say', async () => {
  const maker = fileURLToPath(new URL('../../../scripts/build-lesson-docs.mjs', import.meta.url));
  const checked = promisify(execFile)(process.execPath, [maker, '--check']);
  await expect(checked).resolves.toEqual({ stdout: '', stderr: '' });
});
