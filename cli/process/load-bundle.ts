// Loads the single-file bundle that server commands run. Reading and compiling it takes a third of
// the startup time, so V8's code cache is saved in NODE_COMPILE_CACHE, or else next to the bundle.
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { runScript } from './v8-code-cache.js';
import type { program, startupComplete } from '../program.js';

export interface Program {
  readonly program: typeof program;
  readonly startupComplete: typeof startupComplete;
}

/** The cache is saved this long after startup, so that it covers the code of the first requests. */
const saveDelayMs = 1_000;

/** @param command Selects the cache file, because each command runs different code at startup. */
export function loadBundle(command: string): Program | undefined {
  const file = fileURLToPath(new URL('../commonjs/all.js', import.meta.url));
  // Without a bundle, the caller falls back to the individual modules.
  if (!existsSync(file)) return undefined;
  const { NODE_COMPILE_CACHE: chosen = '', NODE_DISABLE_COMPILE_CACHE: isOff = '' } = process.env;
  const cacheDir = chosen === '' ? join(dirname(file), '..', 'compiled') : chosen;
  const name = `frontdesk-${command}-${process.version}-${process.arch}`;
  const { exports, keep } = runScript(file, isOff === '' ? join(cacheDir, name) : undefined);
  // Safe because scripts/build-cjs.mjs gives the bundle this export.
  const { program } = exports as { program: Program };
  if (keep) {
    void program.startupComplete.then(() => {
      scheduleSave(keep);
    });
  }
  return program;
}

/** Saves after a delay or on exit, because test servers may never live as long as the delay. */
function scheduleSave(keep: () => void): void {
  const saveOnce = (): void => {
    clearTimeout(timer);
    process.off('exit', saveOnce);
    try {
      keep();
    } catch {
      // An unwritable cache directory only makes the next startup slower.
    }
  };
  const timer = setTimeout(saveOnce, saveDelayMs).unref();
  process.on('exit', saveOnce);
}
