// The entry point of `frontdesk validate`. It finds the inputs, checks each one, loads the schemas
// of the kinds that were unknown, and checks the inputs with those kinds again.
import { setImmediate } from 'node:timers/promises';
import { parseApiVersion } from '../../apiserver/apimachinery/kube-object.js';
import type { FileResult } from '../../client/diagnostics/file-result.js';
import type { KindCatalog, KindName } from '../../client/diagnostics/kind-catalog.js';
import { describeFailure } from '../../client/describe-failure.js';
import { UsageError } from '../../runtime/flag-parser.js';
import { inParallel } from '../../runtime/in-parallel.js';
import { listAliases } from '../ignore-pattern.js';
import { parseOptions, type OptionNamer } from '../option-table.js';
import { causesFailure } from '../report.js';
import { expandPathPattern } from '../repository/files/path-pattern.js';
import { isInside } from '../repository/files/root.js';
import { maxParallelRenderers } from '../repository/programs/run-renderer.js';
import { hideSecrets, hideSecretsInError } from '../repository/secrets/hide-secrets.js';
import { collectInputs, type InputOptions, type Inputs } from './collect-inputs.js';
import { findMisspellings } from './deployed/misspellings.js';
import { excuseUndeployed, listExcusedFiles } from './excuses.js';
import { FolderCrds } from './folder-crds.js';
import { createDiskHost } from './host.js';
import type { IgnoreContext, IgnorePattern } from './ignore.js';
import type { Input, Results, RunOptions } from './input.js';
import type { LoadProblems, SchemaSources } from './load-schemas.js';
import { validateOptionTable } from './option-table.js';
import { prepareRun, type Run } from './prepare-run.js';
import { searchPaths } from './search-paths.js';
import { mergeReports, planBySettings } from './settings-parts.js';
import { applySettings, applySettingsOf } from './settings.js';
import {
  countResults,
  dropExplainedBuilds,
  hasObjects,
  keepDiagnostics,
  listDiagnostics,
  selectResults,
  withUncheckedAsErrors,
} from './summarize.js';
import type { Diagnostic, ValidateOptions, ValidateReport } from './types.js';

/** The event loop runs after this many files, so that a signal can abort the check. */
const filesPerStep = 200;

export const qualifiedKindOf = ({ apiVersion, kind }: KindName): string => `${apiVersion}/${kind}`;

export interface LoadResult extends LoadProblems {
  /** Why a schema may be missing only for now. Then `ignoreMissingSchemas` does not hide its kind. */
  readonly missingSchemaHint?: string | undefined;
}

/** Adds the kinds that the inputs have left unknown to the catalog. */
type SchemaLoader = (unknown: readonly KindName[]) => Promise<LoadResult>;

interface Checked extends LoadResult {
  readonly results: Results;
}

export interface RunObserver extends Pick<Run, 'onProgress'> {
  readonly onInputsFound?: (count: number) => Promise<void>;
}

/** @throws UsageError if an option or a setting is invalid. */
export async function runValidate(
  given: ValidateOptions,
  nameOf: OptionNamer,
  observer: RunObserver = {},
): Promise<ValidateReport> {
  // The settings are found by the paths, so those must be valid first.
  const { paths, kustomize } = parseOptions(validateOptionTable, given, nameOf);
  if (paths.length + kustomize.length === 0)
    throw new UsageError('name the files or directories to check, or - for standard input');
  const named = [...(await Promise.all(paths.map(expandPathPattern))).flat(), ...kustomize];
  const run = prepareRun(await applySettings(given), nameOf, named);
  const searches = await searchPaths(paths, run.matchesExclude, createDiskHost());
  const plan = planBySettings(searches, { paths, kustomize });
  if (plan.type === 'whole') return checkPaths(run, observer, { searches });
  const reports: ValidateReport[] = [];
  for (const part of plan.parts) {
    const options = { ...given, paths: part.paths, kustomize: part.kustomize };
    const partRun = prepareRun(await applySettingsOf(part.settingsFile, options), nameOf, named);
    reports.push(await checkPaths(partRun, observer, { crdRoots: part.roots }));
  }
  return mergeReports(reports, searches);
}

interface PathOptions extends Pick<InputOptions, 'searches'> {
  /** Further directories whose CRDs apply to the files. */
  readonly crdRoots?: readonly string[];
}

async function checkPaths(
  prepared: Run,
  { onInputsFound, onProgress }: RunObserver,
  { searches, crdRoots = [] }: PathOptions,
): Promise<ValidateReport> {
  const run: Run = { ...prepared, onProgress };
  const { paths, kustomize } = run.settings;
  const { signal } = run.options;
  const inputs = await collectInputs({ paths, kustomize, run, signal, searches });
  await onInputsFound?.(inputs.all.length);
  const loadSchemas: SchemaLoader = async (unknown) => {
    // A hook names only the changed files, and must still get the verdict of a whole run.
    const groups = unknown.map(({ apiVersion }) => parseApiVersion(apiVersion).group);
    const hasOwnCrds = run.settings.crds.length > 0 && run.bounds?.crds === undefined;
    for (const root of new Set([...(hasOwnCrds ? [] : inputs.partlyCheckedRoots), ...crdRoots]))
      await new FolderCrds(root, run.matchesExclude, createDiskHost()).load(groups, run.catalog);
    return loadNamedSchemas(unknown, run, { signal });
  };
  return reportOn(inputs, run, loadSchemas, signal);
}

/** Loads from the options `crds` and `schemaLocation`. */
export async function loadNamedSchemas(
  unknown: readonly KindName[],
  { catalog, bounds, settings: { crds, schemaLocation }, options: { kubernetesVersion } }: Run,
  limits: Pick<SchemaSources, 'signal' | 'mayRunGit' | 'download'>,
): Promise<LoadProblems> {
  if (crds.length + schemaLocation.length === 0) return { errors: [], warnings: [] };
  const { loadSchemas } = await import('./load-schemas.js');
  return loadSchemas(catalog, unknown, {
    crds,
    schemaLocation,
    bounds,
    kubernetesVersion,
    ...limits,
  });
}

export async function reportOn(
  inputs: Inputs,
  run: Run,
  loadSchemas: SchemaLoader,
  signal: AbortSignal | undefined,
): Promise<ValidateReport> {
  const { options, directories, warnings, settings, catalog } = run;
  const checked = await checkInputs(inputs, run, loadSchemas, signal)
    .catch((error: unknown) => {
      throw hideSecretsInError(error, inputs.secrets);
    })
    .finally(inputs.close);
  const notRendered = inputs.deployed.flatMap((it) => it.listNotRendered());
  const errors = [...inputs.errors, ...checked.errors, ...findEmptyGroups(inputs, checked.results)];
  const selected = excuseUndeployed(
    selectResults(checked.results, inputs, catalog),
    inputs.deployed,
  );
  const { kept, ignoredCount, unused } = applyIgnore(
    options.failOnUnchecked === true ? withUncheckedAsErrors(selected, notRendered) : selected,
    inputs,
    settings.ignore,
    {
      directory: directories.ignore ?? '.',
      aliasesOf: (kind) => listAliases(kind, catalog.resources),
    },
  );
  const results = dropExplainedBuilds(kept);
  const diagnostics = dropRepeatedSchemaWarnings(
    explainMissingSchemas(listDiagnostics(results, inputs), checked),
    options,
  );
  // A run on a few files, as in a hook, needs only a few of the patterns.
  const isWholeRun = settings.paths.some((path) => isInside(path, directories.ignore ?? '.'));
  const allWarnings = [
    ...warnings,
    ...inputs.warnings,
    ...checked.warnings,
    ...(isWholeRun || run.bounds?.eachValues === undefined ? findUnusedGlobs(inputs, run) : []),
    ...(isWholeRun ? unused : []).map(({ text }) => `the ignore pattern ${text} matches nothing`),
  ];
  const report = {
    ok:
      errors.length === 0 && !diagnostics.some(({ severity }) => causesFailure(severity, options)),
    kubernetesVersion: catalog.release.name,
    diagnostics,
    errors,
    ...(allWarnings.length > 0 && { warnings: allWarnings }),
    files: listFiles(results, diagnostics),
    counts: { ...countResults(results, inputs), ignoredDiagnostics: ignoredCount },
    ...(notRendered.length > 0 && { notRendered }),
    ...listUncheckedFiles(results, inputs),
  };
  return hideSecrets(report, inputs.secrets);
}

/** Returns the lists of the report that name files with a gap in their check. */
function listUncheckedFiles(results: Results, inputs: Inputs): Partial<ValidateReport> {
  const { unusedValuesFiles } = inputs;
  const unrenderedTemplates = inputs.deployed
    .flatMap((it) => it.listUnrenderedTemplates())
    .filter((it) => !inputs.isExcluded(it));
  const excusedFiles = listExcusedFiles(results);
  const unlistedFiles = inputs.unlisted
    .filter((input) => hasObjects(results.get(input)))
    .map(({ name }) => name);
  return {
    ...(unrenderedTemplates.length > 0 && { unrenderedTemplates }),
    ...(excusedFiles.length > 0 && { excusedFiles }),
    ...(unlistedFiles.length > 0 && { unlistedFiles }),
    ...(unusedValuesFiles.length > 0 && { unusedValuesFiles }),
  };
}

async function checkInputs(
  inputs: Inputs,
  { catalog, cacheOf, onProgress, settings: { skip } }: Run,
  loadSchemas: SchemaLoader,
  signal: AbortSignal | undefined,
): Promise<Checked> {
  const runOptions: RunOptions = {
    checkWithoutSchema: findMisspellings,
    skipsKind: (name) =>
      skip.some(
        (it) => it === name.kind.toLowerCase() || it === qualifiedKindOf(name).toLowerCase(),
      ),
  };
  const results = new Map<Input, FileResult>();
  const errors: string[] = [];
  const check = async (selected: readonly Input[]): Promise<void> => {
    for (const [index, input] of selected.entries()) {
      if (signal !== undefined && index % filesPerStep === 0)
        await setImmediate(undefined, { signal });
      onProgress?.(`checking ${input.name}`);
      try {
        results.set(input, input.check(catalog, { ...runOptions, cache: cacheOf?.(input.name) }));
      } catch (error) {
        errors.push(`cannot check ${input.name}: ${describeFailure(error).line}`);
      }
    }
  };

  await check(inputs.all);
  const unknown = new Map(
    [...results.values()]
      .flatMap((it) => it.unknownKinds)
      .map((name) => [qualifiedKindOf(name), name]),
  );
  const problems = await loadSchemas([...unknown.values()]);
  errors.push(...problems.errors);
  await check(findOutdated(results, catalog));
  const withMistakes = [...results].filter(([, { diagnostics }]) => diagnostics.length > 0);
  await inParallel(
    withMistakes.filter(([{ place }]) => place !== undefined),
    async ([input, result]) => {
      results.set(input, (await input.place?.(result, catalog)) ?? result);
    },
    maxParallelRenderers,
  );
  signal?.throwIfAborted();
  return { ...problems, results, errors };
}

function applyIgnore(
  results: Results,
  inputs: Inputs,
  patterns: readonly IgnorePattern[],
  context: IgnoreContext,
): { kept: Results; ignoredCount: number; unused: readonly IgnorePattern[] } {
  if (patterns.length === 0) return { kept: results, ignoredCount: 0, unused: [] };
  const isMatched = (diagnostic: Diagnostic): boolean =>
    patterns.some((pattern) => pattern.matches(diagnostic, context));
  const isIgnored = (diagnostic: Diagnostic, { listBuiltNames }: Input): boolean => {
    if (isMatched(diagnostic)) return true;
    // A pattern names the built object, and must also apply while an editor cannot build it.
    const names = (diagnostic.object && listBuiltNames?.(diagnostic.object)) ?? [];
    return names.length > 0 && names.every((object) => isMatched({ ...diagnostic, object }));
  };
  const ignored = keepDiagnostics(results, isIgnored);
  const all = [...ignored.values()].flatMap(({ diagnostics }) => diagnostics);
  return {
    kept: keepDiagnostics(results, (diagnostic, input) => !isIgnored(diagnostic, input)),
    ignoredCount: listDiagnostics(ignored, inputs).length,
    unused: patterns.filter((pattern) => !all.some((it) => pattern.matches(it, context))),
  };
}

const findUnusedGlobs = ({ deployed }: Inputs, { settings }: Run): string[] =>
  settings.eachValues
    .filter((glob) => !deployed.some(({ usedPatterns }) => usedPatterns.has(glob)))
    .map(
      (glob) => `the values ${glob} match no file; the glob is relative to each chart's directory`,
    );

/** Returns the inputs that were checked before the catalog had the right CRD or schema for them. */
function findOutdated(results: Results, catalog: KindCatalog): Input[] {
  const customGroups = new Set(catalog.resources.filter((it) => it.isCustom).map((it) => it.group));
  const mayBeKnown = ({ apiVersion }: KindName): boolean =>
    customGroups.has(apiVersion.split('/')[0] ?? '');
  const isOutdated = ({ unknownKinds, hasCustomResources }: FileResult): boolean =>
    unknownKinds.some(mayBeKnown) || (hasCustomResources && catalog.hasRepeatedCrds);
  return [...results].filter(([, result]) => isOutdated(result)).map(([input]) => input);
}

function listFiles(results: Results, diagnostics: readonly Diagnostic[]): string[] {
  const withObjects = [...results]
    .filter(([, { objects }]) => objects > 0)
    .map(([{ name }]) => name);
  return [...new Set([...withObjects, ...diagnostics.map(({ file }) => file)])];
}

/** A wrong directory or a failed `helm template` must not pass. */
function findEmptyGroups({ groups }: Inputs, results: Results): string[] {
  // A root that was not built may have all its objects in a remote base or a chart.
  const hasContent = (result: FileResult | undefined): boolean =>
    hasObjects(result) || result?.diagnostics.some(({ code }) => code === 'not-built') === true;
  return [...groups]
    .filter(([, members]) => !members.some((input) => hasContent(results.get(input))))
    .map(([name]) => `no Kubernetes objects in ${name}`);
}

const explainMissingSchemas = (
  diagnostics: readonly Diagnostic[],
  { missingSchemaHint: hint }: LoadResult,
): readonly Diagnostic[] =>
  hint === undefined
    ? diagnostics
    : diagnostics.map((it) =>
        it.code === 'missing-schema' ? { ...it, hint: it.hint ?? hint } : it,
      );

/** Keeps one warning for each kind without a schema. */
function dropRepeatedSchemaWarnings(
  diagnostics: readonly Diagnostic[],
  { ignoreMissingSchemas = false }: ValidateOptions,
): Diagnostic[] {
  const reported = new Set<string>();
  return diagnostics.filter(({ code, object, hint }) => {
    if (code !== 'missing-schema' || object === undefined) return true;
    const isFirst = !reported.has(qualifiedKindOf(object));
    reported.add(qualifiedKindOf(object));
    // A hint names a known kind that is spelled almost the same, or a source that is unavailable.
    return isFirst && (!ignoreMissingSchemas || hint !== undefined);
  });
}
