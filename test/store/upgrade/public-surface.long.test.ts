// The current build must offer everything that each release offered (see record.ts). It may
// offer more.
import { fileURLToPath } from 'node:url';
import { beforeAll, describe, expect, it } from '@jest/globals';
import { readRecordedSurface, recordedCommits } from './server.js';
import { readSurface } from './surface.js';

const root = fileURLToPath(new URL('../../../..', import.meta.url));
let surface;

describe.each(recordedCommits)('the public surface of %s', (commit) => {
  const recorded = readRecordedSurface(commit);
  let current;
  beforeAll(async () => {
    current = await (surface ??= readSurface(root));
  }, 120_000);

  it.each(Object.keys(recorded))('keeps all its %s', (part) => {
    expect(recorded[part].filter((entry) => !current[part].includes(entry))).toEqual([]);
  });
});
