// FolderLock: a folder held by one process at a time, also when processes do not see each other's ids (containers that share
// a volume). It lives exactly as long as its owner: the system gives it back when the process ends, however it ends.
//
// macOS, BSD and Windows lock a file as they open it. Linux offers Node nothing of the kind, so there the lock is a Unix
// socket that listens in the folder: who can be connected to is alive. Whoever wants the folder
//
//   1. listens under a name of his own, and only then gives it a name that others look for,
//   2. looks at all other names: those that nobody listens on are left by the dead, and go; of the others one at most wins.
//
// Of two who want it at least one sees the other, since each looks after he can be seen. Who is not decided yet keeps the
// connection open and says on it when he has the folder; closing it means that he gave up. A lower name waits for what
// becomes of a higher one, a higher name gives way to a lower one and waits without a name: nobody waits in a circle.
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';

export interface FolderLock {
  readonly release: () => void;
}

/** Somebody else has the folder; `owner` in words. */
export interface TakenFolder {
  readonly owner: string;
}

/** Errors: what the system says. */
export async function lockFolder(folder: string): Promise<FolderLock | TakenFolder> {
  const flag = lockingFlags[process.platform];
  const lock = flag === undefined ? await lockBySocket(folder) : lockByFile(folder, flag);
  return 'owner' in lock ? lock : { release: once(lock.release) };
}

/** A start that fails gives the lock back in more than one place; by the second time a file's number may be another's. */
function once(release: () => void): () => void {
  let isHeld = true;
  return () => {
    if (!isHeld) return;
    isHeld = false;
    release();
  };
}

/** O_EXLOCK | O_NONBLOCK of the BSDs; UV_FS_O_EXLOCK, which libuv makes an open without sharing. */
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
/** A process that is stopped (SIGSTOP) is alive and says nothing. */
const answerMaxMs = 10_000;
const looksMax = 10;
const goneCodes: readonly unknown[] = ['ECONNREFUSED', 'ENOENT'];
const cutCodes: readonly unknown[] = ['ECONNRESET', 'EPIPE'];
const triesMax = 100;
const someone = 'another process';

/** What file systems say that know no sockets (shared folders of virtual machines, FAT). libuv says EACCES for ENOENT. */
const noSocketCodes: readonly unknown[] = ['EPERM', 'EOPNOTSUPP', 'ENOTSUP', 'EINVAL', 'EACCES'];

async function lockBySocket(folder: string): Promise<FolderLock | TakenFolder> {
  try {
    return await lockInside(folder);
  } catch (error) {
    if (!noSocketCodes.includes(codeOf(error))) throw error;
  }
  // Then it is held against those who share the folder for temporary files.
  const { dev, ino } = fs.statSync(folder);
  const elsewhere = join(tmpdir(), `frontdesk-lock-${dev}-${ino}`);
  fs.mkdirSync(elsewhere, { recursive: true, mode: 0o700 });
  return lockInside(elsewhere);
}

async function lockInside(folder: string): Promise<FolderLock | TakenFolder> {
  const fd = fs.openSync(folder, 'r');
  // The system cuts the paths of sockets after 107 bytes; this one is always short.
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

/** One who wants the folder, or has it. */
class Claim {
  readonly #place: string;
  readonly #name: string;
  readonly #server: Server;
  /** Those who wait for what becomes of it. */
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

  /** Undefined: somebody took it for a dead one's in the moment before it could be heard. */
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

  /** Undefined: nobody has it, try again. */
  async decide(): Promise<FolderLock | TakenFolder | undefined> {
    for (const name of fs.readdirSync(this.#place).sort()) {
      const isOther = namePattern.test(name) && name !== this.#name;
      if (!isOther && !newPattern.test(name)) continue;
      const rival = new Rival(join(this.#place, name));
      if (!(await rival.isAlive)) {
        fs.rmSync(join(this.#place, name), { force: true });
        continue;
      }
      // Not to be seen yet: it will see this one.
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

/** Undefined: it gave up. One without room for another connection cuts it, too, but still listens. */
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

/** Another claim, as a connection to it. */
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
        // Anything else (no permission, too many wait there) comes from one who lives and cannot be asked.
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

  /** In words, once it has the folder; undefined: it gave up. */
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

/** A process id says little to those who count theirs from another one on. */
const selfInWords = (): string => `process ${process.pid} on ${hostname()}`;

const codeOf = (error: unknown): unknown =>
  typeof error === 'object' && error !== null && 'code' in error ? error.code : undefined;
