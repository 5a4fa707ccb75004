// Helm downloads each URL to which a values.schema.json refers. Unless the user allows that, Helm gets
// a copy of the chart whose schemas lack these references, and so still checks all other values.
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { Command } from '../../command.ts';
import type { PreparedChart } from '../model/chart.ts';
import { isArchive, isFile } from '../model/project-format.ts';
import { getText, listSubcharts, readYamlOrEmpty } from './chart-dependencies.ts';
import { copyChart, unpackChart } from './chart-files.ts';
import { hasRemoteReference, readSchema, withoutRemoteReferences } from './schema-references.ts';

/**
 * Resolves to the chart itself, or to a copy below `directory` if one of its schemas has a URL.
 * @param charts The directories of the chart and of its subcharts.
 */
export async function makeOfflineChart(
  chart: string,
  charts: readonly string[],
  { directory, isOffline = false }: { readonly directory: string; readonly isOffline?: boolean },
): Promise<Pick<PreparedChart, 'path' | 'partialSchemas'>> {
  const affected = isOffline ? charts.filter(hasRemoteReference) : [];
  if (affected.length === 0) return { path: chart, partialSchemas: [] };
  const path = isFile(chart) ? await unpackChart(chart, directory) : await copy(chart, directory);
  await rewriteSchemas(path, directory);
  const names = affected.map((it) => getText(readYamlOrEmpty(join(it, 'Chart.yaml')), 'name'));
  return { path, partialSchemas: names };
}

async function copy(chart: string, parent: string): Promise<string> {
  const path = await mkdtemp(join(parent, 'chart-'));
  await copyChart(chart, path);
  return path;
}

async function rewriteSchemas(chart: string, parent: string): Promise<void> {
  if (hasRemoteReference(chart)) {
    const text = JSON.stringify(withoutRemoteReferences(readSchema(chart)));
    const file = join(chart, 'values.schema.json');
    // The copy of a read-only file is read-only too.
    await rm(file);
    await writeFile(file, text);
  }
  for (const { path } of listSubcharts(chart))
    await (isArchive(path) && isFile(path) ? rewriteArchive : rewriteSchemas)(path, parent);
}

/** A subchart stays an archive, because the parent's .helmignore would apply to its unpacked files. */
async function rewriteArchive(archive: string, parent: string): Promise<void> {
  const unpacked = await unpackChart(archive, parent);
  await rewriteSchemas(unpacked, parent);
  await rm(archive);
  const args = ['tar', '-czf', basename(archive), '-C', dirname(unpacked), basename(unpacked)];
  // Without this variable, the tar of macOS adds a file for the attributes of each file.
  const env = { ...process.env, COPYFILE_DISABLE: '1' };
  const options = { env, cwd: dirname(archive), output: { type: 'capture' } } as const;
  const end = await new Command(args, options).ended;
  if (end.type !== 'exited' || end.exitCode !== 0)
    throw new Error(`cannot pack the subchart ${basename(archive)}: tar ${end.description}`);
}
