// The entry point of `frontdesk validate`, which checks manifests without a cluster. `runValidate`
// takes the options and returns the report:
//
// 1. Combine the options with .frontdesk.yaml. If the files have different settings files, the run
//    is split into parts, and each part goes through steps 2 to 5 (settings-parts.ts).
// 2. Turn the paths into inputs: files, and the objects that kustomize and Helm output.
// 3. Check each input. This also adds the CRDs among the inputs to the catalog of known kinds.
// 4. Load schemas for the kinds that were unknown, and check the affected inputs again.
// 5. Create the report, without the findings that --ignore or the baseline file accepts.
// 6. Save the baseline, if --write-baseline or --prune-baseline asks for that.
import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { parseApiVersion } from '../../apiserver/apimachinery/kube-object.ts';
import type { FileResult } from '../../client/diagnostics/file-result.ts';
import type { KindCatalog, KindName } from '../../client/diagnostics/kind-catalog.ts';
import { describeFailure } from '../../client/describe-failure.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import { inParallel } from '../../runtime/concurrency/in-parallel.ts';
import { parseOptions, type OptionNamer } from '../option-table.ts';
import { expandPathPattern } from '../repository/files/path-pattern.ts';
import { isInside, resolveLinks } from '../repository/files/root.ts';
import { maxParallelRenderers } from '../repository/programs/run-renderer.ts';
import { hideSecretsInError } from '../repository/secrets/hide-secrets.ts';
import {
  applyUpdates,
  createBaseline,
  findNearestBaseline,
  locateBaseline,
  readBaseline,
  writeBaselines,
} from './baseline/baseline-file.ts';
import { gatherEvidence, type FileChecker } from './baseline/evidence.ts';
import { collectInputs, type InputOptions, type Inputs } from './collect-inputs.ts';
import { createReport, type Checked, type RunResult } from './create-report.ts';
import { findMisspellings } from './deployed/misspellings.ts';
import { mayBeFilledIn, withPlaceholderFact } from './findings/placeholders.ts';
import { FolderCrds } from './folder-crds.ts';
import { createDiskHost } from './host.ts';
import { qualifiedKindOf, type Input, type Results, type RunOptions } from './input.ts';
import type { LoadProblems, SchemaSources } from './load-schemas.ts';
import { validateOptionTable } from './option-table.ts';
import { prepareRun, type Run } from './prepare-run.ts';
import { countExcludedFiles, searchPaths, type PathSearch } from './search-paths.ts';
import { mergeReports, planBySettings } from './settings-parts.ts';
import { applySettings, applySettingsOf, findFirstDirectory } from './settings.ts';
import type { Diagnostic, ValidateOptions, ValidateReport } from './types.ts';

/** The event loop runs after this many inputs, so that a signal can abort the check. */
const inputsPerYield = 200;

export interface LoadResult extends LoadProblems {
  /**
   * Why schemas are unavailable for now, such as a running download. A `missing-schema` warning
   * with this hint is shown even with `ignoreMissingSchemas`.
   */
  readonly missingSchemaHint?: string | undefined;
}

/** Loads the schemas of the kinds that the first check of the inputs did not know. */
type SchemaLoader = (unknown: readonly KindName[]) => Promise<LoadResult>;

export interface RunObserver extends Pick<Run, 'onProgress'> {
  readonly onInputsFound?: (count: number) => void;
}

/**
 * @param nameOf Spells an option for a message, as `--each-values` or as `eachValues`.
 * @throws UsageError if an option, a setting or the baseline is invalid.
 */
export async function runValidate(
  given: ValidateOptions,
  nameOf: OptionNamer,
  observer: RunObserver = {},
): Promise<ValidateReport> {
  // The paths determine which settings file applies, so they are validated first.
  const { paths, kustomize } = parseOptions(validateOptionTable, given, nameOf);
  if (paths.length + kustomize.length === 0)
    throw new UsageError('name the files or directories to check, or - for standard input');
  for (const other of ['writeBaseline', 'noBaseline'] as const)
    if (given.pruneBaseline === true && given[other] === true)
      throw new UsageError(`${nameOf('pruneBaseline')} cannot be combined with ${nameOf(other)}`);

  const namedPaths = [...(await Promise.all(paths.map(expandPathPattern))).flat(), ...kustomize];
  const run = prepareRun(await applySettings(given), nameOf, namedPaths);
  if (run.misplacedSettings.length > 0) throw new UsageError(run.misplacedSettings.join('; '));
  const searches = await searchPaths(paths, run.matchesExclude, createDiskHost());
  let excludedFiles = await countExcludedFiles(paths, run);
  const plan = planBySettings(searches, { paths, kustomize });
  if (plan.type === 'whole') {
    // All files have the same settings, so the run is not split.
    const result = await checkPaths(withBaseline(run, searches), observer, { searches });
    return saveBaselines(withExcluded(result.report, excludedFiles), [result], given);
  }

  const results: RunResult[] = [];
  for (const part of plan.parts) {
    const partOptions = { ...given, paths: part.paths, kustomize: part.kustomize };
    const combined = await applySettingsOf(part.settingsFile, partOptions);
    const partRun = prepareRun(combined, nameOf, namedPaths);
    // The part's own settings may exclude further files.
    excludedFiles += await countExcludedFiles(part.paths, partRun);
    results.push(
      await checkPaths(withBaseline(partRun, searches), observer, { extraCrdPaths: part.crdPaths }),
    );
  }
  const merged = mergeReports(results, searches);
  return saveBaselines(withExcluded(merged, excludedFiles), results, given);
}

const withExcluded = (report: ValidateReport, excludedFiles: number): ValidateReport =>
  excludedFiles === 0 ? report : { ...report, counts: { ...report.counts, excludedFiles } };

/**
 * Adds the baseline to a run. It also adds the searched directories, which decide which baseline
 * entries the run has checked. `ownFile` is beside the settings file, or else at the repository
 * root. --write-baseline uses `ownFile`, and other runs use the nearest baseline at or above it.
 * @throws UsageError if the baseline is damaged.
 */
function withBaseline(run: Run, searches: readonly PathSearch[]): Run {
  const { settingsFile, settings, options } = run;
  const ownFile = locateBaseline(
    settingsFile,
    findFirstDirectory([...settings.paths, ...settings.kustomize]),
  );
  const file = options.writeBaseline === true ? ownFile : findNearestBaseline(ownFile);
  const shouldRead = options.noBaseline !== true && existsSync(file);
  const emptyBaseline = options.writeBaseline === true ? createBaseline(file) : undefined;
  return {
    ...run,
    baseline: shouldRead ? readBaseline(file) : emptyBaseline,
    searchedDirectories: searches.flatMap(({ roots }) => roots),
  };
}

/**
 * Saves the changed baselines, and adds the outcome to the report. It writes nothing if any part of
 * the run has an error such as an unreadable file, because the findings would then be incomplete.
 */
async function saveBaselines(
  report: ValidateReport,
  results: readonly RunResult[],
  { pruneBaseline = false }: ValidateOptions,
): Promise<ValidateReport> {
  const baselines = applyUpdates(results.flatMap(({ baselineUpdate }) => baselineUpdate ?? []));
  if (baselines.length === 0 && pruneBaseline)
    return { ...report, warnings: [...(report.warnings ?? []), 'there is no baseline to prune'] };
  if (baselines.length === 0) return report;
  // If nothing is written, the report must not claim that any finding is newly accepted.
  const { newlyAccepted: _, ...reportIfUnsaved } = report;
  const fail = (error: string): ValidateReport => ({
    ...reportIfUnsaved,
    ok: false,
    errors: [...report.errors, error],
  });
  if (report.errors.length > 0)
    return fail('no baseline was written, because the check is incomplete');
  const files = baselines.map(({ file }) => file);
  try {
    await writeBaselines(baselines);
  } catch (error) {
    return fail(describeFailure(error).line);
  }
  return { ...report, writtenBaselines: files };
}

interface PathOptions extends Pick<InputOptions, 'searches'> {
  /** Further files and directories whose CRDs apply, such as those of a split run's other parts. */
  readonly extraCrdPaths?: readonly string[];
}

/** Performs steps 2 to 5 for files that share their settings. */
async function checkPaths(
  prepared: Run,
  { onInputsFound, onProgress }: RunObserver,
  { searches, extraCrdPaths = [] }: PathOptions,
): Promise<RunResult> {
  const run: Run = { ...prepared, onProgress };
  const { paths, kustomize } = run.settings;
  const { signal } = run.options;
  const inputs = await collectInputs({ paths, kustomize, run, signal, searches });
  onInputsFound?.(inputs.all.length);
  const loadSchemas: SchemaLoader = async (unknown) => {
    const groups = unknown.map(({ apiVersion }) => parseApiVersion(apiVersion).group);
    const crdPaths = new Set([...listUnsearchedCrdDirectories(inputs, run), ...extraCrdPaths]);
    for (const path of crdPaths) {
      const crds = new FolderCrds(path, run.matchesExclude, createDiskHost());
      await crds.load(groups, run.catalog);
    }
    return loadNamedSchemas(unknown, run, { signal });
  };
  // If a baseline entry names `a.yaml` but its finding is in `b.yaml`, the file may be renamed or
  // copied. To tell which, the baseline may need the findings of files outside the run.
  const checkOtherFiles: FileChecker = async (files) => {
    const runWithoutBaseline = { ...run, baseline: undefined };
    const selection = { paths: files, kustomize: [] };
    const otherInputs = await collectInputs({ ...selection, run: runWithoutBaseline, signal });
    return (await reportOn(otherInputs, runWithoutBaseline, loadSchemas, signal)).findings;
  };
  return reportOn(inputs, run, loadSchemas, signal, checkOtherFiles);
}

/**
 * Returns further directories to search for CRDs. A pre-commit hook names only the changed files,
 * but must give the same verdict as a run on the whole repository. The flag --crds turns this
 * search off, and the setting `crds` does not.
 */
function listUnsearchedCrdDirectories(inputs: Inputs, run: Run): string[] {
  // `bounds.crds` is set only if `crds` comes from the settings file.
  const hasCrdsFlag = run.settings.crds.length > 0 && run.bounds?.crds === undefined;
  return hasCrdsFlag
    ? []
    : [...inputs.leftOut.partlyCheckedRepositories, ...findUnsearchedBaselineDirectory(run)];
}

/**
 * Returns the baseline's directory, unless the run has searched all of it. The baseline was written
 * with the CRDs in that directory. Without those CRDs, new `missing-schema` warnings would appear.
 */
function findUnsearchedBaselineDirectory({ baseline, searchedDirectories = [] }: Run): string[] {
  if (baseline === undefined) return [];
  const directory = resolveLinks(dirname(baseline.file));
  return searchedDirectories.some((it) => isInside(it, directory)) ? [] : [directory];
}

/** Loads schemas from the sources that the options `crds` and `schemaLocation` name. */
export async function loadNamedSchemas(
  unknown: readonly KindName[],
  { catalog, bounds, settings: { crds, schemaLocation }, options: { kubernetesVersion } }: Run,
  limits: Pick<SchemaSources, 'signal' | 'mayRunGit' | 'download'>,
): Promise<LoadProblems> {
  if (crds.length + schemaLocation.length === 0) return { errors: [], warnings: [] };
  const { loadSchemas } = await import('./load-schemas.ts');
  return loadSchemas(catalog, unknown, {
    crds,
    schemaLocation,
    bounds,
    kubernetesVersion,
    ...limits,
  });
}

/**
 * Performs steps 3 to 5. An editor calls it with its own inputs.
 * @param checkFiles Checks the further files that the baseline needs. A run without a baseline
 *   omits it.
 */
export async function reportOn(
  inputs: Inputs,
  run: Run,
  loadSchemas: SchemaLoader,
  signal: AbortSignal | undefined,
  checkFiles?: FileChecker,
): Promise<RunResult> {
  const checked = await checkInputs(inputs, run, loadSchemas, signal)
    .catch((error: unknown) => {
      throw hideSecretsInError(error, inputs.secrets);
    })
    .finally(inputs.close);
  const result = createReport(checked, inputs, run);
  if (run.baseline === undefined || checkFiles === undefined) return result;
  if (result.tentativeMatches.length === 0) return result;
  // Some baseline entries match only tentatively, as when a finding has moved to another file. The
  // Git history and the findings of related files decide those matches in a second report.
  const evidence = await gatherEvidence(result, run.baseline, inputs, checkFiles);
  return createReport(checked, inputs, run, evidence);
}

/** Performs steps 3 and 4. */
async function checkInputs(
  inputs: Inputs,
  { catalog, cacheOf, onProgress, settings: { skip } }: Run,
  loadSchemas: SchemaLoader,
  signal: AbortSignal | undefined,
): Promise<Checked> {
  const runOptions: RunOptions = {
    // A Flux or Argo CD object is checked for typos even if its CRD is unknown.
    checkWithoutSchema: findMisspellings,
    // The next two tag each diagnostic that a placeholder such as `$HOST` causes.
    mayBeFilledIn,
    locate: withPlaceholderFact,
    skipsKind: (name) =>
      skip.some(
        (entry) =>
          entry === name.kind.toLowerCase() || entry === qualifiedKindOf(name).toLowerCase(),
      ),
  };
  const results = new Map<Input, FileResult>();
  const errors: string[] = [];
  const check = async (selected: readonly Input[]): Promise<void> => {
    for (const [index, input] of selected.entries()) {
      if (signal !== undefined && index % inputsPerYield === 0)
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
  const problems = await loadSchemas(listUnknownKinds(results));
  errors.push(...problems.errors);
  await check(findOutdated(results, catalog));
  await placeChartDiagnostics(results, catalog);
  signal?.throwIfAborted();
  const { warnings, missingSchemaHint: hint } = problems;
  return {
    results: hint === undefined ? results : withSchemaHint(results, hint),
    errors,
    warnings,
  };
}

function listUnknownKinds(results: Results): KindName[] {
  const names = [...results.values()].flatMap(({ unknownKinds }) => unknownKinds);
  return [...new Map(names.map((name) => [qualifiedKindOf(name), name])).values()];
}

/**
 * Moves the diagnostics in Helm's output to the templates or values that cause them. That may run
 * Helm again, so it is done only for the inputs that have diagnostics.
 */
async function placeChartDiagnostics(
  results: Map<Input, FileResult>,
  catalog: KindCatalog,
): Promise<void> {
  const toPlace = [...results].filter(
    ([{ place }, { diagnostics }]) => place !== undefined && diagnostics.length > 0,
  );
  await inParallel(
    toPlace,
    async ([input, result]) => {
      results.set(input, (await input.place?.(result, catalog)) ?? result);
    },
    maxParallelRenderers,
  );
}

function withSchemaHint(results: Results, hint: string): Results {
  const explain = (it: Diagnostic): Diagnostic =>
    it.code === 'missing-schema' ? { ...it, hint: it.hint ?? hint } : it;
  return new Map(
    [...results].map(([input, it]) => [input, { ...it, diagnostics: it.diagnostics.map(explain) }]),
  );
}

/** Returns the inputs that were checked before the catalog had the right CRD or schema for them. */
function findOutdated(results: Results, catalog: KindCatalog): Input[] {
  const customGroups = new Set(catalog.resources.filter((it) => it.isCustom).map((it) => it.group));
  const mayBeKnown = ({ apiVersion }: KindName): boolean =>
    customGroups.has(apiVersion.split('/')[0] ?? '');
  // If several files define one kind, the catalog picks a CRD for each object, such as the nearest.
  // The first check may have run before that CRD was read.
  const isOutdated = ({ unknownKinds, hasCustomResources }: FileResult): boolean =>
    unknownKinds.some(mayBeKnown) || (hasCustomResources && catalog.hasRepeatedCrds);
  return [...results].filter(([, result]) => isOutdated(result)).map(([input]) => input);
}
