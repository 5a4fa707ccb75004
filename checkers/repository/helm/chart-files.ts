// Unpacks a Helm chart, reads its Chart.yaml, and raises versions, as from 1.4.9 to 1.4.10. With
// the raised versions, `frontdesk try` tests an upgrade to a made-up next release of the chart.
// https://helm.sh/docs/topics/charts/#the-chartyaml-file
import { existsSync } from 'node:fs';
import { mkdtemp, readdir, readFile, realpath, rm, unlink, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';
import { getObjects, getString } from '../../../apiserver/apimachinery/field-accessors.js';
import { isJsonObject, type JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import { readDocuments } from '../../../apiserver/apimachinery/manifest-reader.js';
import { Command } from '../../command.js';
import { isArchive } from '../project-format.js';
import { isInside } from '../root.js';

/** Helm has the same limit. */
const maxUnpackedBytes = 100 * 2 ** 20;
const tooLarge = 'its unpacked size exceeds the limit of 100 MiB';

export class UnsafeArchive extends Error {
  readonly reason: string;

  constructor(archive: string, reason: string) {
    super(`${archive} is refused: ${reason}`);
    this.reason = reason;
  }
}

/** An archive that cannot be read is left to tar, which reports it. */
async function exceedsSizeLimit(archive: string): Promise<boolean> {
  try {
    await promisify(gunzip)(await readFile(archive), { maxOutputLength: maxUnpackedBytes });
    return false;
  } catch (error) {
    return error instanceof RangeError;
  }
}

/** Resolves to a new directory below `parent` that has the chart. */
export async function unpackChart(archive: string, parent: string): Promise<string> {
  if (await exceedsSizeLimit(archive)) throw new UnsafeArchive(archive, tooLarge);
  const cwd = await mkdtemp(join(parent, 'chart-'));
  const args = ['tar', '-xzf', resolve(archive), '--strip-components=1'];
  const end = await new Command(args, { env: process.env, cwd, output: { type: 'capture' } }).ended;
  const isUnpacked = end.type === 'exited' && end.exitCode === 0;
  if (isUnpacked) await checkEntries(cwd, await realpath(cwd), archive);
  if (isUnpacked && existsSync(join(cwd, 'Chart.yaml'))) {
    // `helm package` has applied .helmignore already. If it stayed, Helm would also apply it to the
    // files of the unpacked subcharts.
    await rm(join(cwd, '.helmignore'), { force: true });
    return cwd;
  }
  const reason = isUnpacked ? 'it has no Chart.yaml' : `tar ${end.description}`;
  throw new Error(`${archive} is not a chart archive: ${reason}`);
}

/**
 * Removes the links that lead outside, with which a template could read any file of the host.
 * @throws UnsafeArchive for a FIFO or a device, which would block a reader.
 */
async function checkEntries(directory: string, root: string, archive: string): Promise<void> {
  for (const entry of await readdir(directory, { withFileTypes: true })) {
    const path = join(directory, entry.name);
    if (entry.isDirectory()) await checkEntries(path, root, archive);
    else if (!entry.isFile() && !entry.isSymbolicLink())
      throw new UnsafeArchive(archive, `${entry.name} is not a regular file`);
    if (!entry.isSymbolicLink()) continue;
    const target = await realpath(path).catch(() => undefined);
    if (target === undefined || !isInside(root, target)) await unlink(path);
  }
}

async function readYamlObject(file: string): Promise<JsonObject> {
  const value = readDocuments(await readFile(file), file)[0]?.value;
  return isJsonObject(value) ? value : {};
}

/** A field that the chart lacks is empty. */
export interface ChartMetadata {
  readonly name: string;
  readonly version: string;
  readonly appVersion: string;
}

export async function readChartMetadata(chart: string): Promise<ChartMetadata> {
  const metadata = await readYamlObject(join(chart, 'Chart.yaml'));
  // An unquoted version such as 1.2 is a number in YAML.
  const field = (name: string): string => {
    const value = metadata[name];
    return typeof value === 'string' || typeof value === 'number' ? String(value) : '';
  };
  return { name: field('name'), version: field('version'), appVersion: field('appVersion') };
}

const increment = (digits: string): string =>
  String(BigInt(digits) + 1n).padStart(digits.length, '0');

/**
 * Returns another version of the same form: `v1.4.10-rc1` for `v1.4.9-rc1`, `0f9a1c2` for the commit
 * `3f9a1c2`, `pg17` for `pg16`, and `latest-1` for `latest`. An empty version stays empty.
 */
export function nextVersion(version: string): string {
  if (version === '') return '';
  // `v1.4.9-rc1` has the numeric part `v1.4.9`, which splits into `v1.4.` and `9`.
  const [numericPart, head = '', lastNumber = ''] =
    /^(v?(?:\d+\.){0,2})(\d+)(?![\da-z])/.exec(version) ?? [];
  if (numericPart !== undefined)
    return head + increment(lastNumber) + version.slice(numericPart.length);
  // Templates often shorten a commit, so its first character is the one to change.
  if (/^[\da-f]{7,}$/.test(version))
    return (version.startsWith('0') ? '1' : '0') + version.slice(1);
  return /\d/.test(version) ? version.replace(/\d+/, increment) : `${version}-1`;
}

export async function hasSubcharts(chart: string): Promise<boolean> {
  const names = await readdir(join(chart, 'charts')).catch(() => []);
  return names.some(
    (name) => isArchive(name) || existsSync(join(chart, 'charts', name, 'Chart.yaml')),
  );
}

/**
 * Changes `version` and `appVersion` of the subcharts at every depth. `chart` must be an unpacked
 * result of `helm package`, in which each subchart is a directory.
 */
export async function raiseSubchartVersions(chart: string): Promise<void> {
  const newVersions = new Map<string, string>();
  for (const name of await readdir(join(chart, 'charts')).catch(() => [])) {
    const subchart = join(chart, 'charts', name);
    const file = join(subchart, 'Chart.yaml');
    if (!existsSync(file)) continue;
    const old = await readChartMetadata(subchart);
    const versions = { version: nextVersion(old.version), appVersion: nextVersion(old.appVersion) };
    // JSON is valid YAML.
    await writeFile(file, JSON.stringify({ ...(await readYamlObject(file)), ...versions }));
    newVersions.set(old.name, versions.version);
    await raiseSubchartVersions(subchart);
  }
  // A chart with apiVersion v1 lists its dependencies in requirements.yaml.
  for (const name of ['Chart.yaml', 'requirements.yaml'])
    await updateDependencyVersions(join(chart, name), newVersions);
}

/**
 * Makes the file's `dependencies` ask for the new versions, because Helm applies a dependency's
 * alias only to a subchart whose version meets its constraint.
 */
async function updateDependencyVersions(
  file: string,
  versions: ReadonlyMap<string, string>,
): Promise<void> {
  if (!existsSync(file)) return;
  const content = await readYamlObject(file);
  const dependencies = getObjects(content, 'dependencies').map((dependency) => ({
    ...dependency,
    version: versions.get(getString(dependency, 'name')) ?? dependency['version'],
  }));
  if (dependencies.length > 0) await writeFile(file, JSON.stringify({ ...content, dependencies }));
}
