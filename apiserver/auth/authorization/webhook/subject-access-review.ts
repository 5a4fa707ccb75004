// Builds the SubjectAccessReview spec that is sent to an authorization webhook.
import type { JsonObject } from '../../../apimachinery/kube-object.ts';
import type { FieldRequirement } from '../../../apimachinery/selectors/field-selector.ts';
import type { LabelRequirement } from '../../../apimachinery/selectors/label-selector-parser.ts';
import type { Attributes } from '../authorizer.ts';

/** Drops empty strings, like Go's `omitempty`. */
const omitEmpty = (fields: Readonly<Record<string, string>>): JsonObject =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== ''));

export function toSubjectAccessReviewSpec({ user, verb, resource, path }: Attributes): JsonObject {
  const { name, uid, groups, extra } = user;
  return {
    ...(resource === undefined
      ? { nonResourceAttributes: omitEmpty({ path, verb }) }
      : { resourceAttributes: toResourceAttributes(verb, resource) }),
    ...omitEmpty({ user: name }),
    ...(groups.length > 0 && { groups: [...groups] }),
    ...(Object.keys(extra).length > 0 && {
      extra: Object.fromEntries(Object.entries(extra).map(([key, list]) => [key, [...list]])),
    }),
    ...omitEmpty({ uid }),
  };
}

function toResourceAttributes(
  verb: string,
  attributes: Exclude<Attributes['resource'], undefined>,
): JsonObject {
  const { group, version, plural, subresource, namespace, name, selection } = attributes;
  const { fields = [], labels = [] } = selection?.() ?? {};
  const stringFields = { namespace, verb, group, version, resource: plural, subresource, name };
  const labelRequirements = labels.flatMap(labelRequirement);
  return {
    ...omitEmpty(stringFields),
    ...(fields.length > 0 && { fieldSelector: { requirements: fields.map(fieldRequirement) } }),
    ...(labelRequirements.length > 0 && { labelSelector: { requirements: labelRequirements } }),
  };
}

const fieldRequirement = ({ path, operator, value }: FieldRequirement): JsonObject => ({
  key: path,
  operator: operator === '=' ? 'In' : 'NotIn',
  values: [value],
});

/**
 * `>` and `<` have no equivalent. Dropping such a requirement is safe, because it only widens the
 * request that is authorized.
 */
const operators: Readonly<Partial<Record<LabelRequirement['operator'], string>>> = {
  '=': 'In',
  in: 'In',
  '!=': 'NotIn',
  notin: 'NotIn',
  exists: 'Exists',
  '!': 'DoesNotExist',
};

function labelRequirement({ key, operator, values }: LabelRequirement): JsonObject[] {
  const mapped = operators[operator];
  if (mapped === undefined) return [];
  return [{ key, operator: mapped, ...(values.length > 0 && { values: [...values] }) }];
}
