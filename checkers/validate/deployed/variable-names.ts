// Finds a misspelled variable in the manifests of a Flux Kustomization whose `substituteFrom` names
// a ConfigMap or a Secret that is not in the repository.
//
// That object may define any name, so a variable without a definition is not a mistake by itself.
// Only an evident typo is reported, such as `${DOMIAN}` in a cluster whose files use `${DOMAIN}`
// several times.
import { isTypoOf } from '../../../client/diagnostics/unknown-kind.ts';
import { getOrCompute } from '../../../runtime/collections/collections.ts';
import { readText } from '../../repository/files/source-files.ts';
import type { VariableUse } from '../../repository/model/delivery.ts';
import { correctTypo } from '../../suggest-name.ts';
import type { Cluster } from './cluster.ts';

/** Matches `DOMAIN` in `${DOMAIN}`. */
const variableName = /(?<=\$\{)\w+/g;

export class VariableNames {
  readonly #usesByFile = new Map<string, string[]>();
  readonly #useCountsByCluster = new WeakMap<Cluster, Map<string, number>>();

  /**
   * Returns the name that the author probably meant, or undefined if there is no sign of a typo.
   * The result differs from the used name by one typo. It is either a defined variable, or one that
   * the cluster's files use at least twice as often.
   */
  findIntended(use: VariableUse, cluster: Cluster): string | undefined {
    const { name, intended: similarDefinedName } = use;
    if (similarDefinedName !== undefined && differsByOneTypo(name, similarDefinedName))
      return similarDefinedName;
    const counts = getOrCompute(this.#useCountsByCluster, cluster, () => this.#countUses(cluster));
    const ownCount = counts.get(name) ?? 1;
    for (const [otherName, count] of counts)
      if (count >= 2 * ownCount && differsByOneTypo(name, otherName)) return otherName;
    return undefined;
  }

  /**
   * Counts the uses of each variable in the text of a cluster's files. The built objects are not
   * used, because a run on a few files skips some builds, and would get other counts.
   */
  #countUses({ files }: Cluster): Map<string, number> {
    const counts = new Map<string, number>();
    for (const file of files)
      for (const name of this.#listUses(file)) counts.set(name, (counts.get(name) ?? 0) + 1);
    return counts;
  }

  #listUses(file: string): string[] {
    return getOrCompute(this.#usesByFile, file, () => readText(file).match(variableName) ?? []);
  }
}

/**
 * Whether two similar names differ only in the case or the order of their letters, or by one added,
 * missing or replaced letter. `clusterType` resembles `clusterName`, but does not count.
 */
function differsByOneTypo(typed: string, intended: string): boolean {
  const isSimilar = correctTypo(typed, [intended]) !== undefined;
  return isSimilar && (isTypoOf(typed, intended) || hasOneReplacedLetter(typed, intended));
}

const hasOneReplacedLetter = (typed: string, intended: string): boolean =>
  typed.length === intended.length &&
  Array.from(typed).filter((letter, index) => letter !== intended[index]).length === 1;
