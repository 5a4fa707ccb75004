// Keeps keys, kubeconfigs and stored data out of git and `npm pack`. As in pytest's cache directory,
// a .gitignore with `*` hides the directory that it is in, including itself.
import { appendFileSync, existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { errorMessage } from '../text/error-message.ts';

export const gitIgnoreName = '.gitignore';
const hideAllText = '# Written by frontdesk, because this directory holds keys or data.\n*\n';
const namesHeading = '# Keys and data that frontdesk writes.';

const snapshotFiles = ['snapshot-*-r*.db*', '.snapshot-*-r*.db*'];

/**
 * What each part of frontdesk writes, as patterns of .gitignore. A project can have its own `pki`,
 * `fixtures` or `snapshots`, so the files in those are named.
 */
export const writtenNames = {
  store: [
    'member/',
    'member.etcd*/',
    'member.old-*/',
    'member.recover-*/',
    'lock.file',
    'fixtures/client/cert.pem',
    'fixtures/client/key.pem',
    'fixtures/peer/cert.pem',
    'fixtures/peer/key.pem',
  ],
  pki: [
    ...['ca', 'front-proxy-ca', 'apiserver', 'admin'].flatMap((name) => [
      `pki/${name}.crt*`,
      `pki/${name}.key*`,
    ]),
    'pki/member.key*',
    'pki/peer-cas.crt*',
    'pki/service-account.key*',
    'published/authorities*',
    'published/front-proxy-cas*',
    'published/service-account-keys*',
  ],
  kubeconfig: ['kubeconfig', 'kubeconfig.*.new'],
  snapshots: snapshotFiles,
  certDir: ['apiserver.crt', 'apiserver.key'],
  learn: ['member-[0-9]*/', 'members.json', 'lesson-encryption.json', 'page.json'],
} satisfies Record<string, readonly string[]>;

/** These entries do not show that a directory is shared with the user. */
const expectedNames = [
  ...Object.values(writtenNames).flat(),
  ...snapshotFiles.map((name) => `snapshots/${name}`),
  'kubeconfig-[0-9]*',
  'lock',
  `lock-${'[0-9a-f]'.repeat(16)}*`,
  // The system creates these.
  'lost+found/',
  '.DS_Store',
  'Thumbs.db',
];

/** Returns the pattern that matches only this file name. A pattern cannot hold a line break. */
export const literalName = (name: string): string =>
  name.replace(/[\\*?[ ]/g, '\\$&').replace(/[\r\n]/g, '?');

/**
 * Hides the `names` that the caller writes into a directory. A directory with only frontdesk's
 * entries is hidden as a whole. In any other, the missing names are appended to its .gitignore.
 */
export function ignoreInGit(directory: string, names: readonly string[]): void {
  const path = join(directory, gitIgnoreName);
  try {
    if (isHidden(directory) || isHidden(dirname(resolve(directory)))) return;
    const text = holdsOnly(directory, [...names, ...expectedNames].map(toRegExp))
      ? hideAllText
      : formatMissingNames(existsSync(path) ? readFileSync(path, 'utf8') : '', names);
    if (text !== '') appendFileSync(path, text);
  } catch (error) {
    // A full disk must not stop a server that can otherwise start.
    process.emitWarning(
      `cannot update ${path}, so keep frontdesk's keys and data out of git yourself: ${errorMessage(error)}`,
      { type: 'FrontdeskWarning', code: 'FRONTDESK_NOT_IGNORED' },
    );
  }
}

/** Returns the text to append to a file of patterns. The names are relative to its directory. */
export function formatMissingNames(existing: string, names: readonly string[]): string {
  const lines = existing.split(/\r?\n/);
  const missing = names.map((name) => `/${name}`).filter((line) => !lines.includes(line));
  if (missing.length === 0) return '';
  const lineEnd = lines.at(-1) === '' ? '' : '\n';
  const heading = lines.includes(namesHeading) ? '' : `${namesHeading}\n`;
  return `${lineEnd}${heading}${missing.join('\n')}\n`;
}

function isHidden(directory: string): boolean {
  try {
    return readFileSync(join(directory, gitIgnoreName), 'utf8').startsWith(hideAllText);
  } catch {
    return false;
  }
}

function toRegExp(pattern: string): RegExp {
  const source = pattern.replace(/\\.|[*.+^${}()|]/g, (token) => {
    if (token === '*') return '[^/]*';
    return token.startsWith('\\') ? token : `\\${token}`;
  });
  return new RegExp(`^${source}$`);
}

/** @param prefix The subdirectory to check, with a final slash. */
const holdsOnly = (root: string, patterns: readonly RegExp[], prefix = ''): boolean =>
  readdirSync(join(root, prefix), { withFileTypes: true }).every((entry) => {
    const path = `${prefix}${entry.name}${entry.isDirectory() ? '/' : ''}`;
    if (patterns.some((pattern) => pattern.test(path))) return true;
    if (!entry.isDirectory() || !expectedNames.some((name) => name.startsWith(path))) return false;
    return isHidden(join(root, path)) || holdsOnly(root, patterns, path);
  });
