import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { createServer } from 'node:net';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { lockDataDir, ensureDirectory } from '../../store/data-dir.ts';
import { lockDirectory } from '../../store/data-dir-lock.ts';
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
    unlock();
  });

  it('works on a file system that does not support sockets', async () => {
    const lock = await lockDirectory('/proc/self');
    expect(await lockDirectory('/proc/self')).toMatchObject({
      owner: expect.stringMatching(/process/),
    });
    expect(lock).toHaveProperty('release');
    if ('release' in lock) lock.release();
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
