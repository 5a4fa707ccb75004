// Dispatches the command line and imports only the selected command.
import { asksForHelp, ownArguments, splitCommand, isServerCommand } from './command-name.js';
import { commands } from './command-table.js';
import { exitOnFailedOutput, prepareClientProcess, runCommand } from './run-command.js';

export { startupComplete } from './process/startup-complete.js';

export async function program(argv: readonly string[]): Promise<number> {
  const [first = '', ...rest] = argv;
  if (['help', '--help', '-h'].includes(first)) return help(rest[0]);
  if (first === '--version') return program(['version']);
  const [name, args] = splitCommand(argv);
  if (name === 'help') return help(undefined);
  if (!isServerCommand(argv)) prepareClientProcess();
  const command = Object.hasOwn(commands, name) ? commands[name] : undefined;
  if (command === undefined || asksForHelp(args)) return help(name, ownArguments(args));
  return runCommand(() => command.load(), args);
}

async function help(command: string | undefined, args: readonly string[] = []): Promise<number> {
  exitOnFailedOutput();
  return (await import('./commands/help.js')).help(command, args);
}
