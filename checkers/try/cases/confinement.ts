// Refuses a project whose files lead out of its repository. They may come from an untrusted pull
// request, and a template could otherwise print any file of the machine into the report.
import { existsSync, realpathSync } from 'node:fs';
import { relative } from 'node:path';
import { append } from '../../../runtime/collections.js';
import { UsageError } from '../../../runtime/flag-parser.js';
import { hasFileUrlBase, listInputs, locationOf } from '../../repository/helm/project-inputs.js';
import { findRepositoryRoot, isInside, leadsOut } from '../../repository/files/root.js';
import { expandFilename } from '../input/sources.js';
import { valuesFilesOf } from '../input/values-files.js';
import { listIgnoredPaths } from '../../repository/programs/git.js';
import type { PlannedCase } from './projects.js';

export class Confinement {
  readonly #root: string;
  #ignoredPaths: Promise<ReadonlySet<string>> | undefined;

  constructor(root: string) {
    this.#root = realpathSync.native(root);
  }

  /**
   * @throws UsageError if a path leads out of the repository, whether directly or through a symbolic
   * link, a base of a kustomization or a dependency of a chart.
   */
  async requireInside(paths: readonly string[]): Promise<void> {
    // A pull request cannot add what git ignores and does not track, such as the links in a .venv.
    this.#ignoredPaths ??= listIgnoredPaths(this.#root);
    const ignored = await this.#ignoredPaths;
    for (const path of paths) {
      // Helm and -f split their arguments at commas, and the parts could lead anywhere.
      if (path.includes(',')) throw new UsageError(`the path ${path} must not contain a comma`);
      const inputs = await listInputs([path, locationOf(path)], this.#root, { ignored });
      const outside = inputs
        .filter((input) => existsSync(input))
        .find((input) => leadsOut(this.#root, input));
      if (outside !== undefined)
        throw new UsageError(`${relative('.', outside)} leads out of the repository`);
      const withFileUrl = inputs.find(hasFileUrlBase);
      if (withFileUrl !== undefined)
        throw new UsageError(`${relative('.', withFileUrl) || '.'} has a file:// URL as its base`);
    }
  }
}

/** A path that the caller has named outside any repository, such as a temporary file, is trusted. */
export async function confineCases(cases: readonly PlannedCase[]): Promise<void> {
  const paths = new Set<string>();
  for (const { path, valuesFile, options } of cases) {
    const { values, upgradeValues, podBehaviorFile, upgradeFrom, filename } = options;
    const manifests = await Promise.all(valuesFilesOf(filename).map(expandFilename));
    const files = valuesFilesOf(values, upgradeValues, podBehaviorFile, upgradeFrom);
    for (const it of [path, valuesFile, ...files, ...manifests.flat()])
      if (it !== undefined) paths.add(it);
  }
  // This root comes first, because a path below it may be a link into another repository.
  const workingRoot = findRepositoryRoot('.') ?? '.';
  const pathsByRoot = new Map<string, string[]>();
  for (const path of paths) {
    const root = isInside(workingRoot, path) ? workingRoot : findRepositoryRoot(path);
    if (root !== undefined) append(pathsByRoot, root, path);
  }
  for (const [root, group] of pathsByRoot) await new Confinement(root).requireInside(group);
}
