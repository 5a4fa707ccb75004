import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from '../../../support/cleanup.ts';

/** Returns an empty directory that is deleted when the test ends. */
export function createDirectory(): string {
  const directory = fs.mkdtempSync(join(tmpdir(), 'frontdesk-wal-'));
  onTestFinished(() => {
    fs.rmSync(directory, { recursive: true, force: true });
  });
  return directory;
}
