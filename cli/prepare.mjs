// Makes a clone runnable. To serve, it installs the packages that the program needs and joins the sources into the bundle; with
// --tests it installs all packages and also transpiles the sources and tests; with --package it makes anew what `npm pack` takes.
// What is up to date is left alone; each step that runs is one line on stderr with its time. Plain JavaScript without dependencies,
// because it runs before anything is installed.
import { spawnSync } from 'node:child_process';
import {
  existsSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { writeFieldTexts } from './field-texts.mjs';

const root = join(dirname(fileURLToPath(import.meta.url)), '..');
const at = (...names) => join(root, ...names);
const withTests = process.argv.includes('--tests');
const forPackage = process.argv.includes('--package');
/** The types of a package need the compiler. */
const withAll = withTests || forPackage;

const programFolders = ['apiserver', 'store', 'cli'];
const sourceFolders = [...programFolders, 'test'];

const changedAt = (path) => (existsSync(path) ? statSync(path).mtimeMs : 0);

/** A folder's own time counts, too: it changes when a file goes. */
function newestSource(folder) {
  let newest = changedAt(folder);
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) newest = Math.max(newest, newestSource(path));
    else if (/\.(tsx?|mjs|json|css|html)$/.test(entry.name))
      newest = Math.max(newest, statSync(path).mtimeMs);
  }
  return newest;
}

const newestOf = (folders) => Math.max(...folders.map((folder) => newestSource(at(folder))));

/** Compiled files whose source is gone: a test among them would still run. */
function removeOrphans(folder) {
  const compiled = at('dist', folder);
  if (!existsSync(compiled)) return;
  for (const entry of readdirSync(compiled, { withFileTypes: true })) {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) removeOrphans(path);
    else if (!existsSync(at(path.replace(/\.js(\.map)?$/, '.ts')))) rmSync(at('dist', path));
  }
}

/** One line a step: what is done, then how long it took. Ends the program when the step failed. */
function step(what, work) {
  process.stderr.write(`frontdesk: ${what} ... `);
  const startMs = performance.now();
  const failure = work();
  if (failure === undefined) {
    process.stderr.write(`${((performance.now() - startMs) / 1000).toFixed(1)} s\n`);
    return;
  }
  process.stderr.write(`failed\n${failure}\n`);
  process.exit(1);
}

/** What the command printed if it failed, else nothing. */
function failureOf(command, args) {
  const { status, error, stdout, stderr } = spawnSync(command, args, {
    cwd: root,
    encoding: 'utf8',
    // On Windows npm is a script, which only a shell starts.
    shell: process.platform === 'win32' && command === 'npm',
  });
  if (status === 0) return undefined;
  return `${command} ${args.join(' ')}\n${error?.message ?? `${stdout}${stderr}`.trim()}`;
}

function install() {
  const lockAt = changedAt(at('package-lock.json'));
  const isCurrent = changedAt(at('node_modules', '.package-lock.json')) >= lockAt;
  const hasAll = existsSync(at('node_modules', 'typescript'));
  if (isCurrent && (hasAll || !withAll)) return;
  // Who has the packages of the tests keeps them.
  const omit = hasAll || withAll ? [] : ['--omit=dev'];
  const flags = ['--prefer-offline', '--no-audit', '--no-fund', '--loglevel=error', ...omit];
  const what =
    omit.length > 0 ? 'the packages it runs on' : 'all packages, also those of development';
  step(`installing ${what}`, () => {
    // Some npm versions refuse lock files without the optional packages of other platforms; what they install is the same.
    const refused = failureOf('npm', ['ci', ...flags]);
    return refused === undefined ? undefined : failureOf('npm', ['install', '--no-save', ...flags]);
  });
}

/** Packages of development that a clone which only serves needs, too, to build the program. They get a folder of their own. */
const builders = [
  'esbuild',
  'ajv',
  // Joined into the console's page.
  '@preact/signals',
  'preact',
  // Joined into the program: who installs frontdesk does not install them.
  '@noble/ciphers',
  '@grpc/grpc-js',
  '@opentelemetry/api',
  '@opentelemetry/exporter-trace-otlp-grpc',
  '@opentelemetry/resources',
  '@opentelemetry/sdk-trace',
  'bcryptjs',
  'express',
  'jose',
  'msgpackr',
  'prom-client',
  'sorted-btree',
];

function installBuilders() {
  const { devDependencies } = JSON.parse(readFileSync(at('package.json'), 'utf8'));
  const folder = at('dist', 'bundler');
  const isThere = (name) => {
    if (existsSync(at('node_modules', name))) return true;
    const manifest = join(folder, 'node_modules', name, 'package.json');
    if (!existsSync(manifest)) return false;
    return JSON.parse(readFileSync(manifest, 'utf8')).version === devDependencies[name];
  };
  if (builders.every(isThere)) return;
  const wanted = builders.map((name) => `${name}@${devDependencies[name]}`);
  const flags = ['--prefer-offline', '--no-save', '--no-audit', '--no-fund', '--loglevel=error'];
  step('installing what it is built with', () =>
    failureOf('npm', ['install', '--prefix', folder, ...flags, ...wanted]),
  );
}

/** `stamp` is a file that the step leaves; what it emits may stay as it was when nothing in it has changed. */
function build(what, stamp, folders, work) {
  // What is edited while the step runs is newer.
  const now = new Date();
  const sources = Math.max(changedAt(at('tsconfig.json')), newestOf(folders));
  if (changedAt(at(...stamp)) >= sources) return;
  step(what, work);
  utimesSync(at(...stamp), now, now);
}

install();
installBuilders();
if (forPackage) {
  step('making the package', () =>
    failureOf(process.execPath, [join('cli', 'bundle.mjs'), '--clean']),
  );
}
// A program that was joined to be served has no types: there was no compiler yet.
if (withTests && !existsSync(at('dist', 'bundle', 'types')))
  rmSync(at('dist', 'bundle', 'frontdesk', 'main.js'), { force: true });
build(
  'joining the program',
  ['dist', 'bundle', 'frontdesk', 'main.js'],
  [...programFolders, 'schemas'],
  () => failureOf(process.execPath, [join('cli', 'bundle.mjs')]),
);
if (withTests) {
  writeFieldTexts();
  build('transpiling the tests', ['dist', '.compiled'], sourceFolders, () => {
    for (const folder of sourceFolders) removeOrphans(folder);
    const failure = failureOf(process.execPath, [join('cli', 'transpile.mjs'), ...sourceFolders]);
    if (failure === undefined) writeFileSync(at('dist', '.compiled'), '');
    return failure;
  });
}
