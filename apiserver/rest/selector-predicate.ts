// Combines the label and field selectors of a request into one predicate over cache entries.
// `metadata.name=x` and `metadata.namespace=x` become key lookups instead. Other equalities are
// also passed to the cache's indexes.
import { badRequest } from '../apimachinery/api-error.ts';
import {
  parseFieldSelector,
  type FieldRequirement,
} from '../apimachinery/selectors/field-selector.ts';
import {
  parseLabelSelector,
  type LabelRequirement,
} from '../apimachinery/selectors/label-selector.ts';
import type { Resource } from '../kinds/resource.ts';
import type { Release } from '../releases/release.ts';
import {
  fieldAttribute,
  labelAttribute,
  type CacheEntry,
  type Equality,
  type WatchFilter,
} from '../storage/index.ts';

/** One long selector must not take all of a kind's indexes. */
const maxEqualities = 4;
/** A list merges one range of an index for each value of `in`. */
const maxIndexedValues = 16;

export interface Selection extends WatchFilter {
  /** True if the selectors contradict each other or the URL, so that nothing matches. */
  readonly isEmpty: boolean;
}

export function selectionOf(
  resource: Resource,
  requestNamespace: string | undefined,
  selectors: { readonly labelSelector: string; readonly fieldSelector: string },
  release: Release,
): Selection {
  const namespace = resource.scope === 'Namespaced' ? requestNamespace : undefined;
  if (selectors.labelSelector === '' && selectors.fieldSelector === '') {
    return { namespace, isEmpty: false };
  }
  const labels = parseLabelSelector(selectors.labelSelector, {
    rejectsDoubleComma: !release.hasRule(35),
  });
  const fields = parseFieldSelector(selectors.fieldSelector);
  for (const { path } of fields.requirements) checkField(resource, path);
  const exact = (path: string): readonly string[] =>
    fields.requirements
      .filter((requirement) => requirement.path === path && requirement.operator === '=')
      .map((requirement) => requirement.value);
  const names = exact('metadata.name');
  const namespaces = [
    ...(resource.scope === 'Namespaced' ? exact('metadata.namespace') : []),
    ...(namespace === undefined ? [] : [namespace]),
  ];
  const isEmpty = new Set(names).size > 1 || new Set(namespaces).size > 1;
  const keyFields =
    resource.scope === 'Namespaced' ? ['metadata.name', 'metadata.namespace'] : ['metadata.name'];
  const isIndexed = fields.requirements.every(
    ({ path, operator }) => operator === '=' && keyFields.includes(path),
  );
  // A name without a namespace is not a cache key, so it is matched like any other field.
  const isKey = resource.scope === 'Cluster' || namespaces.length > 0;
  const needsFields = !fields.empty && !(isIndexed && isKey);
  const paths = [...new Set(fields.requirements.map(({ path }) => path))];
  const selects = (entry: CacheEntry): boolean =>
    (labels.empty || labels.matches(entry.labels)) &&
    (!needsFields || fields.matches(readFields(entry, paths)));
  const otherFields = fields.requirements.filter(({ path }) => !isKey || !keyFields.includes(path));
  const equalities = equalitiesOf(otherFields, labels.requirements);
  return {
    namespace: namespaces[0],
    name: isKey ? names[0] : undefined,
    ...(labels.empty && !needsFields ? {} : { selects, equalities }),
    isEmpty,
  };
}

function readFields(entry: CacheEntry, paths: readonly string[]): Record<string, string> {
  const fields: Record<string, string> = {};
  for (const path of paths) fields[path] = entry.field(path);
  return fields;
}

function equalitiesOf(
  fields: readonly FieldRequirement[],
  labels: readonly LabelRequirement[],
): readonly Equality[] {
  const ofFields = fields
    .filter(({ operator }) => operator === '=')
    .map(({ path, value }) => ({ attribute: fieldAttribute(path), values: [value] }));
  const ofLabels = labels
    .filter(
      ({ operator, values }) => ['=', 'in'].includes(operator) && values.length <= maxIndexedValues,
    )
    .map(({ key, values }) => ({ attribute: labelAttribute(key), values: [...new Set(values)] }));
  return [...ofFields, ...ofLabels].slice(0, maxEqualities);
}

export function checkField(resource: Resource, path: string): void {
  if (path === 'metadata.name' || path === 'metadata.namespace') return;
  const own = Object.keys(resource.selectableFields);
  if (own.includes(path)) return;
  if (own.length > 0 || resource.isCustom === true)
    throw badRequest(`field label not supported: ${path}`);
  throw badRequest(
    `"${path}" is not a known field selector: only "metadata.name", "metadata.namespace"`,
  );
}
