import { execFileSync, spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { createServer } from 'node:net';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { requireStopped } from '../../store/backup/copy-own-backend.ts';
import { lockDataDir, ensureDirectory } from '../../store/data-dir.ts';
import { inspectLock, lockDirectory } from '../../store/data-dir-lock.ts';
import { onTestFinished } from '../support/cleanup.ts';
import { itNeeding } from '../support/needing.ts';

const holderPath = fileURLToPath(new URL('lock-holder.ts', import.meta.url));

describe('the data directory lock', () => {
  let dir: string;
  beforeEach(() => {
    dir = fs.mkdtempSync(join(tmpdir(), 'frontdesk-lock-'));
  });
  afterEach(() => {
    fs.rmSync(dir, { recursive: true, force: true });
  });

  /** Maps each lock holder to a promise for its exit. */
  const holders = new Map<ChildProcess, Promise<unknown>>();
  afterEach(async () => {
    for (const holder of holders.keys()) await end(holder);
    holders.clear();
  });

  const end = async (holder: ChildProcess): Promise<void> => {
    holder.kill('SIGKILL');
    await holders.get(holder);
  };

  /** Spawns a process that takes and holds the lock, and returns it with its first output line. */
  const hold = async (
    command: string = process.execPath,
    ...before: readonly string[]
  ): Promise<{ child: ChildProcess; says: string }> => {
    const args = [...before, holderPath, dir];
    const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'inherit'] });
    holders.set(child, once(child, 'close'));
    const [says] = (await once(createInterface({ input: child.stdout }), 'line')) as [string];
    return { child, says };
  };

  it('is denied to a second caller, with an error that names the holder', async () => {
    const unlock = await lockDataDir(dir);
    await expect(lockDataDir(dir)).rejects.toThrow(
      `in use by process ${process.pid} on ${hostname()}`,
    );
    unlock();
    (await lockDataDir(dir))();
    expect(fs.readdirSync(dir)).toEqual([]);
  });

  it('is released when its holder is killed', async () => {
    const { child, says } = await hold();
    expect(says).toBe('locked');
    await expect(lockDataDir(dir)).rejects.toThrow(`in use by process ${child.pid ?? 0} `);
    await end(child);
    (await lockDataDir(dir))();
    expect(fs.readdirSync(dir)).toEqual([]);
  });

  it('is inspected as free, held or stale, without a change to the directory', async () => {
    expect(await inspectLock(dir)).toBe('free');
    const { child } = await hold();
    const names = fs.readdirSync(dir);
    expect(await inspectLock(dir)).toBe('held');
    // A suspended server still has its database open.
    child.kill('SIGSTOP');
    expect(await inspectLock(dir)).toBe('held');
    await end(child);
    expect(await inspectLock(dir)).toBe('stale');
    const warnings: string[] = [];
    await requireStopped(dir, (message) => warnings.push(message));
    expect(warnings).toEqual([expect.stringMatching(/^frontdesk did not stop cleanly/)]);
    expect(fs.readdirSync(dir)).toEqual(names);
  });

  it('stays held after its holder has copied the files of the directory', async () => {
    onTestFinished(await lockDataDir(dir));
    const copy = fs.mkdtempSync(join(tmpdir(), 'frontdesk-copy-'));
    onTestFinished(() => fs.rmSync(copy, { recursive: true }));
    await fs.promises.cp(dir, copy, {
      recursive: true,
      filter: (path) => !fs.statSync(path).isSocket(),
    });
    expect((await hold()).says).toContain(`in use by process ${process.pid} `);
  });

  const unshareCommand = [
    'unshare',
    '--map-root-user',
    '--pid',
    '--fork',
    '--kill-child',
    '--mount-proc',
  ] as const;
  const canUnshare =
    spawnSync(unshareCommand[0], [...unshareCommand.slice(1), 'true']).status === 0;
  const itWithUnshare = itNeeding('user namespaces', canUnshare);
  itWithUnshare('is exclusive across PID namespaces, as between two containers', async () => {
    expect(await hold(...unshareCommand, process.execPath)).toMatchObject({ says: 'locked' });
    expect((await hold(...unshareCommand, process.execPath)).says).toMatch(
      /in use by process 1 on /,
    );
    await expect(lockDataDir(dir)).rejects.toThrow(/in use by process 1 on /);
  });

  itWithUnshare('is inspected as unknown if its socket is read-only', async () => {
    await end((await hold()).child);
    for (const name of fs.readdirSync(dir)) fs.chmodSync(join(dir, name), 0o555);
    const module = new URL('../../store/data-dir-lock.ts', import.meta.url);
    const script = `console.log(await (await import('${module}')).inspectLock(process.argv[1]))`;
    // In a user namespace without a mapping, permissions also apply to root.
    const args = ['--user', process.execPath, '--input-type=module', '--eval', script, dir];
    expect(execFileSync('unshare', args, { encoding: 'utf8' })).toBe('unknown\n');
  });

  it('is granted to exactly one of many concurrent callers, even with a stale lock present', async () => {
    for (let round = 0; round < 20; round++) {
      if (round % 10 === 0) await end((await hold()).child);
      const tries = Array.from({ length: 25 }, () => lockDataDir(dir));
      const results = await Promise.allSettled(tries);
      const winners = results.flatMap((result) =>
        result.status === 'fulfilled' ? [result.value] : [],
      );
      expect({ round, winners: winners.length }).toEqual({ round, winners: 1 });
      winners[0]?.();
    }
    expect(fs.readdirSync(dir)).toEqual([]);
  });

  it('is not taken from a holder that listens but drops connections', async () => {
    const full = createServer((socket) => socket.destroy());
    await once(full.listen(join(dir, `lock-${'0'.repeat(16)}`)), 'listening');
    await expect(lockDataDir(dir)).rejects.toThrow('in use by another process');
    full.close();
  });

  it('works in a directory whose path exceeds the Unix socket path limit', async () => {
    const long = join(dir, 'x'.repeat(200), 'data');
    const unlock = await lockDataDir(long);
    await expect(lockDataDir(long)).rejects.toThrow('in use by');
    expect(await inspectLock(long)).toBe('held');
    unlock();
  });

  it('works on a file system that does not support sockets', async () => {
    const lock = await lockDirectory('/proc/self');
    expect(await lockDirectory('/proc/self')).toMatchObject({
      owner: expect.stringMatching(/process/),
    });
    expect(await inspectLock('/proc/self')).toBe('held');
    expect(lock).toHaveProperty('release');
    if ('release' in lock) lock.release();
    expect(await inspectLock('/proc/self')).toBe('free');
  });

  // While the file is open with the flag `exclusive`, an open that `isExcluded` fails with `code`.
  describe.each([
    { platform: 'darwin', exclusive: 0x20, isExcluded: (flags) => flags & 0x30, code: 'EAGAIN' },
    { platform: 'win32', exclusive: 0x10000000, isExcluded: () => true, code: 'EBUSY' },
  ])('with the file locks of $platform', ({ platform, exclusive, isExcluded, code }) => {
    beforeEach(() => {
      const { openSync, closeSync } = fs;
      let holder: number | undefined;
      const open = jest.spyOn(fs, 'openSync').mockImplementation((path, flags, mode) => {
        if (path !== join(dir, 'lock.file')) return openSync(path, flags, mode);
        if (holder !== undefined && isExcluded(flags)) throw Object.assign(new Error(), { code });
        const fd = openSync(path, flags & (fs.constants.O_RDWR | fs.constants.O_CREAT), mode);
        if (flags & exclusive) holder = fd;
        return fd;
      });
      const close = jest.spyOn(fs, 'closeSync').mockImplementation((fd) => {
        if (fd === holder) holder = undefined;
        closeSync(fd);
      });
      const realPlatform = process.platform;
      Object.defineProperty(process, 'platform', { value: platform });
      onTestFinished(() => {
        Object.defineProperty(process, 'platform', { value: realPlatform });
        open.mockRestore();
        close.mockRestore();
      });
    });

    it('keeps out a second caller and the reader of a backup, until it is released', async () => {
      const warnings: string[] = [];
      const read = () => requireStopped(dir, (message) => warnings.push(message));
      await read();
      expect(fs.readdirSync(dir)).toEqual([]);
      const unlock = await lockDataDir(dir);
      await expect(lockDataDir(dir)).rejects.toThrow('in use by another process');
      await expect(read()).rejects.toThrow('in use by a running frontdesk');
      unlock();
      await read();
      (await lockDataDir(dir))();
      expect(warnings).toEqual([]);
    });

    it('warns the reader of a backup about the socket of a process on Linux', async () => {
      await hold();
      const warnings: string[] = [];
      await requireStopped(dir, (message) => warnings.push(message));
      expect(warnings).toEqual([expect.stringContaining(`cannot check the lock of ${dir}`)]);
    });
  });

  it('fails if the directory cannot be created', async () => {
    const file = join(dir, 'file');
    fs.writeFileSync(file, '');
    await expect(lockDataDir(join(file, 'data'))).rejects.toThrow(
      /data is not writable: ENOTDIR: not a directory$/,
    );
    await expect(lockDataDir(file)).rejects.toThrow(
      /file is not writable: ENOTDIR: not a directory$/,
    );
  });

  it('fails on a file system that does not allow new directories', async () => {
    // Node's recursive mkdir hangs on these paths.
    for (const path of ['/proc/frontdesk', '/proc/frontdesk/data']) {
      await expect(lockDataDir(path)).rejects.toThrow(/is not writable: E/);
    }
  });
});

describe('directory creation', () => {
  it('creates missing parents with mode 0700 and is idempotent', () => {
    const dir = fs.mkdtempSync(join(tmpdir(), 'frontdesk-folder-'));
    const path = join(dir, 'a', 'b', 'c');
    ensureDirectory(path);
    ensureDirectory(path);
    expect(fs.statSync(path).mode & 0o777).toBe(0o700);
    fs.rmSync(dir, { recursive: true });
  });
});
