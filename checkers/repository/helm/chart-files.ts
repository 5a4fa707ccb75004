// Unpacks, lists and copies a chart that the user has named, or that `confineTree` has accepted.
// https://helm.sh/docs/topics/charts/#the-chartyaml-file
/* oxlint-disable no-restricted-imports -- Archives and temporary copies are outside the repository. */
import { createReadStream, existsSync, readdirSync, realpathSync, statSync } from 'node:fs';
import { cp, mkdtemp, readdir, realpath, rm, unlink } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';
import ignore from 'ignore';
import { isJsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { readDocuments } from '../../../apiserver/apimachinery/manifest-reader.ts';
import { Command } from '../../command.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import {
  InputTooLargeError,
  readInputFile,
  readInputStream,
} from '../../../runtime/files/read-input.ts';
import { isInside, portablePath } from '../files/root.ts';
import { readText } from '../files/source-files.ts';
import type { ChartValues } from '../model/chart.ts';
import type { ReleaseWorkspace } from '../model/delivery.ts';
import { isArchive, isFile } from '../model/project-format.ts';
import type { ValuesFile } from '../model/rendering.ts';
import { getText, listSubcharts } from './chart-dependencies.ts';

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
    await promisify(gunzip)(readInputFile(archive), { maxOutputLength: maxUnpackedBytes });
    return false;
  } catch (error) {
    return error instanceof RangeError || error instanceof InputTooLargeError;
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

/** A field that the chart lacks is empty. */
export interface ChartMetadata {
  readonly name: string;
  readonly version: string;
  readonly appVersion: string;
}

export async function readChartMetadata(chart: string): Promise<ChartMetadata> {
  const file = join(chart, 'Chart.yaml');
  const value = readDocuments(await readInputStream(createReadStream(file), file), file)[0]?.value;
  const metadata = isJsonObject(value) ? value : {};
  const field = (name: string): string => getText(metadata, name);
  return { name: field('name'), version: field('version'), appVersion: field('appVersion') };
}

/** Returns paths relative to the chart. Like Helm, it follows links, but none that forms a cycle. */
export function listChartFiles(directory: string, parents: readonly string[] = []): string[] {
  const realPath = realpathSync.native(directory);
  if (parents.includes(realPath) || isFile(directory)) return [];
  return readdirSync(directory)
    .filter((name) => name !== '.git' && existsSync(join(directory, name)))
    .sort()
    .flatMap((name) => {
      const path = join(directory, name);
      if (!statSync(path).isDirectory()) return isFile(path) ? name : [];
      return listChartFiles(path, [...parents, realPath]).map((file) => join(name, file));
    });
}

/** Helm follows links, so the copy has their targets. */
export const copyChart = (
  from: string,
  to: string,
  isIgnored?: (path: string) => boolean,
): Promise<void> =>
  cp(from, to, {
    recursive: true,
    dereference: true,
    filter: (path) => basename(path) !== '.git' && existsSync(path) && isIgnored?.(path) !== true,
  });

export const inlineValuesPrefix = 'INLINE-VALUES-';

/** Reads the values files of a release from their copies. */
export const readValuesCopies = (
  { files }: ChartValues,
  { valuesCopies }: ReleaseWorkspace,
): ValuesFile[] =>
  files.map((name) => {
    const copy = valuesCopies.get(name) ?? name;
    const file = name.startsWith(inlineValuesPrefix) ? undefined : resolve(name);
    return isFile(copy)
      ? { content: readInputFile(copy), file }
      : { content: Buffer.alloc(0), file, location: copy };
  });

/** Resolves to the directories of a chart and of its subcharts. Archives are unpacked below `parent`. */
export async function unpackWithSubcharts(chart: string, parent: string): Promise<string[]> {
  // The loop also visits the directories that it adds.
  const directories = [chart];
  for (const directory of directories)
    for (const { path } of listSubcharts(directory))
      if (isArchive(path) && isFile(path)) directories.push(await unpackChart(path, parent));
      else if (existsSync(join(path, 'Chart.yaml'))) directories.push(path);
  return directories;
}

/** The time of a directory shows that one of its files was removed. */
export const hasChangedSince = (chart: string, timeMs: number): boolean =>
  fallBackOnError(true, () =>
    ['.', ...listChartFiles(chart).flatMap((file) => [file, dirname(file)])].some(
      (name) => Math.floor(statSync(join(chart, name)).ctimeMs) > timeMs,
    ),
  );

/** Returns a test for the paths that a chart's .helmignore leaves out. */
export function readHelmIgnore(chart: string): (path: string) => boolean {
  const patterns = ignore({ ignorecase: false }).add(readText(join(chart, '.helmignore')));
  return (path) => {
    const name = portablePath(chart, path);
    return name !== '' && patterns.ignores(name);
  };
}
