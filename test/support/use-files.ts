// A temporary repository for tests of commands that read the working directory.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { onTestFinished } from './cleanup.ts';

/** Writes the files to a new repository with an empty cache, and makes it the working directory. */
export function useFiles(files) {
  const [previous, directory] = [process.cwd(), mkdtempSync(join(tmpdir(), 'frontdesk-files-'))];
  process.chdir(directory);
  process.env.XDG_CACHE_HOME = join(directory, '.git');
  onTestFinished(() => {
    process.chdir(previous);
    rmSync(directory, { recursive: true });
  });
  for (const [name, content] of Object.entries({ '.git/HEAD': '', ...files })) {
    mkdirSync(dirname(name), { recursive: true });
    writeFileSync(name, typeof content === 'string' ? content : JSON.stringify(content));
  }
}
