// Builds frontdesk at an earlier commit from the Git history.
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { buildSync } from 'esbuild';

const root = fileURLToPath(new URL('../../..', import.meta.url));

/** A shallow clone or a source archive does not have the commit. */
export const hasHistory = (commit: string): boolean =>
  spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: root }).status === 0;

/** Returns the path of the main module. */
export function buildEarlier(commit: string, directory: string): string {
  const files = execFileSync('git', ['archive', commit, '--', ':!test', ':!docs'], {
    cwd: root,
    maxBuffer: 1 << 28,
  });
  mkdirSync(directory, { recursive: true });
  execFileSync('tar', ['-x', '-C', directory], { input: files });
  symlinkSync(join(root, 'node_modules'), join(directory, 'node_modules'));
  buildSync({
    absWorkingDir: directory,
    entryPoints: ['cli/main.ts'],
    outdir: 'dist/bundle/frontdesk',
    bundle: true,
    splitting: true,
    format: 'esm',
    platform: 'node',
    packages: 'external',
    logLevel: 'error',
  });
  return join(directory, 'dist/bundle/frontdesk/main.js');
}
