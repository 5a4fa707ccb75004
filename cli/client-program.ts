// The program for a command line that runs or completes one of the client commands.
import * as jsYaml from 'js-yaml';
import { useBundledJsYaml } from '../apiserver/apimachinery/yaml/yaml.ts';
import { clientCommands } from './client-commands.ts';
import { createLocalHost } from './client/local-host.ts';
import { splitCommand } from './command-name.ts';
import type { RunCommand } from './command.ts';
import { prepareClientProcess, runCommand } from './run-command.ts';

export { startupComplete } from './process/startup-complete.ts';

export function program(argv: readonly string[]): Promise<number> {
  const [name, args] = splitCommand(argv);
  prepareClientProcess();
  useBundledJsYaml(jsYaml);
  return runCommand(() => loadCommand(name), args);
}

async function loadCommand(name: string): Promise<RunCommand> {
  const run = await clientCommands[name]?.load();
  if (run !== undefined) return (args) => run(args, createLocalHost());
  const { completion } = await import('./commands/completion.ts');
  return (args) => completion(clientCommands, args);
}
