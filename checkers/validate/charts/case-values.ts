// The values of one case, with the places where they are written.
import { join } from 'node:path';
import { stringifyJson } from '../../../apiserver/apimachinery/json/json.js';
import { isJsonObject, jsonKind, type Json } from '../../../apiserver/apimachinery/kube-object.js';
import { decodeText } from '../../../apiserver/apimachinery/text-encoding.js';
import {
  hasPlaceholder,
  isSamePath,
  isWithin,
  type FieldPath,
} from '../../../client/diagnostics/problem.js';
import { findMisspelled } from '../../../client/diagnostics/wording.js';
import { uniqueBy } from '../../../runtime/collections.js';
import { dependenciesOf, listSubcharts } from '../../repository/helm/chart-dependencies.js';
import { parseSetFlag, parseSetFlags, withValueAt } from '../../repository/helm/set-values.js';
import type { HelmRun } from '../../repository/model/rendering.js';
import { isArchive } from '../../repository/model/project-format.js';
import { isInside } from '../../repository/files/root.js';
import type { SourceFiles } from '../../repository/files/source-files.js';
import {
  fieldAt,
  listDescendants,
  parseFields,
  type SourceField,
} from '../../repository/files/source-files.js';
import { realPathOf } from '../survey.js';
import type { ChartCase } from './chart-case.js';
import type { TemplateText } from './template-text.js';
import { listValuePaths } from './template-text.js';

/** A values file, or the inline values of an object. */
interface ValuesSource {
  readonly content: SourceField;
  /**
   * For a subchart's defaults, its key in the parent's values, such as `['redis']`. Otherwise
   * empty.
   */
  readonly prefix: FieldPath;
  readonly isDefault: boolean;
  readonly isInline: boolean;
}

/** One value that is in effect, as its source has it. */
export interface ChartValue {
  /** The path below `.Values` of the top chart. */
  readonly path: FieldPath;
  readonly value: Json;
  readonly isDefault: boolean;
  /** Returns where it is written, if that is known. */
  readonly locate: () => SourceField | undefined;
}

/** Whether a value has an unresolved `${NAME}`. In a chart's defaults, such a text is literal. */
export const isUnknown = (it: ChartValue | undefined): boolean =>
  it?.isDefault === false && hasPlaceholder(it.value);

export class CaseValues {
  readonly #run: HelmRun;
  readonly #findInline: (path: FieldPath) => SourceField | undefined;
  readonly #isSetByAnyCase: (path: FieldPath) => boolean;
  readonly #scopes: readonly Scope[];
  /** The sources in order of precedence, the highest first. */
  readonly #sources: readonly ValuesSource[];
  #all: readonly ChartValue[] | undefined;

  constructor(
    { run, knownValuesFiles = [] }: Pick<ChartCase, 'run' | 'knownValuesFiles'>,
    files: SourceFiles,
    findInline: (path: FieldPath) => SourceField | undefined,
  ) {
    this.#run = run;
    this.#findInline = findInline;
    this.#isSetByAnyCase = (path) =>
      knownValuesFiles
        .flatMap((file) => files.documentsOf(file))
        .some((content) => fieldAt(content, ...path).value !== undefined);
    this.#scopes = listScopes(run.chart, []);
    const defaults = this.#scopes.flatMap((scope) => readDefaults(scope, files));
    this.#sources = [...parseGivenValues(run).toReversed(), ...defaults];
  }

  /**
   * Returns the values that a piece of a template reads. In the subchart `redis`, `.Values.port`
   * gives `redis.port`.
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

  /** The documents of the values files. */
  get files(): SourceField[] {
    return this.#sources.filter(({ isInline }) => !isInline).map(({ content }) => content);
  }

  /**
   * Returns the value at a path from the source with the highest precedence. With `isDefault`, only
   * the defaults are searched.
   */
  find(path: FieldPath, { isDefault = false } = {}): ChartValue | undefined {
    for (const source of this.#sources) {
      if ((isDefault && !source.isDefault) || !isWithin(path, source.prefix)) continue;
      const field = fieldAt(source.content, ...path.slice(source.prefix.length));
      if (field.value !== undefined) return this.#toValue(source, field);
    }
    return undefined;
  }

  /** Returns the maps, lists and scalars of all sources, those with the highest precedence first. */
  list(): readonly ChartValue[] {
    return (this.#all ??= this.#listIn(this.#sources));
  }

  /** Like `list`, without the defaults. */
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
   * Whether a dependency's `condition` is false. As in Helm, its first path that has a boolean
   * decides.
   */
  disables(condition: string): boolean {
    const values = condition.split(',').map((path) => this.find(path.trim().split('.'))?.value);
    return values.find((it) => typeof it === 'boolean') === false;
  }

  /** Returns the run with another value at a path. */
  withValue(path: FieldPath, value: Json): HelmRun {
    // Helm merges maps, but replaces a list as a whole.
    const listIndex = path.findIndex((key) => typeof key === 'number');
    const listPath = path.slice(0, Math.max(listIndex, 0));
    const base = listIndex < 0 ? {} : withValueAt({}, listPath, this.find(listPath)?.value ?? []);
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

  /** Returns the existing key that a path misspells, as `image` for `imgae.tag`. */
  findIntended(path: FieldPath): ChartValue | undefined {
    const missingKeyIndex = path.findIndex(
      (_, end) => this.find(path.slice(0, end + 1)) === undefined,
    );
    if (missingKeyIndex < 0 || this.#isSetByAnyCase(path)) return undefined;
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
   * Returns the first value along a path whose type differs from the default's, as `image: nginx`
   * does if the default is a map with `image.tag`.
   */
  findRetyped(path: FieldPath): ChartValue | undefined {
    for (const end of path.keys()) {
      const value = this.find(path.slice(0, end + 1));
      const byDefault = this.find(path.slice(0, end + 1), { isDefault: true })?.value ?? null;
      const isNonMapAncestor = end < path.length - 1 && !isJsonObject(value?.value ?? {});
      const hasOtherType = byDefault !== null && jsonKind(value?.value) !== jsonKind(byDefault);
      const deletesMap = value?.value === null && isJsonObject(byDefault);
      if (isNonMapAncestor || hasOtherType || deletesMap) return value;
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

export function listScopes(chart: string, prefix: FieldPath): Scope[] {
  const dependencies = dependenciesOf(chart);
  const subcharts = [
    ...listSubcharts(chart).filter(({ path }) => !isArchive(path)),
    // The rendering has already checked that these directories are in the repository, and form no
    // cycle.
    ...dependencies.flatMap(({ name, directory: path }) =>
      path === undefined ? [] : { name, path },
    ),
  ];
  const keyOf = (name: string): string =>
    dependencies.find((it) => it.name === name)?.alias || name;
  return [
    { directory: realPathOf(chart), prefix },
    ...(prefix.length > maxSubchartDepth ? [] : subcharts).flatMap(({ name, path }) =>
      listScopes(path, [...prefix, keyOf(name)]),
    ),
  ];
}

const maxSubchartDepth = 4;
