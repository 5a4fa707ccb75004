// The program for a command line that runs `lsp`, whose code no other bundle has.
import { splitCommand } from './command-name.js';
import { lsp } from './lsp/lsp.js';
import { prepareClientProcess, runCommand } from './run-command.js';

export function program(argv: readonly string[]): Promise<number> {
  prepareClientProcess();
  return runCommand(() => Promise.resolve(lsp), splitCommand(argv)[1]);
}
