// Runs the steps of prepare.mjs. This file imports no packages, because none may be installed yet.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { fromRoot } from './project.mjs';
import { runCommand } from './run-command.mjs';

/** This file has the ID of the process that is installing or building. */
const lockFile = fromRoot('dist/.preparing');

// Ctrl-C also reaches the command of a step, and npm then needs a moment to undo its changes. A
// listener runs only after that command has exited, so the lock is held until then.
process.once('SIGINT', () => process.exit(130));

/**
 * Runs a command, and reports its title and duration on stderr. Exits if the command fails.
 *
 * @param {string} title
 * @param {[command: string, ...args: string[]]} commandLine
 */
export function runStep(title, [command, ...args]) {
  process.stderr.write(`frontdesk: ${title} ... `);
  const startMs = performance.now();
  const { hasSucceeded, output } = runCommand(command, args);
  if (!hasSucceeded) {
    process.stderr.write(`failed\n${command} ${args.join(' ')}\n${output}\n`);
    process.exit(1);
  }
  process.stderr.write(`${((performance.now() - startMs) / 1000).toFixed(1)} s\n`);
}

/**
 * Calls `action` if it is needed, in one process at a time, because several npm scripts can start
 * at once. If nothing is needed, nothing is written, so a built clone can be read-only.
 *
 * @param {() => boolean} isNeeded Called again with the lock held, since its previous holder may
 *   have done the work.
 * @param {() => void} action
 */
export async function runIfNeeded(isNeeded, action) {
  if (!isNeeded()) return;
  await acquireLock();
  // A step that fails exits the process.
  process.once('exit', releaseLock);
  if (isNeeded()) action();
  process.off('exit', releaseLock);
  releaseLock();
}

async function acquireLock() {
  mkdirSync(fromRoot('dist'), { recursive: true });
  let hasReportedWait = false;
  while (!tryCreateLock()) {
    if (isLockAbandoned()) {
      releaseLock();
      continue;
    }
    if (!hasReportedWait)
      console.error(`frontdesk: waiting for another npm script. If none runs, delete ${lockFile}.`);
    hasReportedWait = true;
    await sleep(100);
  }
}

function tryCreateLock() {
  try {
    writeFileSync(lockFile, String(process.pid), { flag: 'wx' });
    return true;
  } catch (error) {
    if (codeOf(error) === 'EEXIST') return false;
    throw error;
  }
}

/** A process that is killed leaves its lock behind. */
function isLockAbandoned() {
  try {
    const holder = Number(readFileSync(lockFile, 'utf8'));
    // Signal 0 only checks that the process exists.
    process.kill(holder, 0);
    // A restarted container uses the same process IDs again.
    return holder === process.pid;
  } catch (error) {
    return codeOf(error) === 'ESRCH';
  }
}

function releaseLock() {
  rmSync(lockFile, { force: true });
}

/** @param {unknown} error */
const codeOf = (error) => /** @type {NodeJS.ErrnoException} */ (error).code;
