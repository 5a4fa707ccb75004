// Decides which of a CRD's requested names are accepted: those that no other CRD in its group uses.
// A name that was accepted earlier stays accepted. Equivalent to the naming condition controller of
// apiextensions-apiserver.
import { quote } from '../../apimachinery/api-error.js';
import type { JsonObject } from '../../apimachinery/kube-object.js';
import type { Condition } from '../../crd/conditions.js';
import type { CustomNames } from '../../crd/crd.js';

export interface Naming {
  readonly accepted: CustomNames;
  readonly condition: Condition;
}

/** Computes the accepted names. `others` holds those of the other CRDs in the group. */
export function settleNames(
  asked: CustomNames,
  had: CustomNames,
  others: readonly CustomNames[],
): Naming {
  const resources = new Set(
    others.flatMap(({ plural, singular, shortNames }) => [plural, singular, ...shortNames]),
  );
  const kinds = new Set(others.flatMap(({ kind, listKind }) => [kind, listKind]));
  let conflict: Condition | undefined;
  const settle = (
    name: 'plural' | 'singular' | 'kind' | 'listKind',
    used: ReadonlySet<string>,
  ): string => {
    if (asked[name] === had[name] || !used.has(asked[name])) return asked[name];
    conflict = conflictOf(conflicts[name], [asked[name]]);
    return had[name];
  };
  const plural = settle('plural', resources);
  const singular = settle('singular', resources);
  const shortNamesHad = new Set(had.shortNames);
  const taken = asked.shortNames.filter((name) => !shortNamesHad.has(name) && resources.has(name));
  if (taken.length > 0) conflict = conflictOf('ShortNamesConflict', taken);
  const kind = settle('kind', kinds);
  const listKind = settle('listKind', kinds);
  return {
    accepted: {
      plural,
      singular,
      kind,
      listKind,
      shortNames: taken.length > 0 ? had.shortNames : asked.shortNames,
      categories: asked.categories,
    },
    condition: conflict ?? {
      type: 'NamesAccepted',
      status: 'True',
      reason: 'NoConflicts',
      message: 'no conflicts found',
    },
  };
}

const conflicts = {
  plural: 'PluralConflict',
  singular: 'SingularConflict',
  kind: 'KindConflict',
  listKind: 'ListKindConflict',
} as const;

function conflictOf(reason: string, names: readonly string[]): Condition {
  const each = names.map((name) => `${quote(name)} is already in use`);
  const message = each.length === 1 ? (each[0] ?? '') : `[${each.join(', ')}]`;
  return { type: 'NamesAccepted', status: 'False', reason, message };
}

/** Converts names to the JSON form of `status.acceptedNames`, omitting empty fields. */
export const namesObject = (names: CustomNames): JsonObject => ({
  plural: names.plural,
  ...(names.singular === '' ? {} : { singular: names.singular }),
  ...(names.shortNames.length === 0 ? {} : { shortNames: [...names.shortNames] }),
  kind: names.kind,
  ...(names.listKind === '' ? {} : { listKind: names.listKind }),
  ...(names.categories.length === 0 ? {} : { categories: [...names.categories] }),
});
