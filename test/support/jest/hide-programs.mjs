// `validate` and `try` give other results if they find Helm or kustomize, so a test must not inherit
// them from the machine. A test that needs Helm gets it from `findProgram()`. kubectl lists a
// plugin as one of its commands, and conda-forge installs kubectl-convert with it.
import { existsSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';

const hiddenPrograms = ['helm', 'kustomize', 'kubectl-convert'];

/** Removes the programs from PATH, and keeps the path of Helm in TEST_HELM. */
export function hidePrograms() {
  const { env } = process;
  const directories = (env.PATH ?? '').split(delimiter);
  const helm = directories.map((directory) => resolve(directory, 'helm')).find(existsSync);
  if (helm !== undefined) env.TEST_HELM = helm;
  env.PATH = directories.map(withoutHiddenPrograms).join(delimiter);
}

/** Returns the directory itself, or a temporary one with links to its other programs. */
function withoutHiddenPrograms(directory) {
  if (!hiddenPrograms.some((name) => existsSync(resolve(directory, name)))) return directory;
  const links = mkdtempSync(join(tmpdir(), 'frontdesk-path-'));
  // scripts/test.mjs may have removed the whole temporary directory first.
  process.once('exit', () => rmSync(links, { recursive: true, force: true }));
  for (const name of readdirSync(resolve(directory)))
    if (!hiddenPrograms.includes(name)) symlinkSync(resolve(directory, name), join(links, name));
  return links;
}
