#!/usr/bin/env node
// The CLI entry point. The build makes it CommonJS, which saves the start of Node.js's ES module
// loader, so it has no top-level await.
import { hideSecretArguments } from '../runtime/process/hide-secret-arguments.ts';
import { ignoreDebugSignal } from '../runtime/process/ignore-debug-signal.ts';
import { isServerCommand } from './command-name.ts';
import { embeddedStoreVariable, hasEtcdVariables } from './envtest/embedded-store.ts';
import { loadBundle } from './process/load-bundle.ts';

const exitGraceMs = 1000;

async function main(argv: readonly string[]): Promise<void> {
  const { env } = process;
  if (argv[0] === 'etcd' && env[embeddedStoreVariable] === 'true' && !hasEtcdVariables(env)) {
    const { runEtcdPlaceholder } = await import('./envtest/etcd-placeholder.ts');
    if ((await runEtcdPlaceholder(argv.slice(1))) === 'stopped') process.exit(0);
  }
  // There is no bundle beside this file if Node.js runs it from the source.
  const { program } = loadBundle(argv) ?? (await import('./program.ts'));
  // A command that never finishes must not succeed when the event loop runs out of work.
  process.exitCode = 1;
  // Setting exitCode instead of calling exit() lets pending writes to a pipe finish.
  process.exitCode = await program(argv);
  // grpc-js cannot cancel a connection attempt, so one to a hung etcd member would keep a stopped
  // server's process alive.
  if (isServerCommand(argv)) setTimeout(() => process.exit(), exitGraceMs).unref();
}

ignoreDebugSignal();
hideSecretArguments();
void main(process.argv.slice(2));
