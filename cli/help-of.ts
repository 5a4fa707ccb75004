// Loads a command's help only when it is shown.
import type { commandHelp } from './command-help.ts';
import type { Command } from './command.ts';

export const helpOf =
  (name: keyof typeof commandHelp): Command['help'] =>
  async () =>
    (await import('./command-help.ts')).commandHelp[name];
