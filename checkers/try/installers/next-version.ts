// Raises the versions of a chart, as from 1.4.9 to 1.4.10, to test an upgrade to a made-up next release.
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { stringifyJson } from '../../../apiserver/apimachinery/json/json.ts';
import { getObjects, getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import { listSubcharts, readYamlOrEmpty } from '../../repository/helm/chart-dependencies.ts';
import { readChartMetadata } from '../../repository/helm/chart-files.ts';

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

/**
 * Changes `version` and `appVersion` of the subcharts at every depth. `chart` must be an unpacked
 * result of `helm package`, in which each subchart is a directory.
 */
export async function raiseSubchartVersions(chart: string): Promise<void> {
  const newVersions = new Map<string, string>();
  for (const { path: subchart } of listSubcharts(chart)) {
    const file = join(subchart, 'Chart.yaml');
    if (!existsSync(file)) continue;
    const old = await readChartMetadata(subchart);
    const versions = { version: nextVersion(old.version), appVersion: nextVersion(old.appVersion) };
    // JSON is valid YAML.
    await writeFile(file, stringifyJson({ ...readYamlOrEmpty(file), ...versions }));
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
  const content = readYamlOrEmpty(file);
  const dependencies = getObjects(content, 'dependencies').map((dependency) => ({
    ...dependency,
    version: versions.get(getString(dependency, 'name')) ?? dependency['version'],
  }));
  if (dependencies.length > 0) await writeFile(file, stringifyJson({ ...content, dependencies }));
}
