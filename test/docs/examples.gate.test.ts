import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { cp, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { blocksOf, handwrittenPages, readPage, root } from './pages.ts';
import { createProject } from './run-page.ts';

const excerpts = handwrittenPages
  .flatMap(blocksOf)
  .filter(({ marker }) => /^(from|source)=/.test(marker));

it.each(excerpts)('the block marked $marker is an excerpt of that file', ({ marker, code }) => {
  const oneLine = (text: string): string => text.trim().replace(/\s+/g, ' ');
  const path = marker.replace('from=', 'docs/examples/').replace('source=', '');
  expect(oneLine(readPage(path))).toContain(oneLine(code));
});

it('the node:test example passes with no other package than frontdesk', async () => {
  const cwd = await createProject();
  try {
    await cp(join(root, 'docs/examples/node-test'), cwd, { recursive: true });
    const env = { ...process.env, NODE_OPTIONS: '' };
    const { stdout } = await promisify(execFile)(process.execPath, ['--test'], { cwd, env });
    expect(stdout).toMatch(/^\S+ pass 2$/m);
  } finally {
    await rm(cwd, { recursive: true });
  }
});

it.each(handwrittenPages)('%s sets KUBECONFIG before its first client command', (path) => {
  const visible = readPage(path).replace(/<!--[^]*?-->/g, '');
  const blocks = visible.match(/^ *```(?:sh|console)\b[^]*?```$/gm) ?? [];
  const client =
    /^[ $]*(?:kubectl|helm(?! template)|frontdesk (?:apply|get|watch|delete)) |\| kubectl /;
  const first = blocks
    .flatMap((block) => block.split('\n'))
    .find((line) => /KUBECONFIG/.test(line) || (client.test(line) && !/--kubeconfig/.test(line)));
  expect(first ?? 'KUBECONFIG').toContain('KUBECONFIG');
});

it("no example falls back to the reader's default kubeconfig", async () => {
  const folder = join(root, 'docs/examples');
  const sources = (await readdir(folder, { recursive: true })).filter(
    (path) => /\.m?[jt]s$/.test(path) && !path.includes('node_modules'),
  );
  expect(sources).toContain(join('buggy-operator', 'operator.js'));
  const fallsBack = (path) => /\.loadFromDefault\(/.test(readFileSync(join(folder, path), 'utf8'));
  expect(sources.filter(fallsBack)).toEqual([]);
});
