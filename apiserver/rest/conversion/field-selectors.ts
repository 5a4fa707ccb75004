// Splits a field selector for webhook conversion. Metadata fields are matched against the stored
// objects, and version-specific fields after conversion.
import { parseTrustedJson } from '../../apimachinery/json/json.ts';
import type { KubeObject } from '../../apimachinery/kube-object.ts';
import { textWithoutManagedFields } from '../../apimachinery/json/metadata-offsets.ts';
import {
  parseFieldSelector,
  type FieldSelector,
} from '../../apimachinery/selectors/field-selector.ts';
import type { Resource } from '../../kinds/resource.ts';
import { checkField } from '../selector-predicate.ts';
import { escapeFieldValue } from '../../apimachinery/selectors/escape-field-value.ts';

export interface ConvertedFields {
  /** The query to run against the stored objects. */
  readonly query: URLSearchParams;
  /** The filter for converted objects, or undefined if all match. */
  readonly selects: ((object: { readonly bytes: Uint8Array }) => boolean) | undefined;
}

export function fieldsAfterConversion(resource: Resource, query: URLSearchParams): ConvertedFields {
  const { requirements } = parseFieldSelector(query.get('fieldSelector') ?? '');
  for (const { path } of requirements) checkField(resource, path);
  const isOwn = ({ path }: Requirement): boolean => Object.hasOwn(resource.selectableFields, path);
  const own = requirements.filter(isOwn);
  if (own.length === 0) return { query, selects: undefined };
  const others = new URLSearchParams(query);
  others.set(
    'fieldSelector',
    formatSelector(requirements.filter((requirement) => !isOwn(requirement))),
  );
  const fields = parseFieldSelector(formatSelector(own));
  const paths = own.map(({ path }) => path);
  return {
    query: others,
    selects: ({ bytes }) => {
      // Safe because the bytes are a serialized object.
      const object = parseTrustedJson(textWithoutManagedFields(bytes)) as KubeObject;
      const valueOf = (path: string): string => resource.selectableFields[path]?.(object) ?? '';
      return fields.matches(Object.fromEntries(paths.map((path) => [path, valueOf(path)])));
    },
  };
}

type Requirement = FieldSelector['requirements'][number];

const formatSelector = (requirements: readonly Requirement[]): string =>
  requirements
    .map(({ path, operator, value }) => path + operator + escapeFieldValue(value))
    .join(',');
