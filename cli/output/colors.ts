// Terminal colors. Output is plain if stdout is not a terminal or NO_COLOR is set (no-color.org).

/** SGR codes (ECMA-48). */
const colors = { create: 32, update: 33, delete: 31, quiet: 2 } as const;

export function colorize(color: keyof typeof colors, text: string): string {
  const isPlain = !process.stdout.isTTY || (process.env['NO_COLOR'] ?? '') !== '';
  return isPlain ? text : `\u001b[${colors[color]}m${text}\u001b[0m`;
}
