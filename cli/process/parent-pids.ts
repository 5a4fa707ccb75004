// Whose death --exit-with-parent means. A server is seldom started by whoever wants it: npx, npm and shells stand between, and
// live on when their own parent is killed. So all of them count, up to the first process that is none of those.
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';

interface Process {
  readonly parent: number;
  /** Has ended, but nobody has asked how. */
  readonly isZombie: boolean;
}

/** A shell without arguments is somebody at a terminal. */
const goBetween =
  /^-?(?:\S*\/)?(?:(?:ba|da|a|k|z|fi)?sh\s+\S|(?:npm|npx|pnpm|yarn|bunx?|sudo|timeout)(?:\s|$))|^\S*node\s+\S*(?:npm|npx|yarn)\S*(?:\s|$)/;

const chainMax = 16;
const isLinux = existsSync('/proc/self/stat');

/** Process ids, the parent first. */
export function starters(parent: number = process.ppid): number[] {
  const chain = [parent];
  let at = parent;
  while (at > 1 && chain.length < chainMax && goBetween.test(commandOf(at))) {
    at = lookUp(at)?.parent ?? 0;
    if (at > 0) chain.push(at);
  }
  return chain;
}

/** False once one of them has ended; `chain` as starters() found it. */
export function areAllThere(chain: readonly number[]): boolean {
  // An orphan is adopted by another process.
  if (process.ppid !== chain[0]) return false;
  return chain.every((pid) => (isLinux ? lookUp(pid)?.isZombie === false : isRunning(pid)));
}

function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    // Somebody else's process is one, too.
    return error instanceof Error && 'code' in error && error.code === 'EPERM';
  }
}

function lookUp(pid: number): Process | undefined {
  if (!isLinux) {
    const parent = Number(ps(pid, 'ppid='));
    return parent > 0 ? { parent, isZombie: false } : undefined;
  }
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
    // The name before the last bracket may hold anything.
    const [state = '', parent = ''] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    return { parent: Number(parent), isZombie: state === 'Z' || state === 'X' };
  } catch {
    return undefined;
  }
}

function commandOf(pid: number): string {
  if (!isLinux) return ps(pid, 'command=');
  try {
    return readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ').trim();
  } catch {
    return '';
  }
}

/** Empty where there is no ps (Windows): there the parent alone counts. */
function ps(pid: number, what: string): string {
  const { status, stdout } = spawnSync('ps', ['-o', what, '-p', String(pid)], { encoding: 'utf8' });
  return status === 0 ? stdout.trim() : '';
}
