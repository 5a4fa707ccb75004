// Decides which of a CRD's requested names are accepted: those that no other CRD in its group uses.
// A name that was accepted earlier stays accepted. Equivalent to the naming condition controller of
// apiextensions-apiserver.
import { quote } from '../../apiserver/apimachinery/api-error.ts';
import type { JsonObject } from '../../apiserver/apimachinery/kube-object.ts';
import type { Condition } from '../../apiserver/crd/conditions.ts';
import type { CrdNames } from '../../apiserver/crd/crd.ts';

export interface NamingResult {
  readonly accepted: CrdNames;
  readonly condition: Condition;
}

/** Computes the accepted names. `others` holds those of the other CRDs in the group. */
export function computeAcceptedNames(
  requested: CrdNames,
  current: CrdNames,
  others: readonly CrdNames[],
): NamingResult {
  const resources = new Set(
    others.flatMap(({ plural, singular, shortNames }) => [plural, singular, ...shortNames]),
  );
  const kinds = new Set(others.flatMap(({ kind, listKind }) => [kind, listKind]));
  let conflict: Condition | undefined;
  const accept = (
    name: 'plural' | 'singular' | 'kind' | 'listKind',
    used: ReadonlySet<string>,
  ): string => {
    if (requested[name] === current[name] || !used.has(requested[name])) return requested[name];
    conflict = conflictCondition(conflictReasons[name], [requested[name]]);
    return current[name];
  };
  const plural = accept('plural', resources);
  const singular = accept('singular', resources);
  const currentShortNames = new Set(current.shortNames);
  const taken = requested.shortNames.filter(
    (name) => !currentShortNames.has(name) && resources.has(name),
  );
  if (taken.length > 0) conflict = conflictCondition('ShortNamesConflict', taken);
  const kind = accept('kind', kinds);
  const listKind = accept('listKind', kinds);
  return {
    accepted: {
      plural,
      singular,
      kind,
      listKind,
      shortNames: taken.length > 0 ? current.shortNames : requested.shortNames,
      categories: requested.categories,
    },
    condition: conflict ?? {
      type: 'NamesAccepted',
      status: 'True',
      reason: 'NoConflicts',
      message: 'no conflicts found',
    },
  };
}

const conflictReasons = {
  plural: 'PluralConflict',
  singular: 'SingularConflict',
  kind: 'KindConflict',
  listKind: 'ListKindConflict',
} as const;

function conflictCondition(reason: string, names: readonly string[]): Condition {
  const messages = names.map((name) => `${quote(name)} is already in use`);
  const message = messages.length === 1 ? (messages[0] ?? '') : `[${messages.join(', ')}]`;
  return { type: 'NamesAccepted', status: 'False', reason, message };
}

/** Converts names to the JSON form of `status.acceptedNames`, omitting empty fields. */
export const crdNamesToJson = (names: CrdNames): JsonObject => ({
  plural: names.plural,
  ...(names.singular === '' ? {} : { singular: names.singular }),
  ...(names.shortNames.length === 0 ? {} : { shortNames: [...names.shortNames] }),
  kind: names.kind,
  ...(names.listKind === '' ? {} : { listKind: names.listKind }),
  ...(names.categories.length === 0 ? {} : { categories: [...names.categories] }),
});
