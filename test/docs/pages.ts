// Reads the pages of the manual. CONTRIBUTING.md describes how code blocks are marked.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const root = fileURLToPath(new URL('../../', import.meta.url));

export const readPage = (path: string): string => readFileSync(join(root, path), 'utf8');

export const sourceDirectories = [
  'cli',
  'checkers',
  'cluster',
  'console',
  'simulation',
  'client',
  'controllers',
  'apiserver',
  'store',
  'runtime',
];

export const listFiles = (directories: readonly string[], suffix: string): string[] =>
  directories.flatMap((directory) =>
    readdirSync(join(root, directory), { recursive: true, encoding: 'utf8' })
      .filter((path) => path.endsWith(suffix) && !path.includes('node_modules'))
      .map((path) => `${directory}/${path.replaceAll('\\', '/')}`),
  );

/** Returns the program's source as one text. */
export const readSource = (): string => listFiles(sourceDirectories, '.ts').map(readPage).join('');

export const allPages = [
  'README.md',
  'CONTRIBUTING.md',
  'CHANGELOG.md',
  ...listFiles(['docs'], '.md'),
];

export const handwrittenPages = allPages.filter(
  (path) =>
    // The changelog names flags and messages that no longer exist.
    path !== 'CHANGELOG.md' &&
    !/^docs\/(reference\/(cli|feature-gates|metrics|validate-codes)\.md|lessons\/)/.test(path),
);

/** Returns the targets of a page's relative links and images. */
export const linksOf = (page: string): string[] =>
  [...readPage(page).matchAll(/\]\((?!\w+:)([^)\s]+)\)/g)].map(([, link = '']) => link);

export interface Block {
  readonly language: string;
  /** The text after the language, such as `untested` or `file=pod.yaml`. */
  readonly marker: string;
  readonly code: string;
}

/** Returns the code blocks of a page in order. A hidden `test:` comment counts as a `sh` block. */
export const blocksOf = (path: string): Block[] => parseBlocks(readPage(path));

export function parseBlocks(markdown: string): Block[] {
  const pattern = /^( *)```(\w*) ?(.*)\n([^]*?)^\1```$|^ *<!-- test: ([^]*?) -->/gm;
  return [...markdown.matchAll(pattern)].map(
    ([, indent = '', language = 'sh', marker = '', code = '', hidden]) => ({
      language,
      marker,
      code: hidden ?? code.replace(new RegExp(`^${indent}`, 'gm'), ''),
    }),
  );
}

export const isCommandBlock = ({ language, marker }: Block): boolean =>
  (language === 'sh' || language === 'console') && marker !== 'untested';
