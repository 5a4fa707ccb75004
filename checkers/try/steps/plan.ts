// Reads the inputs of a run before its cluster starts, and chooses the step of each phase.
import { loadManifests } from '../../../cluster/client/local-manifests.js';
import { UsageError } from '../../../runtime/flag-parser.js';
import { renderKustomization } from '../../kustomize.js';
import type { TrySettings } from '../options.js';
import { loadChart } from './chart.js';
import { commandProject, shellCommand } from './command.js';
import { manifestProject } from './manifests.js';
import { formatOf, rejectProjectRoot, rejectRawSources } from './sources.js';
import type { Project, ProjectStep } from './step.js';

export interface Plan {
  /** Applies the manifests of `-f` that accompany another project. */
  readonly prepare: ProjectStep | undefined;
  /** Installs the old version, if there is one. */
  readonly installOld: ProjectStep | undefined;
  readonly project: Project;
}

/** `directory` is for temporary files. */
export async function loadPlan(settings: TrySettings, directory: string): Promise<Plan> {
  const { filename, kustomize, path = kustomize, upgradeFrom, before, command } = settings;
  if (filename !== undefined) await rejectRawSources(filename, settings.recursive);
  const set = filename === undefined ? undefined : await loadManifests(settings);
  const [error] = set?.errors ?? [];
  if (error !== undefined && path !== undefined && formatOf(path) === 'chart')
    throw new UsageError(`${error.message}; -f takes manifests, and --values a chart's values`);
  const files = set && manifestProject(set, filename);
  const load = async (source: string): Promise<Project> => {
    const format = source === kustomize ? 'kustomization' : formatOf(source);
    if (format === 'chart') return loadChart(source, settings, directory);
    if (format === 'manifests') {
      await rejectProjectRoot(source);
      return manifestProject(await loadManifests({ ...settings, filename: source }), source);
    }
    const manifests = await renderKustomization(source, settings.signal);
    return manifestProject({ manifests, errors: [] });
  };

  let project = files;
  if (path !== undefined) project = await load(path);
  else if (command.length > 0) project = commandProject(command);
  if (project === undefined) throw new UsageError('nothing to try');
  let installOld = before === undefined ? undefined : shellCommand(before);
  if (upgradeFrom !== undefined) {
    // Both versions of a chart must be one release.
    const releaseName = project.releaseName;
    installOld =
      releaseName === undefined
        ? (await load(upgradeFrom)).install
        : (await loadChart(upgradeFrom, { ...settings, releaseName }, directory)).install;
  }
  return { prepare: project === files ? undefined : files?.install, installOld, project };
}
