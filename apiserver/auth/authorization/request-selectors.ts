// The field and label selectors of a list, watch or deletecollection request, for authorizers that
// use them, such as the Node authorizer. They are parsed lazily, so other authorizers pay nothing.
import { validatePathSegment } from '../../apimachinery/validation/names.ts';
import {
  parseFieldSelector,
  type FieldRequirement,
} from '../../apimachinery/selectors/field-selector.ts';
import {
  parseRequirements,
  type LabelRequirement,
} from '../../apimachinery/selectors/label-selector-parser.ts';

export interface RequestSelectors {
  readonly fields: readonly FieldRequirement[];
  readonly labels: readonly LabelRequirement[];
}

/** Parses the selectors on demand. An invalid selector yields no requirements. */
export type LazySelectors = () => RequestSelectors;

const selectorVerbs = new Set(['list', 'watch', 'deletecollection']);

/** Returns undefined if the request has no selectors or its verb does not take any. */
export function createLazySelectors(
  verb: string,
  fieldSelector: string,
  labelSelector: string,
): LazySelectors | undefined {
  if ((fieldSelector === '' && labelSelector === '') || !selectorVerbs.has(verb)) return undefined;
  return () => ({
    fields: parseOrEmpty(() => parseFieldSelector(fieldSelector).requirements),
    labels: parseOrEmpty(() => parseRequirements(labelSelector)),
  });
}

function parseOrEmpty<T>(parse: () => readonly T[]): readonly T[] {
  try {
    return parse();
  } catch {
    return [];
  }
}

/**
 * Returns the name in a `metadata.name` field selector, or an empty string. A rule with
 * resourceNames can then authorize a list or watch of one object, which `kubectl get --watch`
 * needs.
 */
export function nameFromFieldSelector(verb: string, fieldSelector: string): string {
  if (verb !== 'list' && verb !== 'watch') return '';
  const [, name = ''] = /(?:^|,)metadata\.name==?([^,=!]+)(?:,|$)/.exec(fieldSelector) ?? [];
  return validatePathSegment(name).length === 0 ? name : '';
}

/** Returns true if the field selector requires the field at `path` to equal `value`. */
export const requiresFieldValue = (
  selection: LazySelectors | undefined,
  path: string,
  value: string,
): boolean =>
  selection?.().fields.some(
    (field) => field.path === path && field.operator === '=' && field.value === value,
  ) === true;
