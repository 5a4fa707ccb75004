// The interface of the shell's commands: their streams, files and variables.
import type { ClientHost } from '../../cli/client/host.ts';
import type { Screen } from '../../cli/output/screen.ts';
import type { Files } from './files.ts';
import { ShellError } from './syntax.ts';

export type Input = AsyncIterable<string> | Iterable<string>;

export interface ProgramContext {
  /** Undefined for the terminal, which only `etcdctl txn` reads, with `typedLines`. */
  readonly stdin: Input | undefined;
  /** Yields each line that the user types, with its line break. */
  readonly typedLines?: () => Input;
  readonly stdout: (text: string) => void;
  readonly stderr: (text: string) => void;
  /** The terminal, file or pipe behind stdout. */
  readonly screen: Screen;
  /** Aborts on Ctrl-C, or when the next command of a pipeline has ended. */
  readonly signal: AbortSignal;
  readonly files: Files;
  /** Every variable is exported. */
  readonly variables: Map<string, string>;
  readonly onProblem?: ClientHost['onProblem'];
}

/** Returns the exit code. An error that it throws is printed after the program's name. */
export type Program = (
  args: readonly string[],
  context: ProgramContext,
) => Promise<number> | number;

export function requireStdin({ stdin }: ProgramContext): Input {
  if (stdin !== undefined) return stdin;
  throw new ShellError('commands cannot read from this terminal; use a file or a pipe');
}
