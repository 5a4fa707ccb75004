// Describes the terminal, file or pipe that receives a command's output.
import { printable } from '../../runtime/text/sanitize.ts';

export interface Screen {
  readonly isTerminal: boolean;
  /** Infinity for a file or a pipe. */
  readonly columns: number;
  readonly hasColors: boolean;
}

/** A file or a pipe. */
export const plainScreen: Screen = { isTerminal: false, columns: Infinity, hasColors: false };

export const stdoutScreen = (): Screen => screenOf(process.stdout);

/** NO_COLOR switches colors off (no-color.org). */
export function screenOf({ isTTY, columns }: NodeJS.WriteStream): Screen {
  if (!isTTY) return plainScreen;
  return { isTerminal: true, columns, hasColors: (process.env['NO_COLOR'] ?? '') === '' };
}

export const remainingColumns = (usedColumns: number, { columns }: Screen): number =>
  Math.max(columns - usedColumns, 0);

/** Escapes control characters and truncates the text to the rest of the terminal line. */
export function fitToLine(raw: string, usedColumns: number, screen: Screen): string {
  const text = printable(raw);
  const available = remainingColumns(usedColumns, screen);
  return text.length <= available ? text : `${text.slice(0, Math.max(available - 1, 0))}…`;
}
