// Finds the misspelled variables of a Flux Kustomization whose `substituteFrom` names an object
// outside the repository. That object may define any name, so only an evident typo is reported.
import { isTypoOf } from '../../../client/diagnostics/unknown-kind.js';
import { getOrCompute, groupBy } from '../../../runtime/collections.js';
import { readText } from '../../repository/files/source-files.js';
import type { VariableUse } from '../../repository/model/delivery.js';
import { correctTypo } from '../../suggest-name.js';
import type { Cluster } from './cluster.js';

/**
 * Whether two names differ by one typo. `clusterType` resembles `clusterName`, but does not count.
 */
const isOneTypo = (typed: string, intended: string): boolean =>
  correctTypo(typed, [intended]) !== undefined &&
  (isTypoOf(typed, intended) ||
    (typed.length === intended.length &&
      Array.from(typed).filter((it, index) => it !== intended[index]).length === 1));

export class VariableNames {
  readonly #usesByFile = new Map<string, string[]>();
  readonly #usesByCluster = new WeakMap<Cluster, Map<string, string[]>>();

  /**
   * Returns the name that was probably meant: a similar variable that is defined, or that the
   * cluster's files use at least twice as often.
   */
  findIntended({ name, intended }: VariableUse, cluster: Cluster): string | undefined {
    if (intended !== undefined && isOneTypo(name, intended)) return intended;
    const uses = getOrCompute(this.#usesByCluster, cluster, () =>
      groupBy(
        [...cluster.files].flatMap((it) => this.#listUses(it)),
        (it) => it,
      ),
    );
    const ownCount = uses.get(name)?.length ?? 1;
    return [...uses].find(
      ([other, { length }]) => length >= 2 * ownCount && isOneTypo(name, other),
    )?.[0];
  }

  /**
   * Returns the variables in a file's text. It needs no build, so a run on a few files counts the
   * same.
   */
  #listUses(file: string): string[] {
    return getOrCompute(this.#usesByFile, file, () => readText(file).match(/(?<=\$\{)\w+/g) ?? []);
  }
}
