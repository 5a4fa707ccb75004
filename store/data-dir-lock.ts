// An exclusive directory lock that works across PID namespaces, such as containers that share a
// volume. The OS releases it when the owning process exits for any reason.
//
// macOS, BSD and Windows can lock a file on open. Node.js has no equivalent on Linux, so there the
// lock is a Unix socket in the directory, and a successful connect proves that its owner is alive.
// A contender first listens under a temporary name and renames the socket to publish it. It then
// probes the other sockets and deletes the stale ones. At most one live contender wins.
//
// Each contender probes after publishing, so at least one of any two sees the other. An undecided
// contender holds the probe connection open, writes to it on winning and closes it on withdrawing.
// A lower name waits for the outcome of a higher name, and a higher name withdraws before it waits
// for a lower name, so there is no deadlock.
//
// The names of the sockets and of the file are how different releases exclude each other.
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { errorCode } from '../runtime/text/error-message.ts';

export interface DirectoryLock {
  readonly release: () => void;
}

/** The result when another process holds the lock. `owner` describes that process. */
export interface LockConflict {
  readonly owner: string;
}

/** Locks a directory or reports its current owner. Rejects with the system error on I/O failure. */
export async function lockDirectory(dir: string): Promise<DirectoryLock | LockConflict> {
  const flags = lockingFlags[process.platform];
  const lock = flags === undefined ? await lockBySocket(dir) : lockByFile(dir, flags.exclusive);
  return 'owner' in lock ? lock : { release: once(lock.release) };
}

/**
 * A lock is `stale` if its owner exited without releasing it, which only a socket shows. It is
 * `unknown` if this process cannot query it, for example because it lacks the permission.
 */
export type LockState = 'free' | 'held' | 'stale' | 'unknown';

/** Queries the lock without writing to the directory, which may be a read-only backup. */
export async function inspectLock(dir: string): Promise<LockState> {
  const flags = lockingFlags[process.platform];
  if (flags !== undefined) return inspectFile(dir, flags.shared);
  const states = [...(await inspectSockets(dir)), ...(await inspectFallbackSockets(dir))];
  return (['held', 'unknown', 'stale'] as const).find((it) => states.includes(it)) ?? 'free';
}

/**
 * Makes `release` idempotent. A failed startup releases the lock more than once, and by the second
 * call the file descriptor may have been reused.
 */
function once(release: () => void): () => void {
  let isHeld = true;
  return () => {
    if (!isHeld) return;
    isHeld = false;
    release();
  };
}

/**
 * The BSDs use O_EXLOCK or O_SHLOCK, with O_NONBLOCK. Windows uses UV_FS_O_EXLOCK, an open without
 * sharing, which makes every other open fail.
 */
const bsdFlags = { exclusive: 0x20 | 0x04, shared: 0x10 | 0x04 };
const lockingFlags: Partial<Record<NodeJS.Platform, typeof bsdFlags>> = {
  darwin: bsdFlags,
  freebsd: bsdFlags,
  openbsd: bsdFlags,
  netbsd: bsdFlags,
  win32: { exclusive: 0x10000000, shared: 0 },
};
const lockFileName = 'lock.file';
const lockHeldCodes: readonly unknown[] = ['EAGAIN', 'EWOULDBLOCK', 'EBUSY'];

function lockByFile(dir: string, flag: number): DirectoryLock | LockConflict {
  const path = join(dir, lockFileName);
  const open = (): number | undefined => {
    try {
      return fs.openSync(path, fs.constants.O_RDWR | fs.constants.O_CREAT | flag, 0o600);
    } catch (error) {
      if (lockHeldCodes.includes(errorCode(error))) return undefined;
      throw error;
    }
  };
  const file = open();
  if (file === undefined) return { owner: 'another process' };
  // A second open must fail. If it succeeds, the file system ignores the locking flag.
  const second = open();
  if (second !== undefined) throw new Error(`the file system of ${dir} has no locks`);
  return {
    release() {
      fs.closeSync(file);
    },
  };
}

function inspectFile(dir: string, flag: number): LockState {
  try {
    fs.closeSync(fs.openSync(join(dir, lockFileName), fs.constants.O_RDONLY | flag));
  } catch (error) {
    if (lockHeldCodes.includes(errorCode(error))) return 'held';
    if (errorCode(error) !== 'ENOENT') return 'unknown';
  }
  // A socket belongs to a process on Linux, such as one in a container.
  return listSockets(dir).length > 0 ? 'unknown' : 'free';
}

const namePattern = /^lock-[0-9a-f]{16}$/;
const newPattern = /^lock-[0-9a-f]{16}\.new$/;

export const isLockFile = (name: string): boolean =>
  name === lockFileName || namePattern.test(name) || newPattern.test(name);

const listSockets = (dir: string): readonly string[] =>
  fs.readdirSync(dir).filter((name) => namePattern.test(name));

/**
 * Bounds the wait for a suspended (SIGSTOP) process, which accepts connections but never replies.
 */
const replyTimeoutMs = 10_000;
const maxProbes = 10;
const staleSocketCodes: readonly unknown[] = ['ECONNREFUSED', 'ENOENT'];
const resetCodes: readonly unknown[] = ['ECONNRESET', 'EPIPE'];
const maxAttempts = 100;
const unknownOwner = 'another process';

/**
 * Errors from file systems without Unix sockets, such as VM shared folders and FAT. libuv reports
 * ENOENT as EACCES.
 */
const noSocketCodes: readonly unknown[] = ['EPERM', 'EOPNOTSUPP', 'ENOTSUP', 'EINVAL', 'EACCES'];

async function lockBySocket(dir: string): Promise<DirectoryLock | LockConflict> {
  try {
    return await lockInside(dir);
  } catch (error) {
    if (!noSocketCodes.includes(errorCode(error))) throw error;
  }
  const fallbackDir = fallbackDirOf(dir);
  fs.mkdirSync(fallbackDir, { recursive: true, mode: 0o700 });
  return lockInside(fallbackDir);
}

/** A lock in this directory only excludes processes with the same temporary directory. */
function fallbackDirOf(dir: string): string {
  const { dev, ino } = fs.statSync(dir);
  return join(tmpdir(), `frontdesk-lock-${dev}-${ino}`);
}

/** Socket paths are truncated after 107 bytes. The /proc path is always short enough. */
const shortPathOf = (dir: string, fd: number): string =>
  fs.existsSync(`/proc/self/fd/${fd}/.`) ? `/proc/self/fd/${fd}` : dir;

async function inspectSockets(dir: string): Promise<readonly LockState[]> {
  const fd = fs.openSync(dir, 'r');
  const inspect = async (name: string): Promise<LockState> => {
    const contender = new ContenderProbe(join(shortPathOf(dir, fd), name));
    const isAlive = await contender.isAlive;
    contender.close();
    if (contender.isDenied) return 'unknown';
    return isAlive ? 'held' : 'stale';
  };
  try {
    return await Promise.all(listSockets(dir).map(inspect));
  } finally {
    fs.closeSync(fd);
  }
}

async function inspectFallbackSockets(dir: string): Promise<readonly LockState[]> {
  const fallbackDir = fallbackDirOf(dir);
  if (!fs.existsSync(fallbackDir)) return [];
  // Only the user who created that directory can read it.
  return inspectSockets(fallbackDir).catch(() => ['unknown'] as const);
}

async function lockInside(dir: string): Promise<DirectoryLock | LockConflict> {
  const fd = fs.openSync(dir, 'r');
  const socketDir = shortPathOf(dir, fd);
  let result: DirectoryLock | LockConflict | undefined;
  try {
    for (let tries = 0; result === undefined && tries < maxAttempts; tries++) {
      const claim = await LockAttempt.make(socketDir);
      if (claim) result = await claim.decide();
    }
    result ??= { owner: unknownOwner };
  } finally {
    if (!result || 'owner' in result) fs.closeSync(fd);
  }
  if ('owner' in result) return result;
  const { release } = result;
  return {
    release() {
      release();
      fs.closeSync(fd);
    },
  };
}

/** This process's attempt to acquire the lock, or the lock once acquired. */
class LockAttempt {
  readonly #socketDir: string;
  readonly #name: string;
  readonly #server: Server;
  /** Connections from contenders that are waiting for the outcome. */
  readonly #waiting = new Set<Socket>();
  #isOwner = false;

  private constructor(socketDir: string, name: string) {
    this.#socketDir = socketDir;
    this.#name = name;
    this.#server = createServer((socket) => {
      socket.on('error', () => undefined);
      socket.once('close', () => this.#waiting.delete(socket));
      socket.unref();
      if (this.#isOwner) socket.end(describeSelf());
      else this.#waiting.add(socket);
    });
  }

  /** Returns undefined if another contender deleted the socket as stale before it was listening. */
  static async make(socketDir: string): Promise<LockAttempt | undefined> {
    const name = `lock-${randomBytes(8).toString('hex')}`;
    const claim = new LockAttempt(socketDir, name);
    await new Promise<void>((resolve, reject) => {
      claim.#server.once('error', reject);
      claim.#server.listen(join(socketDir, `${name}.new`), resolve);
    });
    claim.#server.unref();
    try {
      fs.renameSync(join(socketDir, `${name}.new`), join(socketDir, name));
      return claim;
    } catch (error) {
      claim.#withdraw();
      if (errorCode(error) === 'ENOENT') return undefined;
      throw error;
    }
  }

  /** Returns undefined if no process holds the lock and the caller should retry. */
  async decide(): Promise<DirectoryLock | LockConflict | undefined> {
    for (const name of fs.readdirSync(this.#socketDir).sort()) {
      const isOther = namePattern.test(name) && name !== this.#name;
      if (!isOther && !newPattern.test(name)) continue;
      const contender = new ContenderProbe(join(this.#socketDir, name));
      if (!(await contender.isAlive)) {
        fs.rmSync(join(this.#socketDir, name), { force: true });
        continue;
      }
      // That contender has not published its socket yet, so it will see this one when it probes.
      if (!isOther) {
        contender.close();
        continue;
      }
      const mustWithdraw = name < this.#name;
      if (mustWithdraw) this.#withdraw();
      const owner = await waitForOwner(contender, join(this.#socketDir, name));
      if (owner !== undefined) {
        this.#withdraw();
        return { owner };
      }
      if (mustWithdraw) return undefined;
    }
    this.#isOwner = true;
    for (const socket of this.#waiting) socket.end(describeSelf());
    return {
      release: () => {
        this.#withdraw();
      },
    };
  }

  #withdraw(): void {
    if (!this.#server.listening) return;
    fs.rmSync(join(this.#socketDir, this.#name), { force: true });
    this.#server.close();
    for (const socket of this.#waiting) socket.destroy();
  }
}

/**
 * Returns undefined if the contender withdrew. A process that cannot accept more connections also
 * closes them, so a close is confirmed by reconnecting.
 */
async function waitForOwner(first: ContenderProbe, path: string): Promise<string | undefined> {
  let contender = first;
  for (let probes = 1; probes <= maxProbes; probes++) {
    const owner = await contender.owner();
    if (owner !== undefined) return owner;
    contender = new ContenderProbe(path);
    if (!(await contender.isAlive)) return undefined;
  }
  contender.close();
  return unknownOwner;
}

/** A probe connection to another contender. */
class ContenderProbe {
  readonly isAlive: Promise<boolean>;
  readonly #socket: Socket;
  #reply = '';
  #isClosed = false;
  #isDenied = false;

  constructor(path: string) {
    let isConnected = false;
    this.#socket = connect(path);
    this.isAlive = new Promise((resolve) => {
      this.#socket.once('connect', () => {
        isConnected = true;
        resolve(true);
      });
      this.#socket.on('error', (error) => {
        this.#isDenied = errorCode(error) === 'EACCES';
        const isDead = staleSocketCodes.includes(errorCode(error));
        // Any other error (no permission, full backlog) means a live process that cannot be
        // queried.
        const wasReset = isConnected || resetCodes.includes(errorCode(error));
        if (!isDead && !wasReset) this.#reply = unknownOwner;
        resolve(!isDead);
      });
    });
    this.#socket.once('close', () => {
      this.#isClosed = true;
    });
    this.#socket.on('data', (bytes) => {
      this.#reply += bytes.toString();
    });
  }

  /** A connect needs write permission on the socket, even if the socket is stale. */
  get isDenied(): boolean {
    return this.#isDenied;
  }

  /**
   * Resolves to the contender's description once it holds the lock, or to undefined if it withdrew.
   */
  owner(): Promise<string | undefined> {
    const socket = this.#socket;
    return new Promise((resolve) => {
      const end = (): void => {
        resolve(this.#reply === '' ? undefined : this.#reply);
      };
      if (this.#isClosed) {
        end();
        return;
      }
      socket.once('close', end);
      socket.setTimeout(replyTimeoutMs, () => {
        this.#reply = unknownOwner;
        socket.destroy();
      });
    });
  }

  close(): void {
    this.#socket.destroy();
  }
}

/** Includes the hostname, because a PID alone is ambiguous across PID namespaces. */
const describeSelf = (): string => `process ${process.pid} on ${hostname()}`;
