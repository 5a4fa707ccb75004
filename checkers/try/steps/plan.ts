// Reads the inputs of `frontdesk try` before its cluster starts, and returns a `Plan`: the steps
// that the phases will run. For example,
// `frontdesk try charts/shop -f crds.yaml --upgrade-from old/shop` applies crds.yaml (`prepare`),
// installs old/shop (`installOld`), and upgrades it to charts/shop (`project`).
import { localInputs } from '../../../cluster/client/local-manifests.js';
import { readManifestSet, type ManifestSet } from '../../../cluster/client/manifests.js';
import { UsageError } from '../../../runtime/flag-parser.js';
import { readClusterDirectory } from '../gitops/flux-kustomization.js';
import { followGitOps } from '../gitops/follow.js';
import { SourceResolver } from '../gitops/source-resolver.js';
import type { TrySettings } from '../options.js';
import { loadChart } from './chart.js';
import { commandProject, shellCommand } from './command.js';
import type { Workspace } from './helm.js';
import { renderWithPositions } from './kustomization.js';
import { manifestProject } from './manifests.js';
import { formatOf, rejectProjectRoot, rejectRawSources } from './sources.js';
import type { Project, ProjectStep } from './step.js';
import { copyValuesFiles } from './values-files.js';

export interface Plan {
  /** Applies the manifests of `-f` that accompany another project. */
  readonly prepare: ProjectStep | undefined;
  /** Installs the old version, if there is one. */
  readonly installOld: ProjectStep | undefined;
  readonly project: Project;
}

/** `directory` is for temporary files. */
export async function loadPlan(settings: TrySettings, directory: string): Promise<Plan> {
  const { kustomize, path = kustomize, command } = settings;
  const files = await loadFiles(settings, path);
  const workspace = { directory, valuesCopies: await copyValuesFiles(settings, directory) };
  let project = files;
  if (path !== undefined) project = await loadProject(path, settings, workspace);
  else if (command.length > 0) project = commandProject(command);
  if (project === undefined) throw new UsageError('nothing to try');
  const isOnlyFiles = project === files;
  return {
    prepare: isOnlyFiles ? undefined : files?.install,
    installOld: await loadOldVersion(project, settings, workspace),
    project,
  };
}

/** Warnings go to `settings.log`, whose output the command line sanitizes for the terminal. */
function loadManifests(settings: TrySettings): Promise<ManifestSet> {
  const onWarning = (text: string): void => {
    settings.log(`Warning: ${text}`);
  };
  return readManifestSet(settings, { ...localInputs, onWarning });
}

/** Reads the manifests of `-f`. `path` is the project that they accompany, if there is one. */
async function loadFiles(
  settings: TrySettings,
  path: string | undefined,
): Promise<Project | undefined> {
  const { filename, recursive } = settings;
  if (filename === undefined) return undefined;
  await rejectRawSources(filename, recursive);
  const files = await loadManifests(settings);
  const [error] = files.errors;
  // Helm's own -f takes a values file, so that is the likely mistake.
  if (error !== undefined && path !== undefined && formatOf(path) === 'chart')
    throw new UsageError(`${error.message}; -f takes manifests, and --values a chart's values`);
  return manifestProject(files, filename);
}

async function loadProject(
  path: string,
  settings: TrySettings,
  workspace: Workspace,
): Promise<Project> {
  const repository = new SourceResolver(path, settings.path ?? settings.kustomize);
  const { directory } = workspace;
  const context = { repository, directory, signal: settings.signal };
  const isPlain = path !== settings.kustomize && formatOf(path) === 'manifests';
  const fluxManifests = isPlain ? await readClusterDirectory(path, context) : undefined;
  const project = fluxManifests
    ? manifestProject(fluxManifests)
    : await loadByFormat(path, settings, workspace);
  return followGitOps(project, repository, directory);
}

async function loadByFormat(
  path: string,
  settings: TrySettings,
  workspace: Workspace,
): Promise<Project> {
  switch (path === settings.kustomize ? 'kustomization' : formatOf(path)) {
    case 'chart':
      return loadChart(path, settings, workspace);
    case 'kustomization': {
      const manifests = await renderWithPositions(path, workspace.directory, settings.signal);
      return manifestProject({ manifests, errors: [] });
    }
    case 'manifests':
      await rejectProjectRoot(path);
      return manifestProject(await loadManifests({ ...settings, filename: path }), path);
  }
}

async function loadOldVersion(
  { releaseName }: Project,
  settings: TrySettings,
  workspace: Workspace,
): Promise<ProjectStep | undefined> {
  const { before, upgradeFrom } = settings;
  if (before !== undefined) return shellCommand(before);
  if (upgradeFrom === undefined) return undefined;
  // Both versions of a chart must be one release.
  const values = settings.oldValues ?? settings.values;
  const old = await loadProject(upgradeFrom, { ...settings, releaseName, values }, workspace);
  return old.install;
}
