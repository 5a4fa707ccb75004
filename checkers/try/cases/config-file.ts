// Reads the part of .frontdesk.yaml that lists a repository's projects and their settings for
// `frontdesk try`, as in `projects: [{ path: charts/web, eachValues: ci/ha.yaml }]`.
import type { FieldPath } from '../../../apiserver/apimachinery/yaml/field-line.ts';
import { parseRelease } from '../../../apiserver/releases/release.ts';
import { UsageError } from '../../../runtime/options/flag-parser.ts';
import { expandGlob } from '../../../runtime/files/glob.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import { escapeLeadingDash, SettingsFile } from '../../repository/files/settings-file.ts';
import { parseApi } from '../../repository/helm/api-versions.ts';
import { parseTimeout } from '../input/option-table.ts';
import { parseGates } from '../input/options.ts';
import { isInside } from '../../repository/files/root.ts';
import { isStandardInput, listOf } from '../input/values-files.ts';
import { ignorableNames } from '../rules/all-rules.ts';
import { parseIgnorePattern } from '../rules/shared/ignore-pattern.ts';
import { Confinement } from '../input/confinement.ts';
import {
  findValuesFiles,
  isGlob,
  onlyGiven,
  rejectUnusedChartOptions,
  type ProjectEntry,
  type ProjectOptions,
} from './projects.ts';
import type { TryRepositoryOptions } from './types.ts';

const parseIgnore = (text: string) => parseIgnorePattern(text, ignorableNames);

/** The settings of a file, with their paths relative to the working directory. */
export interface Config {
  readonly file: string;
  /** The settings that apply to every project. */
  readonly options: TryRepositoryOptions;
  readonly projects: readonly ProjectEntry[];
}

type Strings = string | readonly string[];

/** The content of a file, as schemas/config.schema.json describes it. */
interface ConfigContent extends Pick<
  TryRepositoryOptions,
  'upgradeFromRef' | 'changedSince' | 'failOnWarning' | 'failOnNote'
> {
  cluster?: Pick<
    TryRepositoryOptions,
    | 'kubernetesVersion'
    | 'apiVersions'
    | 'featureGates'
    | 'simulatedNodes'
    | 'simulationStrict'
    | 'podBehaviorFile'
  > & { readonly manifests?: Strings };
  readonly projects?: readonly ProjectContent[];
  readonly ignore?: Strings;
  readonly timeout?: string;
  validate?: unknown;
}

interface ProjectContent extends Omit<ProjectOptions, 'ignore'> {
  readonly path: string;
  readonly exclude?: Strings;
  readonly ignore?: Strings;
}

/** @throws UsageError with the line of the first mistake. */
export const loadConfig = (file: string): Promise<Config> => new ConfigReader(file).read();

/** Reads only `cluster`, which holds for any project. @throws UsageError as `loadConfig` does. */
export const loadClusterConfig = async (file: string): Promise<Config> => ({
  file,
  options: await new ConfigReader(file).readCluster(),
  projects: [],
});

/** Such a file counts as none for `try`. An invalid file does not, so that its error is reported. */
export const isOnlyForValidate = (file: string): boolean =>
  fallBackOnError(false, () => new SettingsFile(file).keys.join() === 'validate');

class ConfigReader {
  readonly #settings: SettingsFile;
  readonly #confinement: Confinement;

  constructor(file: string) {
    this.#settings = new SettingsFile(file);
    this.#confinement = new Confinement(this.#settings.repositoryRoot);
  }

  async read(): Promise<Config> {
    const { projects = [], ignore, ...others } = this.#settings.read<ConfigContent>();
    delete others.validate;
    delete others.cluster;
    const cluster = await this.readCluster();
    await this.#validateEach(['timeout'], others.timeout, parseTimeout);
    await this.#validateEach(['ignore'], ignore, parseIgnore);

    const options = { ...others, ...cluster, ignore: listOf(ignore) };
    const entries: ProjectEntry[] = [];
    for (const [index, project] of projects.entries())
      entries.push(await this.#readProject(project, ['projects', index]));
    return { file: this.#settings.file, options, projects: entries };
  }

  async readCluster(): Promise<TryRepositoryOptions> {
    const { cluster = {} } = this.#settings.read<ConfigContent>();
    const { manifests, podBehaviorFile, ...clusterOptions } = cluster;
    await this.#validateEach(
      ['cluster', 'kubernetesVersion'],
      cluster.kubernetesVersion,
      parseRelease,
    );
    await this.#validateEach(['cluster', 'apiVersions'], cluster.apiVersions, parseApi);
    const release = cluster.kubernetesVersion && parseRelease(cluster.kubernetesVersion);
    await this.#validateEach(['cluster', 'featureGates'], cluster.featureGates, (text) =>
      parseGates(text, release, (option) => option),
    );
    return {
      ...clusterOptions,
      filename: await this.#resolveManifests(manifests),
      podBehaviorFile: await this.#resolveBehaviorFile(podBehaviorFile),
    };
  }

  /** Returns `cluster.manifests` as values of the flag -f (--filename). */
  async #resolveManifests(patterns: Strings | undefined): Promise<string[]> {
    const filenames = await this.#settings.parseEach(
      ['cluster', 'manifests'],
      patterns,
      async (pattern) => {
        const paths = await this.#expand(pattern);
        // Expanding has validated the glob. It is passed on unexpanded, so that --changed-since notices
        // a deleted match, unless it has a comma: -f would split `{a,b}.yaml` there.
        return pattern.includes(',') ? paths : this.#settings.resolvePath(pattern);
      },
    );
    return filenames.flat();
  }

  async #resolveBehaviorFile(pattern: string | undefined): Promise<string | undefined> {
    const field = ['cluster', 'podBehaviorFile'];
    const files = await this.#expandAll(field, pattern);
    if (files.length > 1) throw this.#settings.errorAt(field, 'expected only one file');
    return files[0];
  }

  async #readProject(project: ProjectContent, field: FieldPath): Promise<ProjectEntry> {
    const { path, exclude, values, ignore, ...options } = project;
    const paths = await this.#findProjects({ path, exclude }, field);
    await this.#validateEach([...field, 'ignore'], ignore, parseIgnore);
    await this.#validateEach([...field, 'eachValues'], project.eachValues, async (pattern) => {
      for (const chart of paths)
        await this.#confinement.requireInside(await findValuesFiles(chart, pattern));
    });
    const valuesFiles = await this.#expandAll([...field, 'values'], values);
    const given = onlyGiven({ ...options, values: valuesFiles, ignore: listOf(ignore) });
    const nameInErrors = (option: string): string => option;
    await rejectUnusedChartOptions(paths, given, nameInErrors).catch((error: unknown) => {
      if (!(error instanceof UsageError)) throw error;
      // `unknown` is the name of the rejected option.
      const option = error.unknown ?? 'path';
      throw this.#settings.errorAt([...field, option], error.message);
    });
    const valuesGlobs = listOf(values).map((pattern) => this.#settings.resolvePath(pattern));
    return { paths, options: given, valuesGlobs: valuesGlobs.filter(isGlob) };
  }

  /** An excluded path is not validated, because it is not read. */
  async #findProjects(
    { path, exclude }: { path: string; exclude: Strings | undefined },
    field: FieldPath,
  ): Promise<string[]> {
    const excluded = await this.#settings.parseEach([...field, 'exclude'], exclude, (it) =>
      this.#match(it),
    );
    const isKept = (match: string): boolean => !excluded.flat().some((it) => isInside(it, match));
    const matches = await this.#settings.parseEach([...field, 'path'], path, async (pattern) => {
      const kept = (await this.#match(pattern)).filter(isKept);
      if (kept.length === 0) throw new Error('exclude leaves out all that it matches');
      await this.#confinement.requireInside(kept);
      return kept;
    });
    return matches.flat();
  }

  /** Throws an error with the line of the first string for which `validate` throws. */
  async #validateEach(
    field: FieldPath,
    strings: Strings | undefined,
    validate: (text: string) => unknown,
  ): Promise<void> {
    await this.#settings.parseEach(field, strings, validate);
  }

  async #expandAll(field: FieldPath, patterns: Strings | undefined): Promise<string[]> {
    return (
      await this.#settings.parseEach(field, patterns, (pattern) => this.#expand(pattern))
    ).flat();
  }

  async #expand(pattern: string): Promise<string[]> {
    const paths = await this.#match(pattern);
    await this.#confinement.requireInside(paths);
    return paths;
  }

  /** Resolves to the paths that a path or a glob matches. It rejects if there are none. */
  async #match(pattern: string): Promise<string[]> {
    if (isStandardInput(pattern))
      throw new Error('expected a path in the repository, not standard input');
    this.#settings.requirePath(pattern);
    const paths = await expandGlob(this.#settings.resolvePath(pattern));
    if (paths.length === 0) throw new Error('no such file or directory');
    return paths.map(escapeLeadingDash);
  }
}
