// Checks the types of each TypeScript project.
import { spawnSync } from 'node:child_process';
import { fromRoot, root } from './project.mjs';

const compiler = fromRoot('node_modules/typescript/bin/tsc');

for (const project of ['.', 'console/ui', 'playground', 'scripts']) {
  const { status } = spawnSync(process.execPath, [compiler, '--project', project], {
    cwd: root,
    stdio: 'inherit',
  });
  if (status !== 0) process.exitCode = 1;
}
