// Builds frontdesk at an earlier commit from the Git history.
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { buildSync } from 'esbuild';

const root = fileURLToPath(new URL('../../../..', import.meta.url));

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
  if (commit === '6aae9dd') fixTemporaryFileRace(directory);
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
  // 3bf1aeac generates its validators at build time; 6aae9dd does not.
  if (existsSync(join(directory, 'cli/type-checks.mjs'))) {
    const script = `import('./cli/type-checks.mjs').then((step) =>
      step.writeTypeChecks(process.cwd(), require('esbuild')))`;
    execFileSync(process.execPath, ['-e', script], { cwd: directory });
  }
  return join(directory, 'dist/bundle/frontdesk/main.js');
}

/**
 * A server of 6aae9dd can exit at startup if another member's CA arrives while it writes its
 * kubeconfig, because both writes use one temporary file. That has nothing to do with the stored
 * data or the peer protocol, so the build gets the unique name that later versions use.
 */
function fixTemporaryFileRace(directory: string): void {
  const file = join(directory, 'apiserver/auth/pki.ts');
  const source = readFileSync(file, 'utf8');
  writeFileSync(file, source.replace('`${path}.new`', '`${path}.${crypto.randomUUID()}.new`'));
}
