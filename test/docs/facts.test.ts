// Checks the names and values in handwritten pages against the program.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { optionalControllers } from '../../controllers/registry.ts';
import { builtInResources } from '../../apiserver/kinds/built-in-resources.ts';
import { defaultSegmentBytes } from '../../store/consensus/wal/wal.ts';
import { kinds } from '../support/objects/kinds.ts';
import { TestServer } from '../support/servers/running-server.ts';
import { allPages, handwrittenPages, readPage, readSource, root } from './pages.ts';

const matches = (text: string, pattern: RegExp): string[] =>
  [...text.matchAll(pattern)].map(([, match = '']) => match);

const mentions = (pattern: RegExp): string[] =>
  handwrittenPages.flatMap((page) => matches(readPage(page), pattern));

/** Returns the cells of a page's table rows, without code formatting. */
const rowsOf = (path: string): string[][] =>
  matches(readPage(path), /^\| (.*) \|$/gm).map((row) =>
    row.split(' | ').map((cell) => cell.replaceAll('`', '').trim()),
  );

it('each flag that a page mentions exists', () => {
  const flagsOfOtherPrograms = [
    'against',
    'all',
    'allowed-unsafe-sysctls',
    'cases',
    'cluster',
    'command-timeout',
    'consistency',
    'context',
    'create-namespace',
    'enable-source-maps',
    'force',
    'help',
    'install-links',
    'leader-elect',
    'listTests',
    'master',
    'max-old-space-size',
    'no-headers',
    'prune',
    'scale',
    'short',
    'show-labels',
    'wine',
  ];
  const known = [
    ...matches(readPage('docs/reference/cli.md'), /--([\w-]+)/g),
    ...flagsOfOtherPrograms,
  ];
  expect(mentions(/`--(\w[\w-]*)[`= ]/g).filter((flag) => !known.includes(flag))).toEqual([]);
});

it('each metric that a page mentions exists', () => {
  const pattern = /`((?:apiserver|etcd|frontdesk)_\w+)`/g;
  const known = matches(readPage('docs/reference/metrics.md'), pattern);
  // The names of the pytest plugin also start with `frontdesk_`.
  const mentioned = handwrittenPages
    .filter((page) => page !== 'docs/guides/test-in-python.md')
    .flatMap((page) => matches(readPage(page), pattern));
  expect(mentioned.filter((metric) => !known.includes(metric))).toEqual([]);
});

it('each source path that a page mentions exists', () => {
  const paths = mentions(
    /`((?:apiserver|console|store|cli|checkers|cluster|controllers|simulation|runtime|scripts|schemas|test|docs)\/[\w./-]*)`/g,
  );
  expect(paths.filter((path) => !existsSync(join(root, path)))).toEqual([]);
});

it('each error and log message that the manual quotes is in the source', () => {
  const kubectlErrors = /^(?:x509|net\/http):/;
  const source = readSource();
  const fragments = ['docs/guides/troubleshoot.md', 'docs/guides/monitor-a-server.md']
    .flatMap((page) => matches(readPage(page), /^\| (`[^|]*)/gm))
    .flatMap((cell) => matches(cell, /`([^`]+)`/g))
    .filter((text) => text.includes(' ') && !kubectlErrors.test(text))
    .flatMap((text) => text.split('…').map((fragment) => fragment.trim()));
  expect(fragments).toContain('is in use by another program');
  expect(fragments.filter((fragment) => !source.includes(fragment))).toEqual([]);
});

it('the deployment guide lists each controller', () => {
  const listed = rowsOf('docs/guides/run-a-server.md').flatMap(([name = '']) => {
    const [braces = '', variants = ''] = /\{(.*)\}/.exec(name) ?? [];
    return variants.split(',').map((variant) => name.replace(braces, variant));
  });
  expect(listed).toEqual(expect.arrayContaining(optionalControllers.map(({ name }) => name)));
});

it('the storage format lists each key path that differs in a real cluster', () => {
  const listed = rowsOf('docs/internals/storage-format.md').filter(([, path]) =>
    /^\/registry\/[^<]+$/.test(path ?? ''),
  );
  const actual = builtInResources(kinds)
    .filter(({ storage }) => storage.path !== storage.kubernetesPath)
    .map(({ plural, storage }) => [plural, `/registry/${storage.kubernetesPath}`]);
  expect(listed.sort()).toEqual(actual.sort());
});

it('the storage format gives the size of a WAL segment', () => {
  expect(readPage('docs/internals/storage-format.md')).toContain(
    `of ${defaultSegmentBytes >> 20} MiB`,
  );
});

it('the monitoring guide lists the checks of each health endpoint', async () => {
  const rows = rowsOf('docs/guides/monitor-a-server.md').filter(([path = '']) =>
    /^\/\w+z$/.test(path),
  );
  expect(rows).toHaveLength(3);
  const server = await TestServer.start();
  try {
    for (const [path = '', , checks] of rows) {
      const { text } = await server.request(`${path}?verbose`);
      expect(matches(text, /^\[\+\](\S+) ok$/gm).join(', ')).toBe(checks);
    }
  } finally {
    await server.stop();
  }
});

it('the lockfile, the opening pages and the file names in the manual have the version of package.json', () => {
  const { version } = JSON.parse(readPage('package.json'));
  const inFileNames = allPages.flatMap(
    (page) => readPage(page).match(/(?<=\bfrontdesk-)\d+\.\d+\.\d+/g) ?? [],
  );
  expect(new Set(inFileNames)).toEqual(new Set([version]));
  for (const page of ['README.md', 'docs/README.md'])
    expect(matches(readPage(page), /Version\s(\d+\.\d+\.\d+)/g)).toEqual([version]);
  expect(JSON.parse(readPage('package-lock.json')).version).toBe(version);
});

it('no page but the changelog and the storage format names an old version', () => {
  const { version } = JSON.parse(readPage('package.json'));
  const released = matches(readPage('CHANGELOG.md'), /^## (\d+\.\d+)\.\d+$/gm);
  const old = released.filter((minor) => !version.startsWith(`${minor}.`));
  expect(old).toContain('0.10');
  const mentioned = allPages
    .filter(
      (page) =>
        !['CHANGELOG.md', 'CONTRIBUTING.md', 'docs/internals/storage-format.md'].includes(page),
    )
    .flatMap((page) =>
      matches(readPage(page), /(?<![\d.])(\d+\.\d+)\.\d+(?!\.?\d)/g)
        .filter((minor) => old.includes(minor))
        .map((minor) => `${page}: ${minor}`),
    );
  expect(mentioned).toEqual([]);
});
