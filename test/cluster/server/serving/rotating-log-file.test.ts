// Tests log rotation by size, and removal of old files by count and age.
import { mkdir, mkdtemp, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { RotatingLogFile } from '../../../../cluster/server/serving/rotating-log-file.ts';
import type { AuditRotation } from '../../../../cluster/flags/audit-flags.ts';
import { systemClock } from '../../../../runtime/time/clock.ts';

const dayMs = 24 * 3600 * 1000;
const all: AuditRotation = { maxBytes: 10, maxBackups: 0, maxAgeDays: 0, isCompressed: false };
const old = (time: string): string => `audit-2026-01-${time}-00.000.log`;

let tempDir = '';
let nowMs = 0;
beforeEach(async () => {
  tempDir = await mkdtemp(join(tmpdir(), 'frontdesk-audit-'));
  nowMs = Date.parse('2026-01-01T00:00:00Z');
});
afterEach(() => rm(tempDir, { recursive: true }));

/** Writes the lines one day apart and returns the file names in the directory. */
async function write(rotation: AuditRotation, ...lines: readonly string[]): Promise<string[]> {
  const file = await RotatingLogFile.open(join(tempDir, 'audit.log'), rotation, {
    now: () => nowMs,
  });
  for (const line of lines) {
    await new Promise((resolve) => file.write(`${line}\n`, resolve));
    nowMs += dayMs;
  }
  await new Promise((resolve) => file.end(resolve));
  return (await readdir(tempDir)).sort();
}
const read = (name: string): Promise<string> => readFile(join(tempDir, name), 'utf8');

it('rotates to a timestamped name when the next line does not fit', async () => {
  expect(await write(all, 'one', 'two', 'three')).toEqual([old('03T00-00'), 'audit.log']);
  expect(await read(old('03T00-00'))).toBe('one\ntwo\n');
  expect(await read('audit.log')).toBe('three\n');
});

it('continues an existing file after a restart and never splits a line', async () => {
  await write(all, 'one');
  expect(await write(all, 'a line that is too long', 'two')).toHaveLength(3);
  expect(await read('audit.log')).toBe('two\n');
  expect(await read(old('02T00-00'))).toBe('one\n');
  expect(await read(old('03T00-00'))).toBe('a line that is too long\n');
});

it('rotates between lines within a batch', async () => {
  const file = await RotatingLogFile.open(join(tempDir, 'audit.log'), all, { now: () => nowMs });
  for (let line = 0; line < 100; line++) file.write(`${line}\n`);
  await new Promise((resolve) => file.end(resolve));
  const names = (await readdir(tempDir)).sort();
  const texts = await Promise.all(names.map(read));
  expect(texts.join('')).toBe(Array.from({ length: 100 }, (_, line) => `${line}\n`).join(''));
  for (const text of texts) expect(text.length).toBeLessThanOrEqual(10);
});

it("keeps the logs of other servers whose names start with this one's", async () => {
  const others = ['audit-2.log', 'audit-2-2020-01-01T00-00-00.000.log', 'audit-2020-01-01.log'];
  for (const name of others) await writeFile(join(tempDir, name), '');
  const names = await write({ ...all, maxBackups: 1, maxAgeDays: 3 }, 'first one', 'second one');
  expect(names).toEqual([...others, old('02T00-00'), 'audit.log'].sort());
});

it('removes backups beyond the count and age limits, but no unrelated files', async () => {
  await writeFile(join(tempDir, 'audit-notes.log'), '');
  const lines = ['first one', 'second one', 'third one', 'fourth one', 'fifth one'];
  expect(await write({ ...all, maxBackups: 2 }, ...lines)).toEqual([
    ...[old('04T00-00'), old('05T00-00'), 'audit-notes.log', 'audit.log'],
  ]);
  nowMs += 10 * dayMs;
  expect(await write({ ...all, maxAgeDays: 3 }, 'sixth one')).toEqual([
    ...[old('16T00-00'), 'audit-notes.log', 'audit.log'],
  ]);
});

async function openUnwritable() {
  const file = await RotatingLogFile.open(join(tempDir, 'audit.log'), all, systemClock);
  const lost: number[] = [];
  file.onLinesDropped = (lines) => lost.push(lines);
  await new Promise((resolve) => file.write('first one\n', resolve));
  await rm(tempDir, { recursive: true });
  const failed = new Promise((resolve) => (file.onFailure = resolve));
  file.write('second one\n');
  expect(await failed).toMatchObject({ code: 'ENOENT' });
  return { file, lost };
}

it('keeps a line that cannot be written until it can', async () => {
  const { file, lost } = await openUnwritable();
  await mkdir(tempDir);
  await new Promise((resolve) => file.end(resolve));
  expect([await read('audit.log'), lost]).toEqual(['second one\n', []]);
});

it('reports the lost lines and ends once it may not retry', async () => {
  const { file, lost } = await openUnwritable();
  file.stopRetrying();
  await new Promise((resolve) => file.end(resolve));
  await mkdir(tempDir);
  expect(lost).toEqual([1]);
});

it.each([
  ['deleted', (path: string) => rm(path)],
  ['moved', (path: string) => rename(path, `${path}.1`)],
  ['replaced', (path: string) => rename(path, `${path}.1`).then(() => writeFile(path, ''))],
])('writes to a new file after the file was %s', async (_, change) => {
  const path = join(tempDir, 'audit.log');
  const file = await RotatingLogFile.open(path, all, systemClock);
  await new Promise((resolve) => file.write('one\n', resolve));
  await change(path);
  await new Promise((resolve) => file.end('two\n', resolve));
  expect(await read('audit.log')).toBe('two\n');
});

it('compresses rotated files', async () => {
  const names = await write({ ...all, isCompressed: true }, 'first one', 'second one');
  expect(names).toEqual([`${old('02T00-00')}.gz`, 'audit.log']);
  const packed = await readFile(join(tempDir, `${old('02T00-00')}.gz`));
  expect(gunzipSync(packed).toString()).toBe('first one\n');
});
