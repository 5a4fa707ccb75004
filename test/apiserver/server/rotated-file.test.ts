// Tests log rotation by size, and removal of old files by count and age.
import { mkdtemp, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterEach, beforeEach, expect, it } from '@jest/globals';
import { RotatedFile } from '../../../apiserver/server/serving/rotating-log-file.js';
import type { AuditRotation } from '../../../apiserver/flags/audit-flags.js';

const dayMs = 24 * 3600 * 1000;
const all: AuditRotation = { bytesMax: 10, countMax: 0, daysMax: 0, isPacked: false };
const old = (time: string): string => `audit-2026-01-${time}-00.000.log`;

let folder = '';
let nowMs = 0;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'frontdesk-audit-'));
  nowMs = Date.parse('2026-01-01T00:00:00Z');
});
afterEach(() => rm(folder, { recursive: true }));

/** Writes the lines one day apart and returns the file names in the directory. */
async function write(rotation: AuditRotation, ...lines: readonly string[]): Promise<string[]> {
  const file = await RotatedFile.open(join(folder, 'audit.log'), rotation, { now: () => nowMs });
  for (const line of lines) {
    await new Promise((resolve) => file.write(`${line}\n`, resolve));
    nowMs += dayMs;
  }
  await new Promise((resolve) => file.end(resolve));
  return (await readdir(folder)).sort();
}
const read = (name: string): Promise<string> => readFile(join(folder, name), 'utf8');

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
  const file = await RotatedFile.open(join(folder, 'audit.log'), all, { now: () => nowMs });
  for (let line = 0; line < 100; line++) file.write(`${line}\n`);
  await new Promise((resolve) => file.end(resolve));
  const names = (await readdir(folder)).sort();
  const texts = await Promise.all(names.map(read));
  expect(texts.join('')).toBe(Array.from({ length: 100 }, (_, line) => `${line}\n`).join(''));
  for (const text of texts) expect(text.length).toBeLessThanOrEqual(10);
});

it('removes backups beyond the count and age limits, but no unrelated files', async () => {
  await writeFile(join(folder, 'audit-notes.log'), '');
  const lines = ['first one', 'second one', 'third one', 'fourth one', 'fifth one'];
  expect(await write({ ...all, countMax: 2 }, ...lines)).toEqual([
    ...[old('04T00-00'), old('05T00-00'), 'audit-notes.log', 'audit.log'],
  ]);
  nowMs += 10 * dayMs;
  expect(await write({ ...all, daysMax: 3 }, 'sixth one')).toEqual([
    ...[old('16T00-00'), 'audit-notes.log', 'audit.log'],
  ]);
});

it('reports lost lines and keeps writing', async () => {
  const path = join(folder, 'audit.log');
  const file = await RotatedFile.open(path, all, { now: () => nowMs });
  const lost: number[] = [];
  file.tellLost = (lines) => lost.push(lines);
  const put = (line: string) => new Promise((resolve) => file.write(`${line}\n`, resolve));
  await put('first one');
  await rename(folder, `${folder}-away`);
  await put('second one');
  await rename(`${folder}-away`, folder);
  await put('third one');
  await new Promise((resolve) => file.end(resolve));
  expect(lost).toEqual([1]);
  expect(await read('audit.log')).toBe('third one\n');
});

it('compresses rotated files', async () => {
  const names = await write({ ...all, isPacked: true }, 'first one', 'second one');
  expect(names).toEqual([`${old('02T00-00')}.gz`, 'audit.log']);
  const packed = await readFile(join(folder, `${old('02T00-00')}.gz`));
  expect(gunzipSync(packed).toString()).toBe('first one\n');
});
