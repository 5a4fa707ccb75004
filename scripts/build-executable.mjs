// Builds dist/executable/frontdesk, which runs without Node.js: a copy of the runtime that runs
// this script, with cli/executable/launcher.ts as its main script and the npm package as an asset.
// See https://nodejs.org/api/single-executable-applications.html.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { gzipSync } from 'node:zlib';
import { formatLicenseSection, formatPackageLicenses } from './build-licenses.mjs';
import { writeBundle } from './esbuild.mjs';
import { fromRoot, readLockfile, readManifest, root } from './project.mjs';

const outdir = fromRoot('dist/executable');
const scratch = join(outdir, 'build');
const executable = join(outdir, process.platform === 'win32' ? 'frontdesk.exe' : 'frontdesk');

/** Source maps, type declarations, documentation and C sources are never read at run time. */
const unusedFile = /\.(map|[cm]?ts|md|c|cpp|h|gyp)$/;

/** @typedef {[path: string, content: Buffer]} File */

/**
 * Reads the files below a directory, except those of nested packages.
 *
 * @param {string} directory
 * @returns {File[]}
 */
function readTree(directory) {
  return fs.readdirSync(fromRoot(directory), { withFileTypes: true }).flatMap((entry) => {
    const path = `${directory}/${entry.name}`;
    if (entry.name === 'node_modules' || entry.name.startsWith('.')) return [];
    if (entry.isDirectory()) return readTree(path);
    return unusedFile.test(path) ? [] : [[path, fs.readFileSync(fromRoot(path))]];
  });
}

/** Lists the installed packages that are not only for development. */
function findRuntimePackages() {
  return Object.entries(readLockfile('.'))
    .filter(([path, { dev }]) => dev !== true && fs.existsSync(fromRoot(path)))
    .map(([path]) => path);
}

/** The official archives have the license beside or above the binary, and Debian has it in share/. */
function readNodeLicense() {
  const bin = dirname(fs.realpathSync(process.execPath));
  const { NODE_LICENSE_FILE: chosen } = process.env;
  const candidates = [
    ...(chosen === undefined ? [] : [chosen]),
    ...['LICENSE', '../LICENSE', '../share/doc/nodejs/LICENSE'].map((path) => join(bin, path)),
  ];
  const file = candidates.find((path) => fs.existsSync(path));
  if (file === undefined)
    fail(`cannot find the license of ${process.execPath}. Set NODE_LICENSE_FILE.`);
  return fs.readFileSync(file, 'utf8');
}

/**
 * @param {string[]} packages
 * @returns {File[]}
 */
function collectLicenses(packages) {
  const thirdParty = [
    fs.readFileSync(fromRoot('THIRD_PARTY_LICENSES'), 'utf8'),
    'The standalone executable also contains Node.js and the packages below.\n',
    formatLicenseSection(`Node.js ${process.versions.node}`, readNodeLicense()),
    ...formatPackageLicenses(packages),
    // These C libraries are linked into lmdb's native module.
    ...[
      ['LMDB', 'lmdb/libraries/liblmdb/LICENSE'],
      ['LZ4', 'lz4/lib/LICENSE'],
    ].map(([title = '', path = '']) =>
      formatLicenseSection(
        title,
        fs.readFileSync(fromRoot('node_modules/lmdb/dependencies', path), 'utf8'),
      ),
    ),
  ];
  return [
    ['LICENSE', fs.readFileSync(fromRoot('LICENSE'))],
    ['NOTICE', fs.readFileSync(fromRoot('NOTICE'))],
    ['THIRD_PARTY_LICENSES', Buffer.from(thirdParty.join('\n'))],
  ];
}

/**
 * Writes the format that cli/executable/unpack.ts reads.
 *
 * @param {File[]} files
 */
function pack(files) {
  const index = `${JSON.stringify(files.map(([path, content]) => [path, content.length]))}\n`;
  return gzipSync(Buffer.concat([Buffer.from(index), ...files.map(([, content]) => content)]));
}

/** @param {Buffer} archive */
function writeExecutable(archive) {
  const main = join(scratch, 'launcher.cjs');
  writeBundle({ entryPoints: ['cli/executable/launcher.ts'], platform: 'node', outfile: main });
  const digest = createHash('sha256').update(archive).digest('hex').slice(0, 16);
  fs.writeFileSync(join(scratch, 'build'), `${readManifest('.').version}-${digest}`);
  fs.writeFileSync(join(scratch, 'files'), archive);
  // The path of the main script is relative, because it is embedded.
  const config = {
    main: 'launcher.cjs',
    output: executable,
    assets: { build: 'build', files: 'files' },
    disableExperimentalSEAWarning: true,
  };
  fs.writeFileSync(join(scratch, 'config.json'), JSON.stringify(config));
  run(process.execPath, '--build-sea', 'config.json');
  // macOS runs only signed programs. An ad hoc signature is enough.
  if (process.platform === 'darwin') run('codesign', '--force', '--sign', '-', executable);
}

/**
 * @param {string} command
 * @param {string[]} args
 */
function run(command, ...args) {
  execFileSync(command, args, { cwd: scratch, stdio: 'pipe', encoding: 'utf8' });
}

/**
 * @param {string} message
 * @returns {never}
 */
function fail(message) {
  console.error(`frontdesk: ${message}`);
  process.exit(1);
}

const usesSharedLibraries = Object.entries(process.config.variables).some(
  ([name, value]) => name.startsWith('node_shared') && String(value) === 'true',
);
if (usesSharedLibraries)
  fail(`${process.execPath} needs shared libraries. Build with a binary from nodejs.org.`);

fs.rmSync(outdir, { recursive: true, force: true });
fs.mkdirSync(scratch, { recursive: true });
const packages = findRuntimePackages();
const licenses = collectLicenses(packages);
const archive = pack([
  ['package.json', fs.readFileSync(fromRoot('package.json'))],
  ...licenses,
  ...['dist/bundle', 'schemas', 'manifests', ...packages].flatMap(readTree),
]);
writeExecutable(archive);
fs.rmSync(scratch, { recursive: true });
for (const [name, content] of licenses) fs.writeFileSync(join(outdir, name), content);
console.log(relative(root, executable));
