// Loads the single-file bundle that runs a command. Compiling it would take much of the startup time,
// so V8's code cache is saved.
import { fileURLToPath } from 'node:url';
import { isServerCommand } from '../command-name.ts';
import {
  cachePathFor,
  cpuMsSince,
  minWorkMs,
  runScript,
  type ScriptRun,
} from '../../runtime/process/v8-code-cache.ts';
import type { program, startupComplete } from '../program.ts';
import { chooseBundle, type CommandBundles } from './choose-bundle.ts';

/**
 * scripts/build-cjs.mjs defines this from the command table, because importing the table would add
 * a millisecond to each start.
 */
declare const commandBundlesOfBuild: CommandBundles | undefined;

export interface Program {
  readonly program: typeof program;
  /** Absent from the bundles of `validate` and `lsp`. */
  readonly startupComplete?: typeof startupComplete;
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

/**
 * A pause in the middle of a check would look like an idle controller, and `tuneV8`
 * restores V8's flags only on exit.
 */
const savedOnlyOnExit = ['try', 'test-controller', 'validate', 'lsp'];

/** Returns undefined if this file runs unbundled. */
export function loadBundle(argv: readonly string[]): Program | undefined {
  if (typeof commandBundlesOfBuild === 'undefined') return undefined;
  const { bundle, use } = chooseBundle(argv, commandBundlesOfBuild);
  const file = fileURLToPath(new URL(`../commonjs/${bundle}.js`, import.meta.url));
  const run = runScript(file, cachePathFor(file, use));
  // Safe because scripts/build-cjs.mjs gives the bundle this export.
  const { program } = run.exports as { program: Program };
  if (savedOnlyOnExit.includes(use))
    process.once('exit', () => (run.saveCache ?? run.extendCache)?.(cpuMsSince()));
  else if (isServerCommand([use])) saveForServer(run, program);
  else saveForClient(run, program);
  return program;
}

function saveForServer({ saveCache, extendCache }: ScriptRun, { startupComplete }: Program): void {
  void startupComplete?.then(() => {
    if (saveCache) scheduleSave(saveCache, saveDelayMs);
    if (!extendCache) return;
    const startupCpu = process.cpuUsage();
    scheduleSave(() => {
      extendCache(cpuMsSince(startupCpu));
    }, extendDelayMs);
  });
}

/**
 * A run that reaches no server, for example after a usage error, leaves out much of the command's
 * code. It counts as no work, so that the first run that does reach one extends the cache.
 */
function saveForClient({ saveCache, extendCache }: ScriptRun, { startupComplete }: Program): void {
  let workMs = 0;
  void startupComplete?.then(() => (workMs = minWorkMs));
  scheduleSave(() => (saveCache ?? extendCache)?.(workMs), saveDelayMs);
}

/**
 * Saves after a delay or on exit, whichever is first. A watch that a signal ends has no exit event.
 * Saving blocks the event loop, so a busy process waits until it is idle.
 */
function scheduleSave(save: () => void, delayMs: number): void {
  const saveOnce = (): void => {
    clearTimeout(timer);
    process.off('exit', saveOnce);
    save();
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
