// Field selectors where a webhook converts the objects: the fields of a version are there when its objects have been converted, so
// what is stored is selected by the other ones first.
import { parseOwnJson } from '../../apimachinery/json/json.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import { textWithoutManagedFields } from '../../apimachinery/json/metadata-offsets.js';
import { parseFieldSelector, type FieldSelector } from '../../apimachinery/selectors/field-selector.js';
import type { Resource } from '../../kinds/resource.js';
import { checkField } from '../selector-predicate.js';

export interface ConvertedFields {
  /** What is asked of the objects as they are stored. */
  readonly query: URLSearchParams;
  /** Asked of each converted object; undefined: all are wanted. */
  readonly selects: ((object: { readonly bytes: Uint8Array }) => boolean) | undefined;
}

export function fieldsAfterConversion(resource: Resource, query: URLSearchParams): ConvertedFields {
  const { requirements } = parseFieldSelector(query.get('fieldSelector') ?? '');
  for (const { path } of requirements) checkField(resource, path);
  const isOwn = ({ path }: Requirement): boolean => Object.hasOwn(resource.selectableFields, path);
  const own = requirements.filter(isOwn);
  if (own.length === 0) return { query, selects: undefined };
  const others = new URLSearchParams(query);
  others.set('fieldSelector', textOf(requirements.filter((requirement) => !isOwn(requirement))));
  const fields = parseFieldSelector(textOf(own));
  const paths = own.map(({ path }) => path);
  return {
    query: others,
    selects: ({ bytes }) => {
      const object = parseOwnJson(textWithoutManagedFields(bytes)) as KubeObject; // as: served objects
      const valueOf = (path: string): string => resource.selectableFields[path]?.(object) ?? '';
      return fields.matches(Object.fromEntries(paths.map((path) => [path, valueOf(path)])));
    },
  };
}

type Requirement = FieldSelector['requirements'][number];

const textOf = (requirements: readonly Requirement[]): string =>
  requirements
    .map(({ path, operator, value }) => path + operator + value.replace(/[\\,=]/g, '\\$&'))
    .join(',');
