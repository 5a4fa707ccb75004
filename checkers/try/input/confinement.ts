// Refuses a project whose files lead out of its repository. They may come from an untrusted pull
// request, and a template could otherwise print any file of the machine into the report.
import { existsSync, realpathSync, statSync } from 'node:fs';
import { relative, resolve } from 'node:path';
import { getOrCompute } from '../../../runtime/collections/collections.ts';
import { UsageError } from '../../../runtime/options/flag-parser.ts';
import { hasFileUrlBase, listInputs, locationOf } from '../../repository/helm/project-inputs.ts';
import {
  findRepositoryRoot,
  isInside,
  leadsOut,
  resolveLinks,
} from '../../repository/files/root.ts';
import { formatOf } from '../../repository/model/project-format.ts';
import { listIgnoredPaths } from '../../repository/programs/git.ts';
import type { TryOptions } from '../types.ts';
import { expandFilename } from './sources.ts';
import { listOf, valuesFilesOf } from './values-files.ts';

export class Confinement {
  readonly #root: string;
  #ignoredPaths: Promise<ReadonlySet<string>> | undefined;

  constructor(root: string) {
    this.#root = realpathSync.native(root);
  }

  /** @throws UsageError if a path that a configuration file names leads out of the repository. */
  async requireInside(paths: readonly string[]): Promise<void> {
    for (const path of paths) {
      rejectComma(path);
      const [outside] = await this.listOutside(path);
      if (outside !== undefined) throw new UsageError(describeOutside(outside));
    }
  }

  /**
   * Lists the inputs of a path that lead out of the repository, whether directly or through a
   * symbolic link, a base of a kustomization or a dependency of a chart.
   */
  async listOutside(path: string): Promise<string[]> {
    // A pull request cannot add what git ignores and does not track, such as the links in a .venv.
    this.#ignoredPaths ??= listIgnoredPaths(this.#root);
    const ignored = await this.#ignoredPaths;
    const inputs = await listInputs([path, locationOf(path)], this.#root, { ignored });
    const withFileUrl = inputs.find(hasFileUrlBase);
    if (withFileUrl !== undefined)
      throw new UsageError(`${relative('.', withFileUrl) || '.'} has a file:// URL as its base`);
    return inputs.filter((input) => existsSync(input) && leadsOut(this.#root, input));
  }
}

const describeOutside = (path: string): string =>
  `${relative('.', path)} leads out of the repository`;

/** Helm and -f split their arguments at commas, and the parts could lead anywhere. */
export function rejectComma(path: string): void {
  if (path.includes(',')) throw new UsageError(`the path ${path} must not contain a comma`);
}

async function listNamedPaths(options: TryOptions): Promise<string[]> {
  const { path, kustomize, upgradeFrom, podBehaviorFile, values, upgradeValues } = options;
  const manifests = await Promise.all(listOf(options.filename).map(expandFilename));
  return [path, kustomize, upgradeFrom, podBehaviorFile]
    .flatMap((it) => it ?? [])
    .concat(valuesFilesOf(values, upgradeValues), manifests.flat())
    .filter((it) => existsSync(it));
}

/**
 * Confines each path that the caller has named to its own repository.
 * @param otherPaths Further paths that the caller has named, which a project may use.
 * @throws UsageError if a path leads out of it.
 */
export async function confineInputs(
  cases: readonly TryOptions[],
  flagName: string,
  otherPaths: readonly string[] = [],
): Promise<void> {
  const confined = cases.filter(({ confineToRepository }) => confineToRepository !== false);
  if (confined.length === 0) return;
  const named = [...(await Promise.all(confined.map(listNamedPaths))).flat(), ...otherPaths];
  const workingRepository = findRepositoryRoot('.');
  const workingRoot = workingRepository ?? '.';
  // A pull request can turn a path into a link only inside the repository.
  const namedElsewhere = named.filter((it) => !isInside(workingRoot, it)).map(resolveLinks);
  const confinements = new Map<string, Confinement>();
  // The loop also visits the paths that it adds.
  const paths = new Set(named.map((it) => resolve(it)));
  for (const path of paths) {
    // The working repository comes first, because a path below it may be a link into another one.
    const isBelow = isInside(workingRoot, path);
    const gitRoot = (isBelow ? workingRepository : undefined) ?? findRepositoryRoot(path);
    const location = locationOf(path);
    // A single file outside any repository, such as a temporary one, is trusted.
    if (gitRoot === undefined && !statSync(location).isDirectory()) continue;
    const root = gitRoot ?? (isBelow ? workingRoot : location);
    const confinement = getOrCompute(confinements, root, () => new Confinement(root));
    for (const input of await confinement.listOutside(path)) {
      const realPath = resolveLinks(input);
      if (namedElsewhere.some((it) => !leadsOut(it, realPath))) continue;
      // Without git, the root is only a guess, so a base or a dependency may be anywhere.
      if (gitRoot === undefined && isProjectDirectory(realPath)) paths.add(realPath);
      else
        throw new UsageError(
          `${describeOutside(input)}; if you trust the project, set ${flagName}=false`,
        );
    }
  }
}

const isProjectDirectory = (path: string): boolean =>
  statSync(path).isDirectory() && formatOf(path) !== 'manifests';
