// The rules that only a server-side apply has, and those of Flux, which applies that way.
import { getString } from '../../apiserver/apimachinery/field-accessors.ts';
import { isJsonObject, type Json } from '../../apiserver/apimachinery/kube-object.ts';
import { displayElement } from '../../apiserver/patch/managed-fields/path-element.ts';
import { itemElement, ListItemError } from '../../apiserver/patch/managed-fields/typed-value.ts';
import { typeOf } from '../../apiserver/schema/compile-type.ts';
import type { ObjectContext } from './check-object.ts';
import { isError, isWithin, type FieldPath, type Problem } from './problem.ts';
import type { Subject } from './wording.ts';

/** A create accepts two items with one key in some lists, such as `env`, but an apply never does. */
function findDuplicateItems(subject: Subject, { resource, catalog }: ObjectContext): Problem[] {
  const problems: Problem[] = [];
  const visit = (
    value: Json | undefined,
    type: ReturnType<typeof typeOf> | undefined,
    path: FieldPath,
  ): void => {
    const { map, list } = type ?? {};
    if (isJsonObject(value) && map !== undefined)
      for (const [name, member] of Object.entries(value))
        if (typeof member === 'object') visit(member, map.fields.get(name)?.type, [...path, name]);
    if (!Array.isArray(value) || list === undefined) return;
    const seen = new Set<string>();
    for (const [index, item] of value.entries()) {
      visit(item, list.item, [...path, index]);
      const key = list.kind === 'atomic' ? undefined : keyOf(list, item);
      if (key === undefined) continue;
      if (seen.has(key))
        problems.push({
          code: 'duplicate-value',
          path: [...path, index],
          message: `${subject.field(path)} has ${displayElement(key)} twice, which a server-side apply rejects`,
        });
      seen.add(key);
    }
  };
  visit(subject.object, typeOf(resource.schema, catalog.types), []);
  return problems;
}

/** The rules of the kind report an item that lacks its key. */
function keyOf(list: Parameters<typeof itemElement>[0], item: Json): string | undefined {
  try {
    return itemElement(list, item);
  } catch (error) {
    if (error instanceof ListItemError) return undefined;
    throw error;
  }
}

/** Replaces the warnings that concern only a client-side apply. */
export function asServerSide(
  problems: readonly Problem[],
  subject: Subject,
  context: ObjectContext,
): Problem[] {
  // The schema of a custom resource already rejects such items.
  const isJudged = context.resource.isCustom === true || problems.some(isError);
  const duplicates = isJudged ? [] : findDuplicateItems(subject, context);
  const isReplaced = ({ code, path }: Problem): boolean =>
    code === 'too-large-to-apply' || duplicates.some((it) => isWithin(path, it.path));
  return [...problems.filter((it) => !isReplaced(it)), ...duplicates];
}

export function checkNamespace(
  { object, label }: Subject,
  { scope }: ObjectContext['resource'],
): Problem[] {
  if (scope !== 'Namespaced' || getString(object, 'metadata', 'namespace') !== '') return [];
  return [
    {
      code: 'missing-field',
      path: ['metadata', 'namespace'],
      message: `${label} has no namespace, and Flux has no default`,
      hint: "set metadata.namespace, or the Kustomization's targetNamespace",
    },
  ];
}
