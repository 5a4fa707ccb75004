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

/** A missing cache is saved this long after startup. */
const saveDelayMs = 1_000;
/**
 * The code of the requests up to this time is added to the cache. Compiling it is about half the
 * cost of the first write of each kind.
 */
const extendDelayMs = 10_000;
/** A server is idle if its event loop worked for less than this share of an interval. */
const maxIdleUtilization = 0.2;
const idleIntervalMs = 500;

/** @param command Selects the cache file, because each command runs different code at startup. */
export function loadBundle(command: string): Program | undefined {
  const file = fileURLToPath(new URL('../commonjs/all.js', import.meta.url));
  // Without a bundle, the caller falls back to the individual modules.
  if (!existsSync(file)) return undefined;
  const { NODE_COMPILE_CACHE: configuredDir = '', NODE_DISABLE_COMPILE_CACHE: disabled = '' } =
    process.env;
  const cacheDir = configuredDir === '' ? join(dirname(file), '..', 'compiled') : configuredDir;
  const name = `frontdesk-${command}-${process.version}-${process.arch}`;
  const { exports, saveCache, extendCache } = runScript(
    file,
    disabled === '' ? join(cacheDir, name) : undefined,
  );
  // Safe because scripts/build-cjs.mjs gives the bundle this export.
  const { program } = exports as { program: Program };
  void program.startupComplete.then(() => {
    if (saveCache) scheduleSave(saveCache, saveDelayMs);
    if (!extendCache) return;
    const startupCpu = process.cpuUsage();
    scheduleSave(() => {
      const { user, system } = process.cpuUsage(startupCpu);
      extendCache((user + system) / 1000);
    }, extendDelayMs);
  });
  return program;
}

/**
 * Saves after a delay or on exit, because test servers may never live as long as the delay. Saving
 * blocks the event loop, so a busy server waits until it is idle.
 */
function scheduleSave(save: () => void, delayMs: number): void {
  const saveOnce = (): void => {
    clearTimeout(timer);
    process.off('exit', saveOnce);
    try {
      save();
    } catch {
      // An unwritable cache directory only makes the next startup slower.
    }
  };
  const saveIfIdle = (): void => {
    const before = performance.eventLoopUtilization();
    timer = setTimeout(() => {
      if (performance.eventLoopUtilization(before).utilization < maxIdleUtilization) saveOnce();
      else saveIfIdle();
    }, idleIntervalMs).unref();
  };
  let timer = setTimeout(saveIfIdle, delayMs - idleIntervalMs).unref();
  process.on('exit', saveOnce);
}
