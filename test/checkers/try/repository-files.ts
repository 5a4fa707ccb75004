// Writes a repository for a test, and makes one of its directories the working directory.
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { dump } from 'js-yaml';
import { onTestFinished } from '../../support/cleanup.ts';

/** A file is given as its text, one object, or a list of YAML documents. Returns the root. */
export function enterRepository(files: Record<string, string | object>, directory = '.'): string {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'frontdesk-repository-')));
  for (const [name, content] of Object.entries({ '.git/HEAD': '', ...files })) {
    const documents = [content].flat().map((it) => (typeof it === 'string' ? it : dump(it)));
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), documents.join('---\n'));
  }
  const previous = process.cwd();
  process.chdir(join(root, directory));
  onTestFinished(() => {
    process.chdir(previous);
    rmSync(root, { recursive: true });
  });
  return root;
}

export const chartFile = (name: string, fields: object = {}) => ({
  apiVersion: 'v2',
  name,
  version: '1.0.0',
  ...fields,
});
