// Evaluates the selectors of a read on cached objects, as the API server would on stored ones.
import { valueAt } from '../../apiserver/apimachinery/field-accessors.ts';
import type { Selectors } from '../../apiserver/apimachinery/local-client-types.ts';
import { parseFieldSelector } from '../../apiserver/apimachinery/selectors/field-selector.ts';
import { createLabelMatcher } from '../../apiserver/apimachinery/selectors/label-matcher.ts';
import {
  parseRequirements,
  type LabelRequirement,
} from '../../apiserver/apimachinery/selectors/label-selector-parser.ts';
import type { CachedObject, Collection } from './shared-informers.ts';

/** The selectable fields of built-in kinds that are not simply the text at their path. */
const specialFields: Readonly<
  Partial<Record<string, { readonly path?: string; readonly whenUnset?: string }>>
> = {
  'v1 Event source': { path: 'source.component' },
  'v1 Node spec.unschedulable': { whenUnset: 'false' },
  'v1 Pod spec.hostNetwork': { whenUnset: 'false' },
  'v1 ReplicationController status.replicas': { whenUnset: '0' },
  'apps/v1 ReplicaSet status.replicas': { whenUnset: '0' },
  'batch/v1 Job status.successful': { path: 'status.succeeded', whenUnset: '0' },
};

export const hasSameSelectors = (a: Selectors, b: Selectors): boolean =>
  (a.labelSelector ?? '') === (b.labelSelector ?? '') &&
  (a.fieldSelector ?? '') === (b.fieldSelector ?? '');

/** @throws ApiError if a selector is invalid. */
export function createMatcher(read: Collection): (object: CachedObject) => boolean {
  const matchesLabels = createLabelMatcher(labelRequirementsOf(read));
  const { requirements } = parseFieldSelector(read.fieldSelector ?? '');
  const fieldMatchers = requirements.map(({ path: field, operator, value }) => {
    const { path = field, whenUnset = '' } =
      specialFields[`${read.apiVersion} ${read.kind} ${field}`] ?? {};
    const segments = path.split('.');
    return (object: CachedObject): boolean => {
      const found = valueAt(object, segments);
      const text = found === undefined || typeof found === 'object' ? whenUnset : String(found);
      return (text === value) === (operator === '=');
    };
  });
  return (object) =>
    matchesLabels(object.metadata.labels ?? {}) &&
    fieldMatchers.every((matches) => matches(object));
}

/** Returns true only if every object that `read` selects is also selected by `watched`. */
export function isNarrower(read: Selectors, watched: Selectors): boolean {
  return [labelRequirementsOf, fieldRequirementsOf].every((requirementsOf) => {
    const given = requirementsOf(read);
    return requirementsOf(watched).every((needed) => given.some((it) => implies(it, needed)));
  });
}

function implies(given: LabelRequirement, needed: LabelRequirement): boolean {
  const { key, operator, values } = given;
  if (key !== needed.key) return false;
  if (operator !== '=' && operator !== 'in')
    return operator === needed.operator && values.join() === needed.values.join();
  const matches = createLabelMatcher([needed]);
  return values.every((value) => matches({ [key]: value }));
}

const labelRequirementsOf = ({ labelSelector = '' }: Selectors): LabelRequirement[] =>
  labelSelector.trim() === '' ? [] : parseRequirements(labelSelector);

const fieldRequirementsOf = ({ fieldSelector = '' }: Selectors): LabelRequirement[] =>
  parseFieldSelector(fieldSelector).requirements.map(({ path, operator, value }) => ({
    key: path,
    operator,
    values: [value],
  }));
