// Finds the files that may define a ConfigMap or a Secret of a `substituteFrom` or a `valuesFrom`.
// A run on a few files must build those too, to get a delivery's variables and values.
import { getOrCompute } from '../../../runtime/collections.js';
import type { SourceFiles } from '../../repository/files/source-files.js';
import { readText } from '../../repository/files/source-files.js';
import type { Survey } from '../host.js';

export class DataFiles {
  readonly #names: readonly string[];
  readonly #results = new Map<string, boolean>();

  /**
   * @param rendersReleases Whether any chart is available. If not, `valuesFrom` does not matter.
   */
  constructor({ gitOps }: Survey, sources: SourceFiles, rendersReleases: boolean) {
    const declaring = [...gitOps.deliveries, ...(rendersReleases ? gitOps.releases : [])];
    const names = declaring
      .filter((file) => /substituteFrom|valuesFrom/.test(readText(file)))
      .flatMap((file) => sources.documentsOf(file))
      // Each `name:` in the text counts, because the reference may be inside the string of a patch.
      .flatMap(({ document }) => document.text.match(/(?<=\bname["']?:\s*["']?)[\w.-]+/g) ?? []);
    this.#names = [...new Set(names)];
  }

  has(file: string): boolean {
    if (this.#names.length === 0) return false;
    return getOrCompute(this.#results, file, () => {
      const text = readText(file);
      return definesData.test(text) && this.#names.some((name) => text.includes(name));
    });
  }
}

const definesData =
  /^kind:\s*["']?(?:ConfigMap|Secret)\b|"kind":\s*"(?:ConfigMap|Secret)"|^\w+Generator:/m;
