// The program for a command line that runs `lsp`, whose code no other bundle has.
import { splitCommand } from './command-name.ts';
import { lsp } from './lsp/lsp.ts';
import { prepareClientProcess, runCommand } from './run-command.ts';

export function program(argv: readonly string[]): Promise<number> {
  prepareClientProcess();
  return runCommand(() => Promise.resolve(lsp), splitCommand(argv)[1]);
}
