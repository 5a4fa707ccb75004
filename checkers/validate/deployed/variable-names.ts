// Finds the misspelled variables of a Kustomization that also has a source outside the repository.
// That source may define any name, so only a slip of one letter counts.
import { isTypoOf } from '../../../client/diagnostics/unknown-kind.js';
import { getOrCompute, groupBy } from '../../../runtime/collections.js';
import { readText } from '../../repository/files/source-files.js';
import type { VariableUse } from '../../repository/model/delivery.js';
import { correctTypo } from '../../suggest-name.js';
import type { Cluster } from './cluster.js';

/** `clusterType` is near `clusterName`, but is no slip. */
const isSlip = (typed: string, intended: string): boolean =>
  correctTypo(typed, [intended]) !== undefined &&
  (isTypoOf(typed, intended) ||
    (typed.length === intended.length &&
      Array.from(typed).filter((it, index) => it !== intended[index]).length === 1));

export class VariableNames {
  readonly #usesByFile = new Map<string, string[]>();
  readonly #usesByCluster = new WeakMap<Cluster, Map<string, string[]>>();

  /** Returns a defined variable, or one that the cluster's files use at least twice as often. */
  findIntended({ name, intended }: VariableUse, cluster: Cluster): string | undefined {
    if (intended !== undefined && isSlip(name, intended)) return intended;
    const uses = getOrCompute(this.#usesByCluster, cluster, () =>
      groupBy(
        [...cluster.files].flatMap((it) => this.#listUses(it)),
        (it) => it,
      ),
    );
    const ownCount = uses.get(name)?.length ?? 1;
    return [...uses].find(
      ([other, { length }]) => length >= 2 * ownCount && isSlip(name, other),
    )?.[0];
  }

  /** This reads the text, so that a run which builds only some trees has the same result. */
  #listUses(file: string): string[] {
    return getOrCompute(this.#usesByFile, file, () => readText(file).match(/(?<=\$\{)\w+/g) ?? []);
  }
}
