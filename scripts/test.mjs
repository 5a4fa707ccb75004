// Builds what the tests need and runs Jest: `npm test -- [PATH ...] [JEST_FLAG ...]`. Without a
// path, it runs the quick tier. With paths, it runs the matching files of every tier.
//
// Jest's own --watch and --coverage need its module loader, so this script provides them.
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, mkdtempSync, rmSync, statfsSync, watch } from 'node:fs';
import { relative, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fromRoot, root, sourceDirectories } from './project.mjs';

const args = process.argv.slice(2);

/** @param {RegExp} flag */
const commandWithout = (flag) => [
  fromRoot('scripts/test.mjs'),
  ...args.filter((arg) => !flag.test(arg)),
];

const watchFlag = /^--watch(All)?$/;
const coverageFlag = /^--coverage$/;

/** Each run is a new process, because Node.js cannot reload a module. */
async function runOnEachChange() {
  for (;;) {
    const watchers = [...sourceDirectories, 'test'].map((directory) =>
      watch(fromRoot(directory), { recursive: true }),
    );
    const changed = Promise.race(watchers.map((watcher) => once(watcher, 'change')));
    await once(spawn(process.execPath, commandWithout(watchFlag), { stdio: 'inherit' }), 'exit');
    console.error('\nWaiting for a file to change. Press Ctrl-C to stop.');
    await changed;
    for (const watcher of watchers) watcher.close();
    // An editor or a formatter often writes several files.
    await sleep(100);
  }
}

/** Reports the source files that the tests' own processes load, and not the bundled program. */
function runWithCoverage() {
  const c8 = [
    fromRoot('node_modules/c8/bin/c8.js'),
    ...sourceDirectories.map((directory) => `--include=${directory}/**`),
    ...['--reporter=text-summary', '--reporter=html', '--merge-async'],
  ];
  // A worker writes its coverage when it exits, which takes longer than Jest would wait.
  const jest = [...commandWithout(coverageFlag), '--workerGracefulExitTimeout=60000'];
  const { status } = spawnSync(process.execPath, [...c8, process.execPath, ...jest], {
    cwd: root,
    stdio: 'inherit',
  });
  console.error('The report of each file is in coverage/index.html.');
  process.exitCode = status ?? 1;
}

/**
 * Makes the path of a test relative to the root, to which npm has changed the directory.
 *
 * @param {string} arg
 */
function toRootPath(arg) {
  if (!arg.endsWith('.test.ts')) return arg;
  const file = relative(root, resolve(process.env['INIT_CWD'] ?? '', arg)).replaceAll('\\', '/');
  return file.startsWith('test/') ? file : arg;
}

/** The quick tier creates, syncs and removes thousands of files, which takes long on some disks. */
function keepTemporaryFilesInMemory() {
  if (process.platform !== 'linux' || process.env['TMPDIR'] !== undefined) return;
  const mount = readFileSync('/proc/mounts', 'utf8')
    .match(/ \/dev\/shm .*/g)
    ?.at(-1);
  if (mount?.includes(' tmpfs rw,') !== true || mount.includes('noexec')) return;
  const { bavail, bsize } = statfsSync('/dev/shm');
  if (bavail * bsize < 2 ** 31) return;
  const directory = mkdtempSync('/dev/shm/frontdesk-');
  process.env['TMPDIR'] = directory;
  process.once('exit', () => {
    rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  });
}

async function runJest() {
  // Jest is imported here because the build may have just installed it.
  const { buildArgv, run } = await import('jest');
  const jestArgs = args.map(toRootPath);
  const { _: positionals, testPathPatterns = [] } = await buildArgv(jestArgs);
  const isQuickTier = positionals.length + testPathPatterns.length === 0;
  if (isQuickTier) keepTemporaryFilesInMemory();
  // A run of selected tests shows all output, because it is often for debugging.
  const quiet = args.length === 0 ? ['--silent'] : [];
  const tier = isQuickTier ? ['--selectProjects', 'quick'] : [];
  await run([...quiet, ...jestArgs, ...tier]);
  // A failed test can leave a server open, which would keep this process alive.
  void sleep(5000, undefined, { ref: false }).then(() => process.exit());
}

function build() {
  // A whole tier needs the bundle, whose build includes the assets.
  const scope = args.length === 0 ? '--no-types' : '--assets-only';
  try {
    execFileSync(process.execPath, [fromRoot('scripts/prepare.mjs'), '--tools', scope], {
      stdio: 'inherit',
    });
  } catch {
    // The build has already printed its error.
    process.exit(1);
  }
}

if (args.some((arg) => watchFlag.test(arg))) await runOnEachChange();
build();
if (args.some((arg) => coverageFlag.test(arg))) runWithCoverage();
else await runJest();
