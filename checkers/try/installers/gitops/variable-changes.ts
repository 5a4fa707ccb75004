// Compares the `postBuild` variables of two versions of a project.
import { stringifyJson } from '../../../../apiserver/apimachinery/json/json.ts';
import { append } from '../../../../runtime/collections/collections.ts';
import {
  describeAbsence,
  isDisabledFor,
  labelOf,
} from '../../../repository/flux/flux-variables.ts';
import type { Delivery, DeliveryContent, VariableUse } from '../../../repository/model/delivery.ts';
import { NotRendered } from '../../../repository/model/not-rendered.ts';
import { toSource } from '../../../repository/model/rendering.ts';
import { variableNotExpandedRule } from '../../rules/installation/variable-not-expanded.ts';
import { problemOf, type RuleProblem } from '../../rules/rule.ts';

/**
 * An upgrade is meaningful only if both versions have the same substitutes.
 * @throws NotRendered if the change needs a further absent source, or if the value of a variable is
 * known in only one version.
 */
export function requireSameSubstitutes(
  { variables }: DeliveryContent,
  earlier: DeliveryContent,
): void {
  if (variables === undefined || earlier.locations.length === 0) return;
  const { absentSources: oldSources = [], uses: oldUses = [] } = earlier.variables ?? {};
  const added = variables.absentSources.find(
    ({ kind, name, isOptional }) =>
      !isOptional && !oldSources.some((it) => it.kind === kind && it.name === name),
  );
  if (added !== undefined) throw new NotRendered(describeAbsence(added));
  const namesWith = (value: VariableUse['value'], uses: readonly VariableUse[]): string[] =>
    uses.filter((it) => it.value === value).map(({ name }) => name);
  for (const [unknownIn, definedIn, [source], version] of [
    [variables.uses, oldUses, variables.absentSources, 'new'],
    [oldUses, variables.uses, oldSources, 'old'],
  ] as const) {
    const defined = new Set(namesWith('defined', definedIn));
    const name = namesWith('unknown', unknownIn).find((it) => defined.has(it));
    if (name !== undefined && source !== undefined)
      throw new NotRendered(
        `the ${version} value of "${name}" is unknown: ${describeAbsence(source)}`,
      );
  }
}

/** Reports each variable that the old version replaced in an object, and that now stays as typed. */
export function listUnsubstituted(
  deliveries: readonly Delivery[],
  oldDeliveries: readonly Delivery[],
): RuleProblem[] {
  const oldUses = new Map<string, (VariableUse & { readonly key: string })[]>();
  for (const { key, variables } of oldDeliveries)
    for (const use of variables?.uses ?? []) append(oldUses, use.objectLabel, { ...use, key });
  // An object may have moved to another Kustomization. A namesake in a third one is not that object.
  const hasObject = (all: readonly Delivery[], key: string, label: string): boolean =>
    all.some((it) => it.key === key && it.manifests.some((each) => labelOf(each) === label));
  return deliveries
    .filter(({ variables, policy }) => variables === undefined && policy.tool === 'Flux')
    .flatMap(({ key, object, manifests }) =>
      manifests.flatMap((manifest) => {
        const label = labelOf(manifest);
        const uses = (oldUses.get(label) ?? []).filter(
          (it) => it.key === key || !hasObject(deliveries, it.key, label),
        );
        if (uses.length === 0 || isDisabledFor(manifest)) return [];
        const text = stringifyJson(manifest.object);
        const remaining = new Set(text.match(/(?<=\$\{#?)\w+/g));
        return [...new Set(uses.map(({ name }) => name))]
          .filter((name) => remaining.has(name))
          .map((name) =>
            problemOf(variableNotExpandedRule, {
              object,
              message: `\${${name}} now stays as typed in ${label}, because postBuild defines no variable`,
              advice: '; restore postBuild, or write the value in its place',
              source: toSource(manifest.position),
            }),
          );
      }),
    );
}
