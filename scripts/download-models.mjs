// Downloads the files of @kubernetes/client-node that build-field-descriptions.mjs reads. Installing
// that package and its dependencies instead would write 75 MB, of which the build needs 2 MB.
// prepare.mjs runs this script unless the package is installed for the tests.
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { findModelPackage, modelPackageName, stableModelFile } from './model-package.mjs';
import { fromRoot } from './project.mjs';
import { runCommand } from './run-command.mjs';

const tarBlockBytes = 512;

const { directory, version, integrity } = findModelPackage();
// The directory appears only when it is complete.
const scratch = fromRoot(`${directory}.new`);
rmSync(scratch, { recursive: true, force: true });
mkdirSync(scratch, { recursive: true });

for (const [path, content] of readTar(gunzipSync(download()))) {
  const isNeeded = ['package.json', 'LICENSE'].includes(path) || stableModelFile.test(path);
  if (!isNeeded) continue;
  mkdirSync(dirname(join(scratch, path)), { recursive: true });
  writeFileSync(join(scratch, path), content);
}
renameSync(scratch, fromRoot(directory));

/** npm does the download, so that the user's registry, proxy and cache apply. */
function download() {
  const spec = `${modelPackageName}@${version}`;
  const { hasSucceeded, output } = runCommand('npm', [
    'pack',
    spec,
    '--prefer-offline',
    `--pack-destination=${directory}.new`,
    // These flags override settings that are inherited from an outer npm command.
    '--dry-run=false',
    '--json=false',
    '--loglevel=error',
  ]);
  if (!hasSucceeded) throw new Error(`failed to download ${spec}:\n${output}`);
  const file = join(scratch, `kubernetes-client-node-${version}.tgz`);
  const archive = readFileSync(file);
  rmSync(file);
  if (`sha512-${createHash('sha512').update(archive).digest('base64')}` !== integrity)
    throw new Error(`the archive of ${spec} does not have the checksum in package-lock.json`);
  return archive;
}

/**
 * Yields the files of an npm package's archive, in the ustar format. A path of more than 100
 * characters is not decoded, because no file that is needed has one.
 *
 * @param {Buffer} archive
 * @returns {Generator<[path: string, content: Buffer]>}
 */
function* readTar(archive) {
  /** @param {number} start @param {number} bytes */
  const readField = (start, bytes) =>
    archive.toString('latin1', start, start + bytes).replace(/\0.*/s, '');
  let header = 0;
  // An empty block ends the archive.
  while (readField(header, 100) !== '') {
    const size = parseInt(readField(header + 124, 12), 8);
    const content = header + tarBlockBytes;
    const path = readField(header, 100).replace(/^package\//, '');
    yield [path, archive.subarray(content, content + size)];
    header = content + Math.ceil(size / tarBlockBytes) * tarBlockBytes;
  }
}
