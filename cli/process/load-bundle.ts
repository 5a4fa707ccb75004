// The program in one script, for servers: reading and compiling it anew is a third of their start, so what was compiled is kept. It lies
// where Node is told to keep such code (NODE_COMPILE_CACHE), else beside the script.
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { runScript } from './v8-code-cache.js';
import type { program, startOver } from '../program.js';

export interface Program {
  readonly program: typeof program;
  readonly startOver: typeof startOver;
}

/** After the start: the first requests have functions of their own. */
const keepAfterMs = 1_000;

/** @param command each calls other functions when it starts */
export function compiledProgram(command: string): Program | undefined {
  const file = fileURLToPath(new URL('../commonjs/all.js', import.meta.url));
  // Modules that were not joined run as they are.
  if (!existsSync(file)) return undefined;
  const { NODE_COMPILE_CACHE: chosen = '', NODE_DISABLE_COMPILE_CACHE: isOff = '' } = process.env;
  const folder = chosen === '' ? join(dirname(file), '..', 'compiled') : chosen;
  const name = `frontdesk-${command}-${process.version}-${process.arch}`;
  const { exports, keep } = runScript(file, isOff === '' ? join(folder, name) : undefined);
  // as: the script has this part (scripts/build-cjs.mjs)
  const { program } = exports as { program: Program };
  if (keep) {
    void program.startOver.then(() => {
      keepLater(keep);
    });
  }
  return program;
}

/** At the latest when the process ends: a test's server may not live that long, nor may any of its successors. */
function keepLater(keep: () => void): void {
  const keepOnce = (): void => {
    clearTimeout(timer);
    process.off('exit', keepOnce);
    try {
      keep();
    } catch {
      // A folder that cannot be written costs the time only.
    }
  };
  const timer = setTimeout(keepOnce, keepAfterMs).unref();
  process.on('exit', keepOnce);
}
