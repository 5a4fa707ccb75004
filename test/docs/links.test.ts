import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import {
  allPages,
  linksOf,
  listFiles,
  readPage,
  readSource,
  root,
  sourceDirectories,
} from './pages.ts';

/** Returns the anchor that GitHub generates for a heading. */
const anchorOf = (heading: string): string =>
  heading
    .replace(/\[([^\]]*)\]\([^)]*\)/g, '$1')
    .toLowerCase()
    .replace(/[^\p{L}\p{N}_\- ]/gu, '')
    .replace(/ /g, '-');

function anchorsOf(path: string): string[] {
  const prose = readPage(path).replace(/^ *```[^]*?^ *```$/gm, '');
  return [...prose.matchAll(/^#+ (.*)$/gm)].map(([, heading = '']) => anchorOf(heading));
}

function isBroken(page: string, link: string): boolean {
  const [file = '', anchor] = link.split('#');
  const target = file === '' ? page : join(dirname(page), file);
  if (!existsSync(join(root, target))) return true;
  return anchor !== undefined && target.endsWith('.md') && !anchorsOf(target).includes(anchor);
}

it('each relative link points to an existing file and heading', () => {
  const broken = allPages.flatMap((page) =>
    linksOf(page)
      .filter((link) => isBroken(page, link))
      .map((link) => `${page}: ${link}`),
  );
  expect(broken).toEqual([]);
});

it('the index links to each page of the manual', () => {
  const pages = allPages.filter((page) => /^docs\/(?!README|lessons\/|examples\/)/.test(page));
  const linked = linksOf('docs/README.md').map((link) => `docs/${link.split('#')[0]}`);
  expect(pages.filter((page) => !linked.includes(page))).toEqual([]);
});

it('the README has at most 150 lines', () => {
  expect(readPage('README.md').trimEnd().split('\n').length).toBeLessThanOrEqual(150);
});

it('each alert links to an existing section of the manual', () => {
  const alerts = readPage('manifests/config/prometheus-rules.yaml').split('- alert: ').slice(1);
  const links = alerts.map((alert) => /runbook_url: (\S+#\S+)/.exec(alert)![1]!);
  expect(links).toContain('docs/guides/troubleshoot.md#the-store-is-full');
  expect(links.filter((link) => isBroken('README.md', link))).toEqual([]);
});

it('each section that has search keywords exists', () => {
  const sections = allPages.flatMap((page) =>
    anchorsOf(page).map((anchor) => `${basename(page, '.md')}.html#${anchor}`),
  );
  const named = readPage('site/.vitepress/keywords.ts').match(/[\w-]+\.html#[\w-]+/g) ?? [];
  expect(named).toContain('troubleshoot.html#the-store-is-full');
  expect(named.filter((section) => !sections.includes(section))).toEqual([]);
});

it('each page and section that a message or a comment names exists', () => {
  const references = [
    ...readSource().matchAll(/(?:"([^"\n]+)" in )?(docs\/[\w/-]+\.md(?:#[\w-]+)?)/g),
  ];
  const links = references.map(([, heading, path = '']) =>
    heading ? `${path}#${anchorOf(heading)}` : path,
  );
  expect(links).toContain('docs/reference/security.md#change-the-keys');
  expect(links.filter((link) => isBroken('README.md', link))).toEqual([]);
});

it('each link from another Markdown file points to an existing file and heading', () => {
  const others = [
    'SECURITY.md',
    ...listFiles([...sourceDirectories, 'schemas', 'test'], 'README.md'),
  ];
  expect(others).toContain('store/README.md');
  const broken = others.flatMap((page) =>
    linksOf(page)
      .filter((link) => isBroken(page, link))
      .map((link) => `${page}: ${link}`),
  );
  expect(broken).toEqual([]);
});
