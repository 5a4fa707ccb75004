// Builds frontdesk if necessary, and runs it in this process: `node scripts/start.mjs COMMAND ...`.
//
// The npm scripts start this file with `exec`, because npm forwards a signal only to the shell that
// runs a script, and Debian's sh does not pass it on. On Windows, exec.cmd provides that command.
import './check-node-version.cjs';
import { spawnSync } from 'node:child_process';
import { pathToFileURL } from 'node:url';
import { fromRoot } from './project.mjs';

// The build can take a minute, so this does not wait for cli/main.ts to take both precautions.
process.on('SIGUSR1', () => undefined);
// Running TypeScript costs time and memory, which a command without flags can save.
if (process.argv.length > 3) {
  const { hideSecretArguments } = await import('../runtime/process/hide-secret-arguments.ts');
  hideSecretArguments();
}

const build = [fromRoot('scripts/prepare.mjs'), '--no-types'];
const nodeOptions = `${process.env['NODE_OPTIONS'] ?? ''} --disable-sigusr1`;
const env = { ...process.env, NODE_OPTIONS: nodeOptions };
const { status } = spawnSync(process.execPath, build, { stdio: 'inherit', env });
if (status !== 0) process.exit(status ?? 1);

// frontdesk uses this path to start further processes, and in the commands that it prints.
const program = fromRoot('dist/bundle/frontdesk/main.js');
process.argv[1] = program;
await import(pathToFileURL(program).href);
