// Answers two questions about a case (one chart with one set of values): which value is in effect
// at a path such as `image.tag`, and where is that value written? Helm merges the values and
// forgets their origin. This file keeps the sources apart, and searches them in Helm's order of
// precedence:
//
// 1. `--set` flags
// 2. the values files and inline values that the user gives, the last one first
// 3. the defaults: the chart's values.yaml, and then those of its subcharts
import { join } from 'node:path';
import { stringifyJson } from '../../../apiserver/apimachinery/json/json.ts';
import { isJsonObject, jsonKind, type Json } from '../../../apiserver/apimachinery/kube-object.ts';
import { decodeText } from '../../../apiserver/apimachinery/text-encoding.ts';
import {
  hasPlaceholder,
  isSamePath,
  isWithin,
  type FieldPath,
} from '../../../client/diagnostics/problem.ts';
import { findMisspelled } from '../../../client/diagnostics/wording.ts';
import { uniqueBy } from '../../../runtime/collections/collections.ts';
import { dependenciesOf, listSubcharts } from '../../repository/helm/chart-dependencies.ts';
import { parseSetFlag, parseSetFlags, withValueAt } from '../../repository/helm/set-values.ts';
import type { HelmRun } from '../../repository/model/rendering.ts';
import { isArchive } from '../../repository/model/project-format.ts';
import { isInside } from '../../repository/files/root.ts';
import type { SourceFiles } from '../../repository/files/source-files.ts';
import {
  fieldAt,
  listDescendants,
  parseFields,
  type SourceField,
} from '../../repository/files/source-files.ts';
import { realPathOf } from '../survey.ts';
import type { ChartCase } from './chart-case.ts';
import type { TemplateText } from './template-text.ts';
import { listValuePaths } from './template-text.ts';

/** A values file, the inline values of an object such as a HelmRelease, or the `--set` flags. */
interface ValuesSource {
  readonly content: SourceField;
  /**
   * The path of the source below `.Values` of the top chart. It is empty, except for the defaults
   * of a subchart, where it is a path such as `['redis']`.
   */
  readonly prefix: FieldPath;
  readonly isDefault: boolean;
  /** Whether the source has no file of its own. */
  readonly isInline: boolean;
}

/**
 * A scalar, a list or a map in the values. A map comes from a single source: unlike in Helm, it is
 * not merged with the maps of other sources.
 */
export interface ChartValue {
  /** The path below `.Values` of the top chart. */
  readonly path: FieldPath;
  readonly value: Json;
  readonly isDefault: boolean;
  /** Returns the field in the user's files that sets the value, if that is known. */
  readonly locate: () => SourceField | undefined;
}

/**
 * Whether a value's real content is unknown, because it has a placeholder such as `${NAME}`. This
 * never applies to a default, where such a text is literal, for example as part of a shell script.
 */
export const isUnknown = (it: ChartValue | undefined): boolean =>
  it?.isDefault === false && hasPlaceholder(it.value);

export class CaseValues {
  readonly #run: HelmRun;
  readonly #findInline: (path: FieldPath) => SourceField | undefined;
  readonly #isSetByKnownFile: (path: FieldPath) => boolean;
  readonly #scopes: readonly Scope[];
  /** The sources in order of precedence, the highest first. */
  readonly #sources: readonly ValuesSource[];
  #all: readonly ChartValue[] | undefined;

  /**
   * @param findInline Finds where a value without a values file is written, as in a HelmRelease.
   */
  constructor(
    { run, knownValuesFiles = [] }: Pick<ChartCase, 'run' | 'knownValuesFiles'>,
    files: SourceFiles,
    findInline: (path: FieldPath) => SourceField | undefined,
  ) {
    this.#run = run;
    this.#findInline = findInline;
    this.#isSetByKnownFile = (path) =>
      knownValuesFiles
        .flatMap((file) => files.documentsOf(file))
        .some((content) => fieldAt(content, ...path).value !== undefined);
    this.#scopes = listScopes(run.chart, []);
    const defaults = this.#scopes.flatMap((scope) => readDefaults(scope, files));
    this.#sources = [...parseGivenValues(run).toReversed(), ...defaults];
  }

  /**
   * Returns the paths of the values that a piece of a template reads, as seen from the top chart.
   * In a template of the subchart `redis`, `.Values.port` gives `redis.port`.
   */
  listPathsIn(text: string, template: TemplateText): FieldPath[] {
    const scope = this.#scopes.findLast(({ directory }) =>
      isInside(join(directory, 'templates'), template.file),
    );
    const prefix = scope?.prefix ?? [];
    // All subcharts share the `global` values of the top chart.
    return listValuePaths(text).map((path) =>
      path[0] === 'global' && this.find(path) !== undefined ? path : [...prefix, ...path],
    );
  }

  /** The documents of the values files, including the values.yaml of each chart. */
  get files(): SourceField[] {
    return this.#sources.filter(({ isInline }) => !isInline).map(({ content }) => content);
  }

  /**
   * Returns the value at a path from the source with the highest precedence. With
   * `isDefault: true`, only the defaults are searched.
   */
  find(path: FieldPath, { isDefault = false } = {}): ChartValue | undefined {
    for (const source of this.#sources) {
      if ((isDefault && !source.isDefault) || !isWithin(path, source.prefix)) continue;
      const field = fieldAt(source.content, ...path.slice(source.prefix.length));
      if (field.value !== undefined) return this.#toValue(source, field);
    }
    return undefined;
  }

  /**
   * Returns the maps, lists and scalars of all sources. Of several values with one path, only that
   * with the highest precedence is included.
   */
  list(): readonly ChartValue[] {
    return (this.#all ??= this.#listIn(this.#sources));
  }

  /** Like `list`, but returns only the values that the user has given, without the defaults. */
  listGiven(): ChartValue[] {
    return this.#listIn(this.#sources.filter(({ isDefault }) => !isDefault));
  }

  #listIn(sources: readonly ValuesSource[]): ChartValue[] {
    const all = sources.flatMap((source) =>
      listDescendants(source.content).map((field) => this.#toValue(source, field)),
    );
    return uniqueBy(all, ({ path }) => path.join('\n'));
  }

  #toValue({ prefix, isDefault, isInline }: ValuesSource, field: SourceField): ChartValue {
    const path = [...prefix, ...field.path];
    const locate = (): SourceField | undefined => (isInline ? this.#findInline(path) : field);
    return { path, value: field.value ?? null, isDefault, locate };
  }

  /**
   * Whether the values turn off a dependency with a `condition` such as
   * `redis.enabled,global.cache`. As in Helm, the first path that has a boolean decides.
   */
  disables(condition: string): boolean {
    const values = condition.split(',').map((path) => this.find(path.trim().split('.'))?.value);
    return values.find((it) => typeof it === 'boolean') === false;
  }

  /** Returns the arguments with which Helm renders this case with one value changed. */
  withValue(path: FieldPath, value: Json): HelmRun {
    // The value goes into an added values file. Helm merges maps, but replaces a list as a whole,
    // so a change to `env[1].name` must repeat the rest of `env`.
    const listDepth = path.findIndex((key) => typeof key === 'number');
    const listPath = path.slice(0, Math.max(listDepth, 0));
    const base = listDepth < 0 ? {} : withValueAt({}, listPath, this.find(listPath)?.value ?? []);
    const content = Buffer.from(stringifyJson(withValueAt(base, path, value)));
    const { args, values } = this.#run;
    const setsSamePath = (flag: string): boolean =>
      isSamePath(parseSetFlag(flag)?.path ?? [], path);
    return {
      ...this.#run,
      // A `--set` flag would override the added values file.
      args: args.filter((it) => !setsSamePath(it)),
      values: [...values, { content }],
    };
  }

  /**
   * Returns the existing value that a path probably misspells, such as `image` for `imgae.tag`. A
   * path that one of `knownValuesFiles` sets is no typo, even if this case does not use that file.
   */
  findIntended(path: FieldPath): ChartValue | undefined {
    const missingKeyIndex = path.findIndex(
      (_, end) => this.find(path.slice(0, end + 1)) === undefined,
    );
    if (missingKeyIndex < 0 || this.#isSetByKnownFile(path)) return undefined;
    const parent = path.slice(0, missingKeyIndex);
    const siblings = this.list().filter(
      (it) => it.path.length === missingKeyIndex + 1 && isWithin(it.path, parent),
    );
    const intended = findMisspelled(
      String(path[missingKeyIndex]),
      siblings.map((it) => String(it.path.at(-1))),
    );
    return siblings.find((it) => it.path.at(-1) === intended);
  }

  /**
   * Returns the first value along a path that has the wrong type, such as `image: nginx` for
   * `image.tag`. A type is wrong if it differs from the default's, or if the path needs a map.
   */
  findRetyped(path: FieldPath): ChartValue | undefined {
    for (const end of path.keys()) {
      const partOfPath = path.slice(0, end + 1);
      const actual = this.find(partOfPath);
      const defaultValue = this.find(partOfPath, { isDefault: true })?.value ?? null;
      const isNonMapAncestor = end < path.length - 1 && !isJsonObject(actual?.value ?? {});
      const hasOtherType =
        defaultValue !== null && jsonKind(actual?.value) !== jsonKind(defaultValue);
      // In Helm, a null such as `image:` with nothing below it deletes the default.
      const deletesMap = actual?.value === null && isJsonObject(defaultValue);
      if (isNonMapAncestor || hasOtherType || deletesMap) return actual;
    }
    return undefined;
  }
}

/** Returns the values files and `--set` flags of a run, the lowest precedence first. */
function parseGivenValues(run: HelmRun): ValuesSource[] {
  const texts = [
    ...run.values.map(({ file, content }) => ({ file, text: decodeText(content) })),
    { file: undefined, text: stringifyJson(parseSetFlags(run.args)) },
  ];
  return texts.flatMap(({ file, text }) =>
    parseFields(file ?? '', text).map((content) => ({
      content,
      prefix: [],
      isDefault: false,
      isInline: file === undefined,
    })),
  );
}

const readDefaults = ({ directory, prefix }: Scope, files: SourceFiles): ValuesSource[] =>
  files
    .documentsOf(realPathOf(join(directory, 'values.yaml')))
    .map((content) => ({ content, prefix, isDefault: true, isInline: false }));

/** A chart or a subchart, and the path of its values below those of the top chart. */
interface Scope {
  readonly directory: string;
  readonly prefix: FieldPath;
}

const maxSubchartDepth = 4;

/**
 * Returns a chart, followed by its subcharts, recursively. Subcharts in archives are left out. The
 * recursion stops at a chart that is nested deeper than `maxSubchartDepth`.
 * @param prefix The path of the chart's own values, which is empty for the top chart.
 */
export function listScopes(chart: string, prefix: FieldPath): Scope[] {
  const dependencies = dependenciesOf(chart);
  const unpackedSubcharts = listSubcharts(chart).filter(({ path }) => !isArchive(path));
  // A `file://` dependency has a directory. The code that prepares a chart for Helm has already
  // checked that these directories are in the repository, and form no cycle.
  const localDependencies = dependencies.flatMap(({ name, directory: path }) =>
    path === undefined ? [] : { name, path },
  );
  const subcharts =
    prefix.length > maxSubchartDepth ? [] : [...unpackedSubcharts, ...localDependencies];
  const valuesKeyOf = (name: string): string =>
    dependencies.find((it) => it.name === name)?.alias || name;
  return [
    { directory: realPathOf(chart), prefix },
    ...subcharts.flatMap(({ name, path }) => listScopes(path, [...prefix, valuesKeyOf(name)])),
  ];
}
