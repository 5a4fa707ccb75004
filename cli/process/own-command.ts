// Tells how to start this program again, both as an npm package and as the standalone executable.
import { realpathSync } from 'node:fs';

/** The executable's launcher makes the executable itself the script. */
export const isStandalone = (): boolean => process.argv[1] === process.execPath;

/** Returns the command that precedes frontdesk's own arguments. */
export function frontdeskCommand(): readonly [program: string, ...args: string[]] {
  if (isStandalone()) return [process.execPath];
  return [process.execPath, realpathSync(process.argv[1] ?? '')];
}
