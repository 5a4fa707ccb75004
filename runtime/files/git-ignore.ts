// Keeps keys, kubeconfigs and stored data out of git and `npm pack`. As in pytest's cache directory,
// a .gitignore with `*` hides the directory that it is in, including itself.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';

export const gitIgnoreName = '.gitignore';
const gitIgnoreText = '# Written by frontdesk, because this directory holds keys or data.\n*\n';

/** The directories whose whole contents are frontdesk's. */
const ownDirectories = [
  /^member(?:\.(?:new|restore|etcd(?:\.\d+)?|(?:old|recover)-\d{8}T\d{6}))?$/,
  /^member-\d+(?:\.restored)?$/,
  /^pki$/,
];

/** A project can have directories with these names too, so their contents decide. */
const ambiguousDirectories = /^(?:fixtures|peer|client|published|snapshots)$/;

const ownFiles = [
  /^kubeconfig(?:-\d+)?(?:\.[\da-f-]{36}\.new)?$/,
  /^lock(?:\.file|-[\da-f]{16}(?:\.new)?)?$/,
  /^(?:apiserver\.(?:crt|key)|(?:cert|key)\.pem)$/,
  /^(?:authorities|front-proxy-cas|service-account-keys)(?:\.withdrawn)?$/,
  /^\.?snapshot-.+-r\d+\.db(?:\.part|\.keep)?$/,
  /^(?:lesson-encryption|members|page)\.json$/,
  // The system creates these.
  /^(?:lost\+found|\.DS_Store|Thumbs\.db)$/,
];

/**
 * Hides a directory into which frontdesk has written. If it holds anything else, as a project does
 * with `--data-dir=.`, only frontdesk's subdirectories are hidden. No file is ever replaced.
 */
export function ignoreInGit(directory: string): void {
  if (isIgnored(directory) || isIgnored(dirname(resolve(directory)))) return;
  const names = listNames(directory);
  if (names.length > 0 && holdsOnlyOwnEntries(directory)) {
    writeGitIgnore(directory);
    return;
  }
  for (const name of names) {
    if (matchesAny(ownDirectories, name)) writeGitIgnore(join(directory, name));
    else if (ambiguousDirectories.test(name)) ignoreInGit(join(directory, name));
  }
}

/** Hides a whole directory, unless it has a .gitignore. */
export function writeGitIgnore(directory: string): void {
  try {
    writeFileSync(join(directory, gitIgnoreName), gitIgnoreText, { flag: 'wx' });
  } catch {
    // A full disk must not stop a server that can otherwise start.
  }
}

const matchesAny = (patterns: readonly RegExp[], name: string): boolean =>
  patterns.some((pattern) => pattern.test(name));

function listNames(directory: string): readonly string[] {
  try {
    return readdirSync(directory);
  } catch {
    return [];
  }
}

function isIgnored(directory: string): boolean {
  try {
    return readFileSync(join(directory, gitIgnoreName), 'utf8') === gitIgnoreText;
  } catch {
    return false;
  }
}

const holdsOnlyOwnEntries = (directory: string): boolean =>
  isIgnored(directory) ||
  listNames(directory).every((name) =>
    ambiguousDirectories.test(name)
      ? holdsOnlyOwnEntries(join(directory, name))
      : matchesAny([...ownDirectories, ...ownFiles], name),
  );
