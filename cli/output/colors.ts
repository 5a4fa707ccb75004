// Terminal colors.
import { stdoutScreen } from './screen.ts';

/** SGR codes (ECMA-48). */
const colors = { create: 32, update: 33, delete: 31, quiet: 2 } as const;

export function colorize(
  color: keyof typeof colors,
  text: string,
  screen = stdoutScreen(),
): string {
  return screen.hasColors ? `\u001b[${colors[color]}m${text}\u001b[0m` : text;
}
