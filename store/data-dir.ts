// DataFolder: the member's folder on disk, held by one process at a time (data-dir-lock.ts).
import fs from 'node:fs';
import { dirname, join } from 'node:path';
import { lockFolder } from './data-dir-lock.js';

export class DataFolderError extends Error {
  constructor(message: string, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause });
    this.name = 'DataFolderError';
  }
}

/** Makes the folder when missing and takes its lock; the returned function gives it back. Errors: DataFolderError. */
export async function lockDataFolder(folder: string): Promise<() => void> {
  try {
    makeFolder(folder);
    fs.accessSync(folder, fs.constants.W_OK | fs.constants.R_OK);
  } catch (error) {
    throw new DataFolderError(`data folder ${folder} is not writable: ${reasonOf(error)}`, error);
  }
  const lock = await lockFolder(folder).catch((error: unknown) => {
    throw new DataFolderError(`cannot lock ${folder}: ${reasonOf(error)}`, error);
  });
  const owner = 'owner' in lock ? lock.owner : olderOwner(folder);
  if (owner === undefined && 'release' in lock) return lock.release;
  if ('release' in lock) lock.release();
  throw new DataFolderError(`data folder ${folder} is in use by ${owner ?? 'another process'}`);
}

/**
 * As mkdir -p, by default readable by its owner only. Node's own recursive mkdir spins for ever where a folder exists
 * but takes no entries and says ENOENT (/proc); here the second refusal is the system's error.
 */
export function makeFolder(path: string, mode = 0o700): void {
  try {
    makeLastFolder(path, mode);
  } catch (error) {
    if (!isCode(error, 'ENOENT') || dirname(path) === path) throw error;
    makeFolder(dirname(path), mode);
    makeLastFolder(path, mode);
  }
}

function makeLastFolder(path: string, mode: number): void {
  try {
    fs.mkdirSync(path, { mode });
  } catch (error) {
    if (!isCode(error, 'EEXIST')) throw error;
    requireFolder(path);
  }
}

/** A file is refused (ENOTDIR), as by everything that would be done in it. */
function requireFolder(path: string): void {
  fs.opendirSync(path).closeSync();
}

/** What earlier builds wrote into the file `lock`. */
interface OlderLock {
  readonly pid: number;
  /** Clock ticks since boot, where the system tells (Linux); tells a re-used process id apart. */
  readonly started: string;
}

/** A server of before there were sockets may still run here. What it left when it ended goes. */
function olderOwner(folder: string): string | undefined {
  const path = join(folder, 'lock');
  const lock = readOlderLock(path);
  if (lock && isAlive(lock)) return `process ${lock.pid}`;
  fs.rmSync(path, { force: true });
  return undefined;
}

function readOlderLock(path: string): OlderLock | undefined {
  try {
    // as: our own file; anything else in it fails the liveness check below.
    return JSON.parse(fs.readFileSync(path, 'utf8')) as OlderLock;
  } catch {
    return undefined;
  }
}

function isAlive(owner: OlderLock): boolean {
  try {
    process.kill(owner.pid, 0);
  } catch (error) {
    return isCode(error, 'EPERM');
  }
  return owner.started === startTimeOf(owner.pid);
}

function startTimeOf(pid: number): string {
  try {
    const stat = fs.readFileSync(`/proc/${pid}/stat`, 'utf8');
    // Field 22; the command name (field 2) may hold blanks, so count from its closing parenthesis.
    return stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19] ?? '';
  } catch {
    return '';
  }
}

/** The system error's code (ENOENT, EEXIST, ...); by shape, since errors may come from another realm. */
function codeOf(error: unknown): string | undefined {
  if (typeof error !== 'object' || error === null || !('code' in error)) return undefined;
  return typeof error.code === 'string' ? error.code : undefined;
}

const isCode = (error: unknown, code: string): boolean => codeOf(error) === code;

/** `EACCES: permission denied`; what was tried and where is in the sentence around it. */
const reasonOf = (error: unknown): string =>
  codeOf(error) === undefined
    ? String(error)
    : String(error)
        .replace(/^Error: /, '')
        .replace(/, .*$/s, '');
