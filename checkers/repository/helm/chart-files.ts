// Unpacks a Helm chart, and reads its Chart.yaml.
// https://helm.sh/docs/topics/charts/#the-chartyaml-file
import { existsSync } from 'node:fs';
import { mkdtemp, readdir, readFile, realpath, rm, unlink } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';
import { isJsonObject, type JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import { readDocuments } from '../../../apiserver/apimachinery/manifest-reader.js';
import { Command } from '../../command.js';
import { isInside } from '../files/root.js';
import { getText } from './chart-dependencies.js';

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

export async function readYamlObject(file: string): Promise<JsonObject> {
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
  const field = (name: string): string => getText(metadata, name);
  return { name: field('name'), version: field('version'), appVersion: field('appVersion') };
}
