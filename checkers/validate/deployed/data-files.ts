// Finds the files that may define a ConfigMap or a Secret from which Flux reads variables
// (`substituteFrom` of a Kustomization) or Helm values (`valuesFrom` of a HelmRelease).
//
// A run on a few files skips most builds, but it must build these "data files". For example, a
// Kustomization with `substituteFrom: [{kind: ConfigMap, name: settings}]` cannot be rendered
// without the file that defines `settings`. The search reads only text, so it may find too many
// files.
import { getOrCompute } from '../../../runtime/collections/collections.ts';
import type { SourceFiles } from '../../repository/files/source-files.ts';
import { readText } from '../../repository/files/source-files.ts';
import type { Survey } from '../host.ts';

/** Matches `kind: Secret` or `kind: ConfigMap` in YAML or JSON, or `secretGenerator:`. */
const configMapOrSecret =
  /^kind:\s*["']?(?:ConfigMap|Secret)\b|"kind":\s*"(?:ConfigMap|Secret)"|^\w+Generator:/m;

/** Matches `settings` in `name: settings`. */
const nameValue = /(?<=\bname["']?:\s*["']?)[\w.-]+/g;

export class DataFiles {
  /** The names that a `substituteFrom` or a `valuesFrom` may refer to. */
  readonly #referencedNames: readonly string[];
  readonly #isDataByFile = new Map<string, boolean>();

  /**
   * @param rendersReleases Whether the run has any chart with which to render a HelmRelease. If
   *   not, the `valuesFrom` of HelmReleases does not matter.
   */
  constructor({ gitOps }: Survey, sources: SourceFiles, rendersReleases: boolean) {
    // `gitOps.deliveries` lacks the files with only HelmReleases, which are in `gitOps.releases`.
    const gitOpsFiles = [...gitOps.deliveries, ...(rendersReleases ? gitOps.releases : [])];
    const names = gitOpsFiles
      .filter((file) => /substituteFrom|valuesFrom/.test(readText(file)))
      .flatMap((file) => sources.documentsOf(file))
      // Each `name:` in the text counts, because the reference may be inside the string of a patch.
      .flatMap(({ document }) => document.text.match(nameValue) ?? []);
    this.#referencedNames = [...new Set(names)];
  }

  /** Whether a file defines a ConfigMap or a Secret, and contains one of the referenced names. */
  has(file: string): boolean {
    const names = this.#referencedNames;
    if (names.length === 0) return false;
    return getOrCompute(this.#isDataByFile, file, () => {
      const text = readText(file);
      return configMapOrSecret.test(text) && names.some((name) => text.includes(name));
    });
  }
}
