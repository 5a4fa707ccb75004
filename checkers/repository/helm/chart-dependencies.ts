// Reads the dependencies that a chart declares, and the subcharts that its `charts/` directory has.
// A chart with apiVersion v1 has requirements.yaml and requirements.lock instead.
import { existsSync, readdirSync, realpathSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { getObjects, getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { FilePosition } from '../../../apiserver/apimachinery/manifest-reader.ts';
import { findFieldLine } from '../../../apiserver/apimachinery/yaml/field-line.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import { isArchive } from '../model/project-format.ts';
import { readObjects, readText } from '../files/source-files.ts';

/** A missing or invalid file counts as empty, because the run of the project reports it later. */
export function readYamlOrEmpty(file: string): JsonObject {
  return readObjects(file)[0] ?? {};
}

/** Returns a field's text. An unquoted version such as 1.2 is a number in YAML. */
export function getText(object: JsonObject | undefined, field: string): string {
  const value = object?.[field];
  return typeof value === 'number' ? String(value) : getString(object, field);
}

export interface ChartDependency {
  readonly name: string;
  readonly alias: string;
  /** A version or a range. */
  readonly version: string;
  readonly repository: string;
  readonly condition: string;
  /** Whether `import-values` adds keys to the chart's own values. */
  readonly importsValues: boolean;
  /** The absolute path of a dependency whose repository is `file://PATH`. */
  readonly directory: string | undefined;
  /** The file that declares it, and its index in that file's list. */
  readonly file: string;
  readonly index: number;
}

const readDependencies = (chart: string, name: string): ChartDependency[] =>
  getObjects(readYamlOrEmpty(join(chart, name)), 'dependencies').map((dependency, index) => {
    const repository = getString(dependency, 'repository');
    const path = /^file:\/\/(.*)/.exec(repository)?.[1];
    return {
      name: getString(dependency, 'name'),
      alias: getString(dependency, 'alias'),
      version: getText(dependency, 'version'),
      repository,
      condition: getString(dependency, 'condition'),
      importsValues: 'import-values' in dependency,
      directory: path === undefined ? undefined : resolve(chart, path),
      file: join(chart, name),
      index,
    };
  });

export const dependenciesOf = (chart: string): ChartDependency[] =>
  ['Chart.yaml', 'requirements.yaml'].flatMap((name) => readDependencies(chart, name));

/** Returns the first version of the dependency in the chart's lock file that `accepts` takes. */
export const findLockedVersion = (
  { name, file }: ChartDependency,
  accepts: (version: string) => boolean,
): string | undefined =>
  ['Chart.lock', 'requirements.lock']
    .flatMap((lock) => readDependencies(dirname(file), lock))
    .find((locked) => locked.name === name && locked.version !== '' && accepts(locked.version))
    ?.version;

export const hasLockFile = ({ file }: ChartDependency): boolean =>
  existsSync(file.replace(/\.yaml$/, '.lock'));

export function positionOfDependency({ file, index }: ChartDependency): FilePosition {
  const normalized = `${readText(file).replace(/\r{0,2}\n|\r/g, '\n')}\n`;
  return { file, line: findFieldLine(normalized, 1, ['dependencies', index, 'name']) };
}

/** A directory or an archive in `charts/`. Its version is `''` if an archive's name has none. */
export interface Subchart {
  readonly path: string;
  readonly name: string;
  readonly version: string;
}

/** Splits `db-ha-1.2.0-rc.1.tgz` into `db-ha` and `1.2.0-rc.1`. The version is optional. */
const archiveName = /^(.*?)(?:-(v?\d+(?:\.\d+)+(?:[-+].*)?|v?\d+))?\.(?:tgz|tar\.gz)$/;

export function listSubcharts(chart: string): Subchart[] {
  return fallBackOnError([], () => readdirSync(join(chart, 'charts'))).map((entry) => {
    const path = join(chart, 'charts', entry);
    if (isArchive(entry)) {
      const [, name = '', version = ''] = archiveName.exec(entry) ?? [];
      return { path, name, version };
    }
    const metadata = readYamlOrEmpty(join(path, 'Chart.yaml'));
    return { path, name: getString(metadata, 'name'), version: getText(metadata, 'version') };
  });
}

/** Returns the directories of a chart and of its `file://` dependencies, at any depth. */
export function listWithDependencies(chart: string): string[] {
  // The loop also visits the directories that it adds.
  const directories = new Set([chart]);
  for (const each of directories)
    for (const { directory } of dependenciesOf(each))
      if (directory !== undefined && existsSync(directory))
        directories.add(realpathSync.native(directory));
  return [...directories];
}
