// Installs as much of the lockfile as an npm script needs. Everything goes to the one node_modules
// at the top level, except those of playground/, site/ and editors/vscode/, which have their own
// lockfiles.
//
//   The build    The packages of package.json except Jest. `npm start` also omits TypeScript.
//   The tools    Jest, and the packages of the workspace test/tools. npm ignores that workspace by
//                default (see .npmrc), so that an installation from a git URL leaves it out.
//
// This file imports no packages, because none may be installed yet.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { fromRoot, readJson, readLockfile, readManifest } from './project.mjs';
import { runIfNeeded, runStep } from './run-step.mjs';

/** @import { Lockfile } from './project.mjs' */

/**
 * `npm install` follows the lockfile, and replaces only the packages that differ. The other flags
 * override settings that are inherited from an outer npm command, such as `npm install --global` of
 * a git URL or `npm pack --dry-run`.
 *
 * @type {[string, ...string[]]}
 */
const npmInstall = [
  'npm',
  'install',
  '--no-save',
  '--prefer-offline',
  '--loglevel=error',
  '--global=false',
  '--location=project',
  '--install-links=false',
  '--dry-run=false',
];

/** This overrides NODE_ENV=production. */
const includeDev = '--include=dev';

/**
 * npm builds a git dependency with a second `npm install` in a temporary clone, which inherits
 * --global. That command links the clone into the global prefix, and the link dangles once npm has
 * deleted the clone. If this script fails, npm removes the link.
 */
export function refuseGlobalLinkToClone() {
  const { env } = process;
  const isTemporaryClone = env['_PACOTE_NO_PREPARE_'] !== undefined;
  const isGlobal = env['npm_config_global'] === 'true' || env['npm_config_location'] === 'global';
  if (!isTemporaryClone || !isGlobal || env['npm_config_install_links'] === 'true') return;
  console.error(
    'frontdesk: from a git URL, npm install --global would link to a clone that it then deletes.\n' +
      'Run the same command with --install-links, or install the tarball that npm pack builds.',
  );
  process.exit(1);
}

/** @param {{ needsTypes: boolean }} options */
export async function installBuildPackages({ needsTypes }) {
  const unused = needsTypes ? ['jest'] : ['jest', 'typescript'];
  const { devDependencies = {} } = readManifest('.');
  const names = Object.keys(devDependencies).filter((name) => !unused.includes(name));
  const buildPaths = names.map((name) => `node_modules/${name}`);

  // The `prepare` script follows an install by any package manager. That install is accepted,
  // unless it omitted the development dependencies.
  const followsInstall = process.env['npm_lifecycle_event'] === 'prepare';
  if (followsInstall && buildPaths.every((path) => existsSync(fromRoot(path)))) return;

  const locked = readLockfile('.');
  /** @param {string} path */
  const isRequired = (path) => locked[path]?.dev !== true || buildPaths.includes(path);
  await runIfNeeded(
    () => !matchesLockfile('.', isRequired),
    () => {
      // The command below would remove the tools.
      if (existsSync(fromRoot('node_modules/jest'))) {
        installEverything('updating packages');
        return;
      }
      // npm cannot omit a single package. With --save-prod, it treats the named ones as production
      // dependencies for this command, and omits the other development dependencies.
      const specs = names.map((name) => `${name}@${locked[`node_modules/${name}`]?.version ?? ''}`);
      runStep('installing packages', [...npmInstall, '--omit=dev', '--save-prod', ...specs]);
    },
  );
}

/** Installs the packages of the build too. */
export async function installTools() {
  await runIfNeeded(
    () => !matchesLockfile('.'),
    () => {
      installEverything('installing the development tools');
    },
  );
}

/**
 * @param {string} directory A directory with its own lockfile.
 * @param {string[]} flags More flags for npm.
 */
export async function installPackagesOf(directory, flags = []) {
  await runIfNeeded(
    () => !matchesLockfile(directory),
    () => {
      const title = `installing the packages of ${directory}/`;
      runStep(title, [...npmInstall, includeDev, `--prefix=${directory}`, ...flags]);
    },
  );
}

/** @param {string} title */
function installEverything(title) {
  runStep(title, [...npmInstall, includeDev, '--workspaces', '--include-workspace-root']);
}

/**
 * Returns whether each required package is installed, and no package has another version than in
 * the lockfile. Optional packages may be for other platforms, so they are never required.
 *
 * @param {string} directory
 * @param {(path: string) => boolean} isRequired
 */
function matchesLockfile(directory, isRequired = () => true) {
  const installedFile = join(directory, 'node_modules/.package-lock.json');
  if (!existsSync(fromRoot(installedFile))) return false;
  const installed = /** @type {Lockfile} */ (readJson(installedFile)).packages;
  return Object.entries(readLockfile(directory)).every(([path, { version, optional }]) =>
    path in installed
      ? installed[path]?.version === version
      : optional === true || !isRequired(path),
  );
}
