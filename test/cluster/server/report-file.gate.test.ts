import { execFileSync } from 'node:child_process';
import { lstatSync, readFileSync, symlinkSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { expect, it } from '@jest/globals';
import { writeReportFile } from '../../../cluster/server/report-file.js';
import { useFiles } from '../../support/use-files.js';

const render = () => Promise.resolve('report');

it('writeReportFile writes through a link, and keeps it', async () => {
  useFiles({ target: '' });
  symlinkSync('target', 'link');
  await writeReportFile('link', render);
  expect(lstatSync('link').isSymbolicLink()).toBe(true);
  expect(readFileSync('target', 'utf8')).toBe('report');
});

it('writeReportFile writes into a pipe, and keeps it', async () => {
  useFiles({});
  execFileSync('mkfifo', ['pipe']);
  const [text] = await Promise.all([readFile('pipe', 'utf8'), writeReportFile('pipe', render)]);
  expect([text, lstatSync('pipe').isFIFO()]).toEqual(['report', true]);
});
