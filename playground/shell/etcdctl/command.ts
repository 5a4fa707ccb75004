// The definition of one command of the page's etcdctl.
import type { FlagTable, Parsed } from '../../../runtime/options/flag-parser.ts';
import type { ProgramContext } from '../program.ts';
import type { ShellHost } from '../types.ts';
import type { EtcdClient } from './client.ts';
import { formatOutput, type Output, type OutputOptions } from './output.ts';

/** Runs another program of the shell, and returns its exit code. */
export type RunProgram = (
  name: string,
  args: readonly string[],
  context: ProgramContext,
) => Promise<number> | number;

export interface CommandContext extends ProgramContext {
  readonly host: Pick<ShellHost, 'restoreSnapshot'>;
  readonly client: EtcdClient;
  readonly output: OutputOptions;
  readonly runProgram: RunProgram;
}

export interface EtcdctlCommand<Table extends FlagTable = FlagTable> {
  readonly usage: string;
  readonly summary: string;
  readonly flags: Table;
  readonly hasTable?: true;
  /** Resolves to the exit code. */
  run(args: Parsed<Table>, context: CommandContext): Promise<number>;
}

/** Gives `run` the types of the command's own flags. */
export const command = <Table extends FlagTable>(
  definition: EtcdctlCommand<Table>,
): EtcdctlCommand => definition;

export function print({ stdout, output }: CommandContext, content: Output): number {
  stdout(formatOutput(content, output));
  return 0;
}
