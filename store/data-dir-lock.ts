// An exclusive directory lock that works across PID namespaces, such as containers that share a
// volume. The OS releases it when the owning process exits for any reason.
//
// macOS, BSD and Windows can lock a file on open. Node.js has no equivalent on Linux, so there the
// lock is a Unix socket in the directory, and a successful connect proves that its owner is alive.
// A contender first listens under a temporary name and renames the socket to publish it. It then
// probes the other sockets and deletes the stale ones. At most one live contender wins.
//
// Of two contenders at least one sees the other, because each probes after publishing. An undecided
// contender holds the probe connection open, writes to it on winning and closes it on withdrawing.
// A lower name waits for the outcome of a higher name, and a higher name withdraws before it waits
// for a lower name, so there is no deadlock.
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';

export interface FolderLock {
  readonly release: () => void;
}

/** The result when another process holds the lock. `owner` describes that process. */
export interface TakenFolder {
  readonly owner: string;
}

/** Locks a directory or reports its current owner. Rejects with the system error on I/O failure. */
export async function lockFolder(folder: string): Promise<FolderLock | TakenFolder> {
  const flag = lockingFlags[process.platform];
  const lock = flag === undefined ? await lockBySocket(folder) : lockByFile(folder, flag);
  return 'owner' in lock ? lock : { release: once(lock.release) };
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

/** O_EXLOCK | O_NONBLOCK on the BSDs. Windows uses UV_FS_O_EXLOCK, an open without sharing. */
const bsdFlags = 0x20 | 0x04;
const lockingFlags: Partial<Record<NodeJS.Platform, number>> = {
  darwin: bsdFlags,
  freebsd: bsdFlags,
  openbsd: bsdFlags,
  netbsd: bsdFlags,
  win32: 0x10000000,
};
const takenCodes: readonly unknown[] = ['EAGAIN', 'EWOULDBLOCK', 'EBUSY'];

function lockByFile(folder: string, flag: number): FolderLock | TakenFolder {
  const path = join(folder, 'lock.file');
  const open = (): number | undefined => {
    try {
      return fs.openSync(path, fs.constants.O_RDWR | fs.constants.O_CREAT | flag, 0o600);
    } catch (error) {
      if (takenCodes.includes(codeOf(error))) return undefined;
      throw error;
    }
  };
  const file = open();
  if (file === undefined) return { owner: 'another process' };
  const second = open();
  if (second !== undefined) throw new Error(`the file system of ${folder} has no locks`);
  return {
    release() {
      fs.closeSync(file);
    },
  };
}

const namePattern = /^lock-[0-9a-f]{16}$/;
const newPattern = /^lock-[0-9a-f]{16}\.new$/;
/**
 * Bounds the wait for a suspended (SIGSTOP) process, which accepts connections but never replies.
 */
const answerMaxMs = 10_000;
const looksMax = 10;
const goneCodes: readonly unknown[] = ['ECONNREFUSED', 'ENOENT'];
const cutCodes: readonly unknown[] = ['ECONNRESET', 'EPIPE'];
const triesMax = 100;
const someone = 'another process';

/**
 * Errors from file systems without Unix sockets, such as VM shared folders and FAT. libuv reports
 * ENOENT as EACCES.
 */
const noSocketCodes: readonly unknown[] = ['EPERM', 'EOPNOTSUPP', 'ENOTSUP', 'EINVAL', 'EACCES'];

async function lockBySocket(folder: string): Promise<FolderLock | TakenFolder> {
  try {
    return await lockInside(folder);
  } catch (error) {
    if (!noSocketCodes.includes(codeOf(error))) throw error;
  }
  // Fall back to a lock that only excludes processes with the same temporary directory.
  const { dev, ino } = fs.statSync(folder);
  const elsewhere = join(tmpdir(), `frontdesk-lock-${dev}-${ino}`);
  fs.mkdirSync(elsewhere, { recursive: true, mode: 0o700 });
  return lockInside(elsewhere);
}

async function lockInside(folder: string): Promise<FolderLock | TakenFolder> {
  const fd = fs.openSync(folder, 'r');
  // Socket paths are truncated after 107 bytes. The /proc path is always short enough.
  const place = fs.existsSync(`/proc/self/fd/${fd}/.`) ? `/proc/self/fd/${fd}` : folder;
  let result: FolderLock | TakenFolder | undefined;
  try {
    for (let tries = 0; result === undefined && tries < triesMax; tries++) {
      const claim = await Claim.make(place);
      if (claim) result = await claim.decide();
    }
    result ??= { owner: someone };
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
class Claim {
  readonly #place: string;
  readonly #name: string;
  readonly #server: Server;
  /** Connections from contenders that are waiting for the outcome. */
  readonly #waiting = new Set<Socket>();
  #isOwner = false;

  private constructor(place: string, name: string) {
    this.#place = place;
    this.#name = name;
    this.#server = createServer((socket) => {
      socket.on('error', () => undefined);
      socket.once('close', () => this.#waiting.delete(socket));
      socket.unref();
      if (this.#isOwner) socket.end(selfInWords());
      else this.#waiting.add(socket);
    });
  }

  /** Returns undefined if another contender deleted the socket as stale before it was listening. */
  static async make(place: string): Promise<Claim | undefined> {
    const name = `lock-${randomBytes(8).toString('hex')}`;
    const claim = new Claim(place, name);
    await new Promise<void>((resolve, reject) => {
      claim.#server.once('error', reject);
      claim.#server.listen(join(place, `${name}.new`), resolve);
    });
    claim.#server.unref();
    try {
      fs.renameSync(join(place, `${name}.new`), join(place, name));
      return claim;
    } catch (error) {
      claim.#giveUp();
      if (codeOf(error) === 'ENOENT') return undefined;
      throw error;
    }
  }

  /** Returns undefined if no process holds the lock and the caller should retry. */
  async decide(): Promise<FolderLock | TakenFolder | undefined> {
    for (const name of fs.readdirSync(this.#place).sort()) {
      const isOther = namePattern.test(name) && name !== this.#name;
      if (!isOther && !newPattern.test(name)) continue;
      const rival = new Rival(join(this.#place, name));
      if (!(await rival.isAlive)) {
        fs.rmSync(join(this.#place, name), { force: true });
        continue;
      }
      // That contender has not published its socket yet, so it will see this one when it probes.
      if (!isOther) {
        rival.leave();
        continue;
      }
      const givesWay = name < this.#name;
      if (givesWay) this.#giveUp();
      const owner = await ownerOf(rival, join(this.#place, name));
      if (owner !== undefined) {
        this.#giveUp();
        return { owner };
      }
      if (givesWay) return undefined;
    }
    this.#isOwner = true;
    for (const socket of this.#waiting) socket.end(selfInWords());
    return {
      release: () => {
        this.#giveUp();
      },
    };
  }

  #giveUp(): void {
    if (!this.#server.listening) return;
    fs.rmSync(join(this.#place, this.#name), { force: true });
    this.#server.close();
    for (const socket of this.#waiting) socket.destroy();
  }
}

/**
 * Returns undefined if the contender withdrew. A process that cannot accept more connections also
 * closes them, so a close is confirmed by reconnecting.
 */
async function ownerOf(first: Rival, path: string): Promise<string | undefined> {
  let rival = first;
  for (let looks = 1; looks <= looksMax; looks++) {
    const owner = await rival.owner();
    if (owner !== undefined) return owner;
    rival = new Rival(path);
    if (!(await rival.isAlive)) return undefined;
  }
  rival.leave();
  return someone;
}

/** A probe connection to another contender. */
class Rival {
  readonly isAlive: Promise<boolean>;
  readonly #socket: Socket;
  #told = '';
  #isOver = false;

  constructor(path: string) {
    let isConnected = false;
    this.#socket = connect(path);
    this.isAlive = new Promise((resolve) => {
      this.#socket.once('connect', () => {
        isConnected = true;
        resolve(true);
      });
      this.#socket.on('error', (error) => {
        const isDead = goneCodes.includes(codeOf(error));
        // Any other error (no permission, full backlog) means a live process that cannot be
        // queried.
        const isCut = isConnected || cutCodes.includes(codeOf(error));
        if (!isDead && !isCut) this.#told = someone;
        resolve(!isDead);
      });
    });
    this.#socket.once('close', () => {
      this.#isOver = true;
    });
    this.#socket.on('data', (bytes) => {
      this.#told += bytes.toString();
    });
  }

  /**
   * Resolves to the contender's description once it holds the lock, or to undefined if it withdrew.
   */
  owner(): Promise<string | undefined> {
    const socket = this.#socket;
    return new Promise((resolve) => {
      const end = (): void => {
        resolve(this.#told === '' ? undefined : this.#told);
      };
      if (this.#isOver) {
        end();
        return;
      }
      socket.once('close', end);
      socket.setTimeout(answerMaxMs, () => {
        this.#told = someone;
        socket.destroy();
      });
    });
  }

  leave(): void {
    this.#socket.destroy();
  }
}

/** Includes the hostname, because a PID alone is ambiguous across PID namespaces. */
const selfInWords = (): string => `process ${process.pid} on ${hostname()}`;

const codeOf = (error: unknown): unknown =>
  typeof error === 'object' && error !== null && 'code' in error ? error.code : undefined;
