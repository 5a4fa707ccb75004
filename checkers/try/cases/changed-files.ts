// Accounts for every changed file: a manifest, a kustomization or a part of a chart that no case has
// read gets the warning `upgrade-not-checked`. This covers generators and tools that `try` does not know.
import { existsSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { isJsonObject, type Json } from '../../../apiserver/apimachinery/kube-object.ts';
import { readDocuments } from '../../../apiserver/apimachinery/manifest-reader.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import type { ChartFile } from '../../repository/helm/chart-file.ts';
import { listInputs, locationOf } from '../../repository/helm/project-inputs.ts';
import { listNamedFiles } from '../../repository/kustomize/kustomization-index.ts';
import { isKustomizationFile } from '../../repository/kustomize/program.ts';
import { toSource } from '../../repository/model/rendering.ts';
import { isFile } from '../../repository/model/project-format.ts';
import type { Reading } from '../../repository/files/readings.ts';
import { isInside, leadsOut, portablePath } from '../../repository/files/root.ts';
import { emptyReport } from '../report/build-report.ts';
import { ignorableNames } from '../rules/all-rules.ts';
import { upgradeNotCheckedRule } from '../rules/later-phases/upgrade-not-checked.ts';
import { problemOf, type RuleProblem } from '../rules/rule.ts';
import { parseIgnorePattern } from '../rules/shared/ignore-pattern.ts';
import { judge } from '../trial/verdict.ts';
import type { TryReport } from '../types.ts';
import { isBuiltDependency, pathsReadBy } from './changes.ts';
import { ChartUsage, isAuxiliary, type UncheckedReason } from './chart-usage.ts';
import type { GitRepository } from '../../repository/programs/git.ts';
import { readInputFile } from '../../../runtime/files/read-input.ts';
import type { Selection } from './select-cases.ts';
import type { TryCase } from './types.ts';

interface ChangedFile {
  readonly path: string;
  /** Whether only its name suggests a values file. It counts if an ApplicationSet may read it. */
  readonly isOnlyValues?: boolean;
  /** Set if it lies in the directory of a chart. */
  readonly inChart?: ChartFile | undefined;
  /** Whether the file is a kustomization, or is named in a kustomization. */
  readonly isForKustomize?: boolean;
  /** Whether the caller has named projects, and the file is not among their inputs. */
  readonly isUnrequested?: boolean;
}

const notRead: UncheckedReason = {
  reason: 'nothing that was rendered reads it',
  advice: 'list it in a kustomization or a project',
};

const hasObjectFields = (value: Json | undefined): boolean =>
  isJsonObject(value) &&
  'apiVersion' in value &&
  'kind' in value &&
  ('metadata' in value || 'items' in value);

/** A file that does not parse counts if its text has the keys of an object. */
function isManifest(content: Buffer): boolean {
  const hasKeys = content.includes('apiVersion') && content.includes('kind');
  return fallBackOnError(hasKeys, () =>
    readDocuments(content).some(({ value }) => hasObjectFields(value)),
  );
}

/** Resolves to the changed files that are deployable in the commit or in the work tree. */
async function listDeployableChanges(git: GitRepository, commit: string): Promise<ChangedFile[]> {
  const changes = (await git.listChanges(commit)).filter(
    ({ path, isUntracked }) => !(isUntracked && isBuiltDependency(path)),
  );
  const paths = new Set(changes.map(({ path }) => path));
  const oldEntries = new Map((await git.listTree(commit)).map((it) => [it.path, it]));
  const mayBeManifest = (path: string): boolean => /\.(ya?ml|json)$/.test(path);
  const oldContents = await git.readContents(
    [...paths]
      .filter(mayBeManifest)
      .flatMap((path) => oldEntries.get(path) ?? [])
      .filter(({ type }) => type === 'file'),
  );
  const oldManifests = new Set(
    [...oldContents].filter(([, content]) => isManifest(content)).map(([{ path }]) => path),
  );
  const isReadable = (path: string): boolean => isFile(path) && !leadsOut(git.root, path);
  const isNewManifest = (path: string): boolean =>
    mayBeManifest(path) && isReadable(path) && isManifest(readInputFile(path));
  const findChart = (path: string): string | undefined => {
    if (path === git.root) return undefined;
    const chartFile = join(dirname(path), 'Chart.yaml');
    const isChart = oldEntries.has(chartFile) || existsSync(chartFile);
    return isChart ? dirname(path) : findChart(dirname(path));
  };
  const oldTexts = new Map([...oldContents].map(([{ path }, content]) => [path, content]));
  const toChartFile = (path: string): ChartFile | undefined => {
    const chart = findChart(path);
    if (chart === undefined) return undefined;
    const content = isReadable(path) ? readInputFile(path) : oldTexts.get(path);
    return { path, chart, text: content?.toString() ?? '' };
  };
  // A file that only the old kustomization names is covered by the change to that kustomization.
  const names = [...paths].map((path) => basename(path));
  const namedFiles = new Set(
    [...oldEntries.keys()]
      .filter((file) => isKustomizationFile(file) && isReadable(file))
      .filter((file) => {
        const text = readInputFile(file).toString();
        return names.some((name) => text.includes(name));
      })
      .flatMap((file) => listNamedFiles(dirname(file))),
  );
  return [...paths].sort().flatMap((path): ChangedFile | [] => {
    const inChart = toChartFile(path);
    if (isKustomizationFile(path) || namedFiles.has(path))
      return { path, inChart, isForKustomize: true };
    if (inChart !== undefined) return isAuxiliary(inChart) ? [] : { path, inChart };
    if (oldManifests.has(path) || isNewManifest(path)) return { path };
    const isOnlyValues = /values.*\.ya?ml$/.test(portablePath(git.root, path));
    return isOnlyValues ? { path, isOnlyValues } : [];
  });
}

export class ChangedFiles {
  readonly #root: string;
  readonly #selection: Selection;
  readonly #charts = new ChartUsage();
  #unread: readonly ChangedFile[];

  private constructor(root: string, paths: readonly ChangedFile[], selection: Selection) {
    this.#root = root;
    this.#unread = paths;
    this.#selection = selection;
  }

  static async since(
    commit: string,
    git: GitRepository,
    selection: Selection,
  ): Promise<ChangedFiles> {
    const changes = await listDeployableChanges(git, commit);
    const projects = selection.cases.flatMap(({ path }) => path ?? []).map(locationOf);
    const scope =
      selection.hasNamedProjects === true ? await listInputs(projects, git.root) : [git.root];
    const files = new ChangedFiles(
      git.root,
      changes.map((it) => ({
        ...it,
        isUnrequested: !scope.some((input) => isInside(input, it.path)),
      })),
      selection,
    );
    // The files of -f and --values count as read, because each case loads them.
    for (const planned of selection.cases)
      for (const path of await pathsReadBy(planned))
        if (path !== '') files.markRead({ type: 'file', path: resolve(path) });
    return files;
  }

  /** A directory stands for all files below it. */
  readonly markRead = (reading: Reading): void => {
    if (reading.type !== 'file') this.#charts.add(reading);
    if (reading.type === 'file' || reading.type === 'template')
      this.#unread = this.#unread.filter((it) => !isInside(reading.path, it.path));
  };

  /** Adds the warnings as a case of their own. */
  addToCases(cases: readonly TryCase[]): readonly TryCase[] {
    const report = this.addToReport(
      emptyReport,
      cases.map((it) => it.report),
    );
    if (report.findings.length === 0) return cases;
    return [...cases, { name: 'changed files', path: undefined, valuesFile: undefined, report }];
  }

  /** `all` has the report of each case that has run. */
  addToReport(report: TryReport, all: readonly TryReport[] = [report]): TryReport {
    const { base, cases } = this.#selection;
    // A HelmRelease that was not rendered names its own files, so it cannot hide another one.
    const mayHideFiles = all.some(({ notRendered = [] }) =>
      notRendered.some(({ object }) => object.kind !== 'HelmRelease'),
    );
    // The files of a build that has failed are unread too, and its error says more.
    const hasErrors = all.some(({ errors }) => errors.length > 0);
    if ((base === undefined && !mayHideFiles) || hasErrors) return report;
    const hasApplicationSet = all.some(({ notRendered = [] }) =>
      notRendered.some(({ object }) => object.kind === 'ApplicationSet'),
    );
    const unread = this.#unread.filter(
      ({ isOnlyValues = false }) => hasApplicationSet || !isOnlyValues,
    );
    const { ok, findings } = judge(
      unread.flatMap((file) => this.#describe(file)),
      {
        ...cases[0]?.options,
        patterns: cases
          .flatMap(({ options }) => options.ignore ?? [])
          // A pattern without a path is about one project's own findings, unless all have it.
          .filter(
            (it) => it.includes(':') || cases.every(({ options }) => options.ignore?.includes(it)),
          )
          .map((it) => parseIgnorePattern(it, ignorableNames)),
        aliasesOf: () => [],
      },
    );
    return {
      ...report,
      ok: report.ok && ok,
      phases: report.phases.map((it) =>
        it.name === 'upgrade' && !ok ? { ...it, result: 'failed' } : it,
      ),
      findings: [...report.findings, ...findings],
    };
  }

  #explainUnchecked({
    path,
    inChart,
    isForKustomize = false,
  }: ChangedFile): UncheckedReason | undefined {
    if (!this.#charts.isLoaded(path)) return notRead;
    // Outside a chart's directory, it is the target of a link, and Helm has loaded it.
    const unchecked = inChart && this.#charts.explainUnchecked(inChart);
    return unchecked ?? (isForKustomize ? notRead : undefined);
  }

  #describe(file: ChangedFile): RuleProblem | [] {
    const unchecked = this.#explainUnchecked(file);
    if (unchecked === undefined) return [];
    const { path, isUnrequested = false } = file;
    const changedFile = portablePath(this.#root, path);
    return {
      ...problemOf(upgradeNotCheckedRule, {
        message: `${changedFile} ${existsSync(path) ? 'has changed' : 'was deleted'}, but ${unchecked.reason}`,
        advice: `; ${unchecked.advice}, or ignore its path`,
        source: toSource({ file: path }),
        isUnrequested,
      }),
      phase: 'upgrade',
      changedFile,
    };
  }
}
