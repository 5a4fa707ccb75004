// Runs `frontdesk try` on several projects of a repository, as in `tryRepository({ paths:
// 'charts/*', upgradeFromRef: 'origin/main' })`. It selects the cases, takes their old versions
// from git, and runs them in parallel.
import { statSync } from 'node:fs';
import { mkdtemp, mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { asClusterError } from '../../../cluster/cluster-error.ts';
import { systemClock } from '../../../runtime/time/clock.ts';
import { UsageError } from '../../../runtime/options/flag-parser.ts';
import { inParallel } from '../../../runtime/concurrency/in-parallel.ts';
import {
  findInvalidOption,
  formatOptionValue,
} from '../../../runtime/options/option-validation.ts';
import { pluralize } from '../../../runtime/text/pluralize.ts';
import type { FailOptions } from '../../report.ts';
import { repositoryOptionTable, tryOptionTable } from '../input/option-table.ts';
import { findRepositoryRoot } from '../../repository/files/root.ts';
import { ChangedFiles } from './changed-files.ts';
import { findUnchanged, hasChangedSettings } from './changes.ts';
import { GitRepository } from '../../repository/programs/git.ts';
import { OldTree, type OldVersion } from './old-version.ts';
import type { PlannedCase } from './projects.ts';
import { hasUpgrade, selectCases, type Selection } from './select-cases.ts';
import type { TryCase, TryRepositoryOptions, TryRepositoryReport } from './types.ts';
import { WorkerPool } from './worker-pool.ts';

type ScheduledCase = PlannedCase & { readonly old?: OldVersion };

/** The cases that remain to be run, each with its old version. */
export interface Schedule extends Pick<Selection, 'skipped' | 'parallel'> {
  readonly cases: readonly ScheduledCase[];
  /** The options that decide a verdict, which are the same for all cases. */
  readonly failOptions: FailOptions;
  /** Set if the cases are upgraded from a commit. */
  readonly changedFiles?: ChangedFiles | undefined;
}

type RunOptions = Pick<TryRepositoryOptions, 'onProgress' | 'signal'>;

function rejectInvalidOptions(options: unknown): void {
  if (typeof options !== 'object' || options === null)
    throw new UsageError(
      `tryRepository expects an options object, not ${formatOptionValue(options)}`,
    );
  if ('path' in options) throw new UsageError('unknown option: path; did you mean paths?', 'path');
  const rows = Object.entries({ ...tryOptionTable, ...repositoryOptionTable });
  const types = Object.fromEntries(rows.map(([option, { type }]) => [option, type]));
  const problem = findInvalidOption(options, types);
  if (problem !== undefined) throw new UsageError(problem.message, problem.option);
}

export async function tryRepository(options: TryRepositoryOptions): Promise<TryRepositoryReport> {
  try {
    rejectInvalidOptions(options);
    const { onProgress, signal, ...request } = options;
    signal?.throwIfAborted();
    // The option `path` of a single case is `paths` to the caller.
    const nameInErrors = (option: string): string => (option === 'path' ? 'paths' : option);
    const selection = await selectCases(request, nameInErrors);
    return await withSchedule(selection, (schedule) => runCases(schedule, { onProgress, signal }));
  } catch (error) {
    throw asClusterError(error);
  }
}

/** Asks git what to skip and what to upgrade from. The old versions exist until `run` has ended. */
export async function withSchedule<T>(
  selection: Selection,
  run: (schedule: Schedule) => Promise<T>,
): Promise<T> {
  const { base, upgradeFromRef, changedSince, onlyChanged, parallel } = selection;
  const paths = selection.cases.flatMap(({ path }) => path ?? []);
  const failOptions = selection.cases[0]?.options ?? {};
  const needsGit = (upgradeFromRef ?? changedSince) !== undefined;
  if (paths.length === 0 || !needsGit) return run({ ...selection, failOptions });

  const git = await openOutermostRepository(paths);
  const { cases, skipped } =
    changedSince === undefined ? selection : await skipUnchanged(git, changedSince, selection);
  if (upgradeFromRef === undefined && !onlyChanged)
    return run({ cases, skipped, parallel, failOptions });

  await using directory = await mkdtempDisposable(join(tmpdir(), 'frontdesk-try-'));
  let scheduled: readonly ScheduledCase[] = cases;
  let changedFiles: ChangedFiles | undefined;
  let baseTree: OldTree | undefined;
  if (upgradeFromRef !== undefined) {
    const mergeBase = await git.findMergeBase(await git.resolveCommit(upgradeFromRef));
    // Commits on the base branch after the merge base are not a part of the change.
    const tree = await OldTree.open(git, upgradeFromRef, directory.path, base && mergeBase);
    scheduled = await addOldVersions(cases, tree);
    changedFiles = await ChangedFiles.since(mergeBase, git, selection);
    if (base !== undefined) baseTree = tree;
  }
  if ((onlyChanged || base !== undefined) && changedSince !== undefined) {
    const commit = await git.findMergeBase(await git.resolveCommit(changedSince));
    baseTree ??= await OldTree.open(git, commit, await mkdtemp(join(directory.path, 'base-')));
    scheduled = await addBaseVersions(
      scheduled,
      baseTree,
      async (it) => !onlyChanged || (await hasChangedSettings(git, commit, it, selection.config)),
    );
  }
  return await run({ cases: scheduled, skipped, parallel, failOptions, changedFiles });
}

/**
 * If some projects lie in submodules, a ref such as `origin/main` is meant for the repository around
 * them. That is the one whose root has the shortest path: `/shop`, and not `/shop/vendor/db`.
 */
function openOutermostRepository(projects: readonly string[]): Promise<GitRepository> {
  // A project outside any repository never wins over one that is in a repository.
  const lengthOfRoot = (path: string): number => findRepositoryRoot(path)?.length ?? Infinity;
  const project = projects.reduce((outermost, next) =>
    lengthOfRoot(next) < lengthOfRoot(outermost) ? next : outermost,
  );
  return GitRepository.open(statSync(project).isDirectory() ? project : dirname(project));
}

/** Moves the projects that have not changed since `ref` from `cases` to `skipped`. */
async function skipUnchanged(
  git: GitRepository,
  ref: string,
  selection: Selection,
): Promise<Pick<Selection, 'cases' | 'skipped'>> {
  const unchangedPaths = await findUnchanged(git, ref, selection);
  const reason = `unchanged since ${ref}`;
  return {
    cases: selection.cases.filter(({ path = '' }) => !unchangedPaths.includes(path)),
    skipped: [...selection.skipped, ...unchangedPaths.map((path) => ({ path, reason }))],
  };
}

/** Gives each case that tests an upgrade its old version from `tree`, the files of the old commit. */
async function addOldVersions(
  plannedCases: readonly PlannedCase[],
  tree: OldTree,
): Promise<ScheduledCase[]> {
  const cases: ScheduledCase[] = [];
  for (const planned of plannedCases) {
    const { path, options, valuesFile } = planned;
    if (path === undefined || !hasUpgrade(planned)) cases.push(planned);
    else cases.push({ ...planned, old: await tree.find(path, options.values, valuesFile) });
  }
  return cases;
}

/** Gives each case the version with which --only-changed compares it. */
async function addBaseVersions(
  scheduled: readonly ScheduledCase[],
  tree: OldTree,
  affectsAllReleases: (planned: PlannedCase) => Promise<boolean>,
): Promise<ScheduledCase[]> {
  const cases: ScheduledCase[] = [];
  for (const planned of scheduled) {
    const { path, options, valuesFile } = planned;
    const base = path === undefined ? undefined : await tree.find(path, options.values, valuesFile);
    const settings = {
      ...planned.settings,
      changedFrom: base?.type === 'found' ? base.path : undefined,
      installsAllReleases: await affectsAllReleases(planned),
    };
    cases.push({ ...planned, settings });
  }
  return cases;
}

/** A case that fails, or cannot start, does not stop the others. */
export async function runCases(
  { cases, skipped, parallel, changedFiles }: Schedule,
  { onProgress: log = () => undefined, signal }: RunOptions,
): Promise<TryRepositoryReport> {
  const results: TryCase[] = [];
  const usedIgnorePatterns = new Set<string>();
  let doneCount = 0;
  const startedAtMs = systemClock.now();
  const pool = new WorkerPool(log);
  const runOne = async ([index, planned]: [number, ScheduledCase]): Promise<void> => {
    const { name, path, valuesFile } = planned;
    signal?.throwIfAborted();
    const { report, matchedPatterns, readings = [] } = await pool.run({ ...planned, startedAtMs });
    signal?.throwIfAborted();
    results[index] = { name, path, valuesFile, report };
    for (const pattern of matchedPatterns) usedIgnorePatterns.add(pattern);
    for (const reading of readings) changedFiles?.markRead(reading);
    doneCount += 1;
    log(`frontdesk: ${name} ${report.ok ? 'passed' : 'failed'} (${doneCount} of ${cases.length})`);
  };

  const concurrency = Math.min(parallel, cases.length);
  if (cases.length > 1)
    log(`frontdesk: ${pluralize(cases.length, 'case')}, ${concurrency} at a time`);
  const onAbort = (): void => void pool.stop();
  signal?.addEventListener('abort', onAbort);
  try {
    await inParallel(cases.entries(), runOne, concurrency);
  } finally {
    signal?.removeEventListener('abort', onAbort);
    await pool.stop();
  }
  // Unused patterns are not reported if a project was skipped, because they may be meant for it.
  if (skipped.length === 0) {
    const patterns = new Set(cases.flatMap(({ options }) => options.ignore ?? []));
    for (const pattern of patterns)
      if (!usedIgnorePatterns.has(pattern))
        log(`frontdesk: --ignore ${pattern} matches no finding`);
  }
  const all = changedFiles?.addToCases(results) ?? results;
  return { ok: all.every(({ report }) => report.ok), cases: all, skipped, errors: [] };
}
