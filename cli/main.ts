#!/usr/bin/env node
// Where the program begins. A server starts from the program in one script, which was compiled at an earlier start
// (cli/process/load-bundle.ts); everything else imports the few modules that it needs.
import module from 'node:module';
import { commandOf, isServer } from './command-name.js';

const argv = process.argv.slice(2);
const { program } = (isServer(argv) ? await compiled() : undefined) ?? (await modules());

// exitCode, not exit(): what is still being written to a pipe gets out.
process.exitCode = await program(argv);

async function compiled() {
  const { compiledProgram } = await import('./process/load-bundle.js');
  return compiledProgram(commandOf(argv)[0]);
}

async function modules() {
  // Node 22 and later keep what was compiled at the last start: a quarter of a start's time. Older ones do not have it.
  const { enableCompileCache } = module as { enableCompileCache?: () => unknown };
  enableCompileCache?.();
  return import('./program.js');
}
