// The description of one CLI command. It is separate from the command table, so that the commands
// which the table loads can use it without an import cycle.
import type { FlagTable } from '../runtime/flag-parser.js';

export type RunCommand = (argv: readonly string[]) => Promise<number>;

export interface Command {
  /** The synopsis of the arguments after the command name. */
  readonly usage: string;
  readonly summary: string;
  readonly load: () => Promise<RunCommand>;
  /** For a command with subcommands, the union of their flags. */
  readonly flags: () => Promise<FlagTable>;
  /** The prefix of the environment variables that also set the flags, as in PREFIX_FLAG_NAME. */
  readonly envPrefix?: string;
  /** The subcommands, each with its own flags. */
  readonly subcommands?: () => Promise<Readonly<Record<string, FlagTable>>>;
}
