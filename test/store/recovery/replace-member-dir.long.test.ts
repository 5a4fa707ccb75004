// Kills the real `frontdesk recover` before each of its steps that change the data directory.
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { beforeEach, expect, it } from '@jest/globals';
import { openMember } from '../../../store/index.js';
import { saveSnapshot } from '../../../store/backup/save.js';
import { program } from '../../support/program.js';
import { useFiles } from '../../support/use-files.js';

/** The WAL's own renames and the lock's are steps too. */
const killAtStep = `
  const fs = require('node:fs');
  let stepsLeft = Number(process.env.STEP);
  for (const name of ['renameSync', 'createWriteStream']) {
    const original = fs[name];
    fs[name] = (...args) => stepsLeft-- === 0 ? process.kill(process.pid, 'SIGKILL') : original(...args);
  }
  process.on('exit', () => stepsLeft === 0 && process.kill(process.pid, 'SIGKILL'));`;

const open = (dataDir: string) =>
  openMember({
    dataDir,
    onFatal: (error) => {
      throw error;
    },
  });

async function describeData(dataDir: string): Promise<string> {
  const member = await open(dataDir);
  const { count: keys, revision } = await member.store.range({
    key: Buffer.from('a'),
    end: Buffer.from('z'),
  });
  await member.close();
  return `${revision > 1e9 ? 'new' : 'old'} with ${keys} keys`;
}

const recover = (step: number, flags: readonly string[]) =>
  spawnSync(
    process.execPath,
    ['-r', './kill.cjs', program, 'recover', '--data-dir=data', ...flags],
    {
      env: { ...process.env, STEP: String(step) },
      encoding: 'utf8',
    },
  );

beforeEach(async () => {
  await useFiles({ 'kill.cjs': killAtStep });
  const member = await open('original');
  const put = (key: string) => {
    const op = { type: 'put', key: Buffer.from(key), value: Buffer.from('value'), lease: 0n };
    return member.store.txn({ compare: [], success: [op], failure: [] });
  };
  await put('saved');
  await saveSnapshot('backup.db', await member.maintenance.snapshot());
  await put('later');
  await member.close();
});

const copy = (from: string, to: string): void => {
  fs.rmSync(to, { recursive: true, force: true });
  fs.cpSync(from, to, { recursive: true, filter: (path) => !fs.statSync(path).isSocket() });
};

it.each([
  ['its own data', [], 'new with 2 keys'],
  ['a snapshot', ['--from=backup.db'], 'new with 1 keys'],
])(
  'a killed recovery from %s leaves the old data or the new, and the same command finishes',
  async (_, flags, recovered) => {
    const states = new Set<string>();
    for (let step = 0; ; step++) {
      copy('original', 'data');
      if (recover(step, flags).signal === null) break;
      copy('data', 'started');
      const where = fs.existsSync('data/member') ? '' : ', between the renames';
      states.add((await describeData('started')) + where);
      expect(recover(-1, flags)).toMatchObject({ status: 0 });
      expect(await describeData('data')).toBe(recovered);
      expect(fs.readdirSync('data').join()).toMatch(/^\.gitignore,member(,member\.old-\w+)+$/);
    }
    expect([...states]).toEqual([
      'old with 2 keys',
      `${recovered}, between the renames`,
      recovered,
    ]);
  },
  120_000,
);

it('a server does not start empty after a killed recovery on a new machine', async () => {
  expect(recover(2, ['--from=backup.db']).signal).toBe('SIGKILL');
  await expect(open('data')).rejects.toThrow('run frontdesk recover again');
  expect(recover(-1, ['--from=backup.db'])).toMatchObject({ status: 0 });
  expect(await describeData('data')).toBe('new with 1 keys');
});
