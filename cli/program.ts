// Dispatches the command line and imports only the selected command.
import { asksForHelp, ownArguments, splitCommand, isServerCommand } from './command-name.ts';
import { commands } from './command-table.ts';
import { exitOnFailedOutput, prepareClientProcess, runCommand } from './run-command.ts';

export { startupComplete } from './process/startup-complete.ts';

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
  return (await import('./commands/help.ts')).help(command, args);
}
