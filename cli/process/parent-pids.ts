// Finds the processes that --exit-with-parent monitors. A server is often started through wrappers
// (npx, npm, shells) that outlive their own parent, so all ancestors up to and including the first
// non-wrapper are monitored.
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';

interface Process {
  readonly parent: number;
  /** The process has exited but has not been reaped. */
  readonly isZombie: boolean;
}

/**
 * Matches wrapper command lines. A shell without arguments is interactive, so it is not a wrapper.
 */
const wrapperPattern =
  /^-?(?:\S*\/)?(?:(?:ba|da|a|k|z|fi)?sh\s+\S|(?:npm|npx|pnpm|yarn|bunx?|sudo|timeout)(?:\s|$))|^\S*node\s+\S*(?:npm|npx|yarn)\S*(?:\s|$)/;

const maxChainLength = 16;
const isLinux = existsSync('/proc/self/stat');

/** Returns the PIDs to monitor, starting with the parent. */
export function findAncestorPids(parent: number = process.ppid): number[] {
  const chain = [parent];
  let ancestor = parent;
  while (
    ancestor > 1 &&
    chain.length < maxChainLength &&
    wrapperPattern.test(readCommandLine(ancestor))
  ) {
    ancestor = readProcess(ancestor)?.parent ?? 0;
    if (ancestor > 0) chain.push(ancestor);
  }
  return chain;
}

/** Whether a wrapper that has started this process, such as npm or sudo, has `text` on its command line. */
export const isShownByAncestor = (text: string): boolean =>
  findAncestorPids().some((pid) => readCommandLine(pid).includes(text));

/** Whether every process in a chain from `findAncestorPids` is still running. */
export function areAllRunning(chain: readonly number[]): boolean {
  // An orphaned process is reparented.
  if (process.ppid !== chain[0]) return false;
  return chain.every((pid) => (isLinux ? readProcess(pid)?.isZombie === false : isRunning(pid)));
}

function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    // EPERM means that the process exists but belongs to another user.
    return error instanceof Error && 'code' in error && error.code === 'EPERM';
  }
}

function readProcess(pid: number): Process | undefined {
  if (!isLinux) {
    const parent = Number(ps(pid, 'ppid='));
    return parent > 0 ? { parent, isZombie: false } : undefined;
  }
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
    // The command name, which ends at the last parenthesis, may contain any character.
    const [state = '', parent = ''] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    return { parent: Number(parent), isZombie: state === 'Z' || state === 'X' };
  } catch {
    return undefined;
  }
}

function readCommandLine(pid: number): string {
  if (!isLinux) return ps(pid, 'command=');
  try {
    return readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ').trim();
  } catch {
    return '';
  }
}

/** Returns '' where ps is unavailable (Windows), in which case only the parent is monitored. */
function ps(pid: number, column: string): string {
  const { status, stdout } = spawnSync('ps', ['-o', column, '-p', String(pid)], {
    encoding: 'utf8',
  });
  return status === 0 ? stdout.trim() : '';
}
