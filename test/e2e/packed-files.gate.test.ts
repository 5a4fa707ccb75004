import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, posix } from 'node:path';
import { allPages, linksOf, readPage, root } from '../docs/pages.ts';
import { onTestFinished } from '../support/cleanup.ts';

/** Asks npm which of these files it packs. They are empty, which is much faster than the real ones. */
function selectPacked(paths: string[]): string[] {
  const directory = mkdtempSync(join(tmpdir(), 'frontdesk-pack-'));
  onTestFinished(() => {
    rmSync(directory, { recursive: true });
  });
  for (const path of paths) {
    mkdirSync(join(directory, dirname(path)), { recursive: true });
    writeFileSync(join(directory, path), '');
  }
  const { name, version, files } = JSON.parse(readPage('package.json'));
  writeFileSync(join(directory, 'package.json'), JSON.stringify({ name, version, files }));

  const output = execFileSync('npm', ['pack', '--dry-run', '--json'], {
    cwd: directory,
    encoding: 'utf8',
  });
  const [packed] = Object.values(JSON.parse(output));
  return packed.files.map(({ path }) => path);
}

it('npm pack leaves out the files that running an example creates', () => {
  const created = ['node_modules/a/index.js', 'package-lock.json', 'report.html', '.venv/a.py'];
  const paths = ['operator.js', ...created].map((file) => `docs/examples/operator/${file}`);
  expect(selectPacked(paths)).toEqual(['docs/examples/operator/operator.js', 'package.json']);
});

/** Returns the target of a link. npm lists no directories, so a file inside stands for one. */
function targetOf(page: string, link: string): string {
  const path = link.startsWith('#') ? page : posix.join(page, '..', link.split('#')[0]);
  return statSync(join(root, path)).isDirectory() ? posix.join(path, 'file') : path;
}

// docs/links.test.ts checks the headings.
it('the package has the target of each link, except in the pages about the source', () => {
  const links = allPages
    .filter((page) => page !== 'CONTRIBUTING.md' && !page.startsWith('docs/internals/'))
    .flatMap((page) => linksOf(page).map((link) => ({ page, target: targetOf(page, link) })));
  const packed = selectPacked([...new Set(links.map(({ target }) => target))]);
  expect(packed).toContain('docs/guides/troubleshoot.md');
  expect(links.filter(({ target }) => !packed.includes(target))).toEqual([]);
});
