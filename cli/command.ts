// The description of one CLI command. It is separate from the command table, so that the commands
// which the table loads can use it without an import cycle.
import type { FlagGroup } from '../cluster/flags/parser/help-groups.ts';
import type { FlagTable } from '../runtime/options/flag-parser.ts';

export type RunCommand = (argv: readonly string[]) => Promise<number>;

/** The parts of a command's help that come from neither its summary nor its flags. */
export interface CommandHelp {
  /** Text that follows the summary, with its own line breaks and at most 100 columns. */
  readonly details?: string;
  readonly examples: readonly (readonly [description: string, commandLine: string])[];
  /** The headings of the flags. Without them, the flags are listed in the order of their table. */
  readonly flagGroups?: readonly FlagGroup[];
}

/** The headings of `frontdesk help`, in order. The three main uses come first. */
export const commandGroups = [
  'Validate and apply manifests',
  'List and watch objects',
  'Learn how state is stored',
  'Run a server',
  'As in kubectl',
  'Find bugs',
  'Set up other tools',
] as const;

export interface Command<Run = RunCommand> {
  readonly group: (typeof commandGroups)[number];
  /** The synopsis of the arguments after the command name. */
  readonly usage: string;
  readonly summary: string;
  readonly help: () => Promise<CommandHelp>;
  readonly load: () => Promise<Run>;
  /** For a command with subcommands, the union of their flags. */
  readonly flags: () => Promise<FlagTable>;
  /** The small bundle that runs the command. Without it, the command runs from the full one. */
  readonly bundle?: 'client-commands' | 'validate' | 'lsp' | 'overview';
  /** The prefix of the environment variables that also set the flags, as in PREFIX_FLAG_NAME. */
  readonly envPrefix?: string;
  /**
   * How the arguments name objects, for shell completion. With `none`, only --namespace is completed.
   * If it is unset, completion contacts no server.
   */
  readonly objectArguments?:
    | 'TYPE NAME'
    | 'SUBCOMMAND TYPE NAME'
    | 'TYPE/NAME'
    | 'TYPE'
    | 'POD'
    | 'KEY'
    | 'none';
  /** The subcommands, each with its own flags. */
  readonly subcommands?: () => Promise<Readonly<Record<string, FlagTable>>>;
}
