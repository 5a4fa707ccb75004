// The program for a command line that runs or completes one of the client commands.
import * as jsYaml from 'js-yaml';
import { useBundledJsYaml } from '../apiserver/apimachinery/yaml/yaml.js';
import { clientCommands } from './client-commands.js';
import { createLocalHost } from './client/local-host.js';
import { splitCommand } from './command-name.js';
import type { RunCommand } from './command.js';
import { prepareClientProcess, runCommand } from './run-command.js';

export { startupComplete } from './process/startup-complete.js';

export function program(argv: readonly string[]): Promise<number> {
  const [name, args] = splitCommand(argv);
  prepareClientProcess();
  useBundledJsYaml(jsYaml);
  return runCommand(() => loadCommand(name), args);
}

async function loadCommand(name: string): Promise<RunCommand> {
  const run = await clientCommands[name]?.load();
  if (run !== undefined) return (args) => run(args, createLocalHost());
  const { completion } = await import('./commands/completion.js');
  return (args) => completion(clientCommands, args);
}
