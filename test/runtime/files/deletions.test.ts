// Keeps the list in runtime/files/README.md complete, so that each new call gets a reason.
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { layers } from '../../../scripts/project.mjs';

const rootUrl = new URL('../../../', import.meta.url);
const root = fileURLToPath(rootUrl);
const read = (path) => readFileSync(join(root, path), 'utf8');

const systemCall =
  /\b(rm|rmdir|unlink|rename|f?truncate|writeFile|createWriteStream|copyFile|cp|mkdtempDisposable)(Sync)?\(/;
const ownCall = /\b(replaceFile|writePrivate|writeOutput)\((?!'-')/;

const deletesOrReplaces = (text) =>
  ownCall.test(text) || (/from 'node:fs(\/promises)?'/.test(text) && systemCall.test(text));

it('the README lists exactly the source files that delete or replace a file', () => {
  const found = globSync(`{${layers.join()}}/**/*.ts`, { cwd: root })
    .map((path) => path.replaceAll('\\', '/'))
    .filter((path) => deletesOrReplaces(read(path)));
  const list = read('runtime/files/README.md').split('## What deletes or replaces a file')[1];
  const listed = [...list.matchAll(/`((?!test\/)[\w/-]+\.ts)`/g)].map(([, path]) => path);
  expect([...new Set(listed)].sort()).toEqual(found.sort());
});
