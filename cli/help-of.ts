// Loads a command's help only when it is shown.
import type { commandHelp } from './command-help.js';
import type { Command } from './command.js';

export const helpOf =
  (name: keyof typeof commandHelp): Command['help'] =>
  async () =>
    (await import('./command-help.js')).commandHelp[name];
