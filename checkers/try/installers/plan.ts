// Reads the inputs of `frontdesk try` before its cluster starts, and returns a `Plan`: the steps
// that the phases will run. For example,
// `frontdesk try charts/shop -f crds.yaml --upgrade-from old/shop` applies crds.yaml (`prepare`),
// installs old/shop (`installOld`), and upgrades it to charts/shop (`project`).
import { existsSync, realpathSync } from 'node:fs';
import { realpath } from 'node:fs/promises';
import { resolve } from 'node:path';
import { isSet } from '../../../apiserver/apimachinery/field-accessors.ts';
import { isJsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { ManifestError } from '../../../apiserver/apimachinery/manifest-reader.ts';
import { localInputs } from '../../../client/manifests/local-manifests.ts';
import { readManifestSet, type ManifestSet } from '../../../client/manifests/manifests.ts';
import { UsageError } from '../../../runtime/options/flag-parser.ts';
import { mayBeDirectory } from '../../repository/kustomize/fields.ts';
import { KustomizationIndex } from '../../repository/kustomize/kustomization-index.ts';
import { findKustomizationFile, requireKustomization } from '../../repository/kustomize/program.ts';
import { requireReadable, type BuildBlocker, type Tree } from '../../repository/kustomize/tree.ts';
import { NotRendered } from '../../repository/model/not-rendered.ts';
import type { Rendering } from '../../repository/model/rendering.ts';
import { buildTree } from '../../repository/overlay/build-tree.ts';
import { formatOf, isFile } from '../../repository/model/project-format.ts';
import { findSourceRoot, isInside, isInWorkTree } from '../../repository/files/root.ts';
import { portableNameOf } from '../../repository/files/working-directory.ts';
import { ChartStore } from '../../repository/downloads/chart-store.ts';
import { mayFetch } from '../../repository/downloads/permission.ts';
import type { TrySettings } from '../input/options.ts';
import { locationOf } from '../../repository/helm/project-inputs.ts';
import { rejectProjectRoot, rejectRawSources } from '../input/sources.ts';
import { copyValuesFiles } from '../input/values-files.ts';
import type { KustomizationFile } from '../rules/moments.ts';
import type { Trial } from '../trial/trial.ts';
import { loadChart } from './chart.ts';
import { commandProject, shellCommand } from './command.ts';
import { survey, type Survey } from './gitops/changed-releases.ts';
import { readEntryDirectory } from '../../repository/flux/entry-directory.ts';
import { followGitOps, type ProjectVersion } from './gitops/follow.ts';
import type { RenderContext } from '../../repository/model/delivery.ts';
import { SourceResolver } from '../../repository/model/source-resolver.ts';
import { markChartRead } from '../../repository/helm/prepare-release.ts';
import type { Workspace } from './helm.ts';
import { compareOmittedParts, loadPartialKustomization } from './gitops/kustomized-charts.ts';
import { manifestProject, renderedProject } from './manifests.ts';
import { RenderCache } from '../../repository/model/render-cache.ts';
import type { Project, ProjectStep } from './step.ts';

export interface Plan {
  /** Applies the manifests of `-f` that accompany another project. */
  readonly prepare: ProjectStep | undefined;
  /** Installs the old version, if there is one. */
  readonly installOld: ProjectStep | undefined;
  readonly project: Project;
  /** With --only-changed, reads the deliveries of the version to compare with, and of the current one. */
  readonly surveys?: Record<'old' | 'current', (trial: Trial) => Promise<Survey>> | undefined;
}

/** `directory` is for temporary files. */
export async function loadPlan(settings: TrySettings, directory: string): Promise<Plan> {
  const { kustomize, path = kustomize, command } = settings;
  const filesProject = await loadFilenameOption(settings, path);
  const valuesCopies = await copyValuesFiles(settings, directory);
  const workspace = {
    directory,
    valuesCopies,
    charts: new ChartStore(settings, directory),
    cache: new RenderCache(),
  };
  const installBefore = settings.before === undefined ? undefined : shellCommand(settings.before);
  if (path === undefined) {
    if (command.length > 0)
      return {
        prepare: filesProject?.install,
        installOld: installBefore,
        project: commandProject(command),
      };
    if (filesProject === undefined) throw new UsageError('nothing to try');
    return { prepare: undefined, installOld: installBefore, project: filesProject };
  }
  const current = await loadVersion(path, settings, workspace);
  const old = await loadOldVersion(current.project, settings, workspace);
  const { project, installOld = installBefore } = followGitOps(
    old ? { ...current, project: compareOmittedParts(current.project, old.project) } : current,
    old,
  );
  const surveys = await loadSurveys(current, settings, workspace);
  return { prepare: filesProject?.install, installOld, project, surveys };
}

/** Without a readable version to compare with, nothing is left out. */
async function loadSurveys(
  current: ProjectVersion,
  settings: TrySettings,
  workspace: Workspace,
): Promise<Plan['surveys']> {
  const { changedFrom } = settings;
  if (changedFrom === undefined) return undefined;
  const { releaseName } = current.project;
  const oldSettings = { ...settings, releaseName, isOldVersion: true };
  const old = await loadVersion(changedFrom, oldSettings, workspace).catch(() => undefined);
  return old && { old: (trial) => survey(old, trial), current: (trial) => survey(current, trial) };
}

/**
 * Warnings go to `settings.log`, whose output the command line sanitizes for the terminal. Each is
 * logged once, although every phase may read a GitOps directory again.
 */
function createWarningLog(settings: TrySettings): (text: string) => void {
  const logged = new Set<string>();
  return (text) => {
    if (!logged.has(text)) settings.log(`Warning: ${text}`);
    logged.add(text);
  };
}

const loadManifests = (
  settings: TrySettings,
  onWarning = createWarningLog(settings),
): Promise<ManifestSet> =>
  readManifestSet(settings, {
    ...localInputs,
    onWarning,
    rejectsMergedObjects: settings.isOldVersion !== true,
  });

/** Reads the manifests of `-f`. `path` is the project that they accompany, if there is one. */
async function loadFilenameOption(
  settings: TrySettings,
  path: string | undefined,
): Promise<Project | undefined> {
  const { filename, recursive } = settings;
  if (filename === undefined) return undefined;
  // This throws if -f names a chart or a kustomization, which must be rendered first.
  await rejectRawSources(filename, recursive);
  const files = await loadManifests(settings);
  const [error] = files.errors;
  // Helm's own -f takes a values file, so that is the likely mistake.
  if (error !== undefined && path !== undefined && formatOf(path) === 'chart')
    throw new UsageError(`${error.message}; -f takes manifests, and --values a chart's values`);
  return manifestProject(files, filename);
}

async function loadVersion(
  path: string,
  settings: TrySettings,
  workspace: Workspace,
): Promise<ProjectVersion> {
  const workTree = findSourceRoot(settings.path ?? settings.kustomize ?? path);
  const repository = new SourceResolver(findSourceRoot(path), {
    workTree,
    onRead: settings.onRead,
    onWarning: createWarningLog(settings),
    rejectsMergedObjects: settings.isOldVersion !== true,
  });
  const { directory, charts, cache } = workspace;
  const { signal, secrets, partialSchemas } = settings;
  const isOffline = settings.download !== true;
  const context = {
    repository,
    directory,
    charts,
    cache,
    signal,
    secrets,
    isOffline,
    partialSchemas,
    requireBuildable: requireVisiblePaths,
  };
  return { project: await loadByFormat(path, settings, workspace, context), context };
}

async function loadByFormat(
  path: string,
  settings: TrySettings,
  workspace: Workspace,
  context: RenderContext,
): Promise<Project> {
  const { repository } = context;
  const format = path === settings.kustomize ? 'kustomization' : formatOf(path);
  if (format === 'chart') {
    if (settings.onRead !== undefined) await markChartRead(locationOf(path), repository);
    return loadChart(path, settings, workspace);
  }
  const entry = await readEntryDirectory(path, settings.base !== undefined, context);
  if (format === 'kustomization') return loadKustomization(path, entry, settings, context);
  if (entry !== undefined) return renderedProject(entry);
  // This throws for a directory that only contains other projects, such as `charts/`.
  await rejectProjectRoot(path, settings.recursive);
  const files = await loadManifests({ ...settings, filename: path }, (text) => {
    repository.warn(text);
  });
  repository.markRead(files.manifests.flatMap(({ position }) => position?.file ?? []));
  return manifestProject(files, path);
}

/** @param entry The build, if Flux starts a cluster from this directory. */
async function loadKustomization(
  path: string,
  entry: Rendering | undefined,
  settings: TrySettings,
  context: RenderContext,
): Promise<Project> {
  const { repository } = context;
  // `confineInputs` has checked the bases.
  const index = new KustomizationIndex(
    { root: repository.root, trustsBases: true },
    [],
    repository.kustomizations.sources,
  );
  const namedAs = requireKustomization(path);
  const tree = index.findTree(await realpath(namedAs));
  if (tree === undefined) throw new UsageError(`${path} leads out of the repository`);
  const files = listKustomizationFiles(tree, index);
  if (entry !== undefined) return renderedProject(entry, files);
  if (files.some(({ content }) => isSet(content, 'helmCharts')))
    return loadPartialKustomization(path, files, settings, context);
  if (settings.confineToRepository !== false) requireConfined(tree, index);
  const remote = tree.references.filter(({ target }) => target.type === 'remote');
  if (!remote.every(({ name }) => mayFetch(name, settings)))
    return loadPartialKustomization(path, files, settings, context, downloadAdvice);
  const hidden = findHiddenPaths(tree);
  if (hidden !== undefined && settings.download !== true)
    throw new UsageError(
      `${path} was not rendered, because ${hidden.reason}, which can then name any URL; pass --download`,
    );
  const built = await buildTree(tree, { ...context, index, isPlain: true, namedAs });
  repository.markRead(tree.roles.keys());
  return renderedProject(built, files);
}

const downloadAdvice = '; pass --download, or --download-from with a prefix of its URL';

/** Finds a kustomization that patches a plugin's configuration, whose paths only a build shows. */
const findHiddenPaths = ({ buildBlockers, references }: Tree): BuildBlocker | undefined =>
  buildBlockers.find(({ at }) =>
    references.some(
      (it) => it.at === at && it.role === 'plugin' && it.target.type === 'kustomization',
    ),
  );

function requireVisiblePaths(tree: Tree): void {
  const hidden = findHiddenPaths(tree);
  if (hidden !== undefined) throw new NotRendered(hidden.reason);
}

/** @throws ManifestError if the paths of a tree cannot be checked, or if it reads `.git`. */
function requireConfined(top: Tree, index: KustomizationIndex): void {
  // The loop also visits the trees that it adds.
  const trees = [top];
  for (const tree of trees) {
    requireReadable(tree, index.sources);
    for (const { directory, name, role } of tree.references) {
      const path = resolve(directory, name);
      // Kustomize itself refuses a file outside the directory.
      if (isInside(directory, path) && !isInWorkTree(directory, path))
        throw new ManifestError(`${portableNameOf(path)} leads out of the repository`);
      if (!mayBeDirectory(role) || !existsSync(path) || isFile(path)) continue;
      // A tree omits some bases that kustomize builds, such as one whose name looks like a URL.
      const base = realpathSync.native(path);
      const file = findKustomizationFile(base);
      if (file === undefined || trees.some(({ roles }) => roles.has(file))) continue;
      const omitted = index.findTree(base);
      if (omitted !== undefined) trees.push(omitted);
    }
  }
}

/** The rules compare these files with what was rendered. An invalid one counts as empty. */
const listKustomizationFiles = (
  { layers }: Tree,
  { sources }: KustomizationIndex,
): KustomizationFile[] =>
  [...new Set(layers.map((it) => it.kustomization))]
    .reverse()
    .map(({ file, content, references }) => ({
      source: { file: portableNameOf(file) },
      content: isJsonObject(content.value) ? content.value : {},
      resources: references
        .flatMap(({ role, target }) =>
          role === 'resource' && target.type === 'file' ? sources.documentsOf(target.file) : [],
        )
        .map(({ value }) => value)
        .filter(isJsonObject),
    }));

async function loadOldVersion(
  { releaseName }: Project,
  settings: TrySettings,
  workspace: Workspace,
): Promise<ProjectVersion | undefined> {
  const { upgradeFrom } = settings;
  if (upgradeFrom === undefined) return undefined;
  const values = settings.oldValues ?? settings.values;
  // The old chart gets the release name of the new one, so that Helm can upgrade it.
  return loadVersion(
    upgradeFrom,
    { ...settings, releaseName, values, isOldVersion: true },
    workspace,
  );
}
