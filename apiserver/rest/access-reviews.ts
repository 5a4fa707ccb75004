// Implements SubjectAccessReview, SelfSubjectAccessReview and LocalSubjectAccessReview: validates
// the spec and passes its attributes and selectors to the authorizer.
import type { Attributes } from '../auth/authorization/authorizer.ts';
import type { RequestSelectors } from '../auth/authorization/request-selectors.ts';
import {
  getObject,
  getObjects,
  isSet,
  getString,
  getStrings,
} from '../apimachinery/field-accessors.ts';
import {
  invalid,
  invalidObject,
  required,
  tooMany,
  type FieldError,
} from '../apimachinery/validation/field-error.ts';
import { parseFieldSelector } from '../apimachinery/selectors/field-selector.ts';
import { ownValue } from '../apimachinery/json/json.ts';
import { isJsonObject, type JsonObject } from '../apimachinery/kube-object.ts';
import {
  parseRequirements,
  type LabelOperator,
} from '../apimachinery/selectors/label-selector-parser.ts';
import { validateRequirement } from '../apimachinery/selectors/label-selector.ts';
import { fairnessKey, type UserInfo } from '../apimachinery/user-info.ts';
import type { RestRequest } from './rest-request.ts';
import type { RestDeps } from './rest-deps.ts';
import type { Release } from '../releases/release.ts';

const group = 'authorization.k8s.io';

export async function reviewAccess(
  deps: RestDeps,
  request: RestRequest,
  spec: JsonObject,
  metadata: JsonObject,
): Promise<JsonObject> {
  const { plural } = request.resource;
  const isSelf = plural === 'selfsubjectaccessreviews';
  const isLocal = plural === 'localsubjectaccessreviews';
  const errors = [
    ...specErrors(spec, isSelf, deps.release),
    ...metadataErrors(metadata, isLocal),
    ...(isLocal ? localErrors(request, spec) : []),
  ];
  if (errors.length > 0) throw invalidObject({ group, kind: '' }, '', errors);
  const { attributes, parseErrors } = parseReview(spec, isSelf ? request.user : subjectOf(spec));
  // Queue under the requester, so that many reviews of a user do not delay that user's requests.
  const decision = await deps.authorizer.authorize({
    ...attributes,
    fairnessKey: fairnessKey(request.user),
    waiter: request,
  });
  const error = [decision.error ?? '', ...parseErrors].filter((each) => each !== '').join('; ');
  return {
    allowed: decision.allowed,
    ...(!decision.allowed && decision.isFinal === true && { denied: true }),
    ...(decision.reason !== '' && { reason: decision.reason }),
    ...(error !== '' && { evaluationError: error }),
  };
}

/** Reviews are not persisted, so their metadata must be empty. */
function metadataErrors(metadata: JsonObject, isLocal: boolean): FieldError[] {
  const allowed = isLocal ? ['managedFields', 'namespace'] : ['managedFields'];
  const isEmpty = Object.keys(metadata).every(
    (field) => allowed.includes(field) || !isSet(metadata, field),
  );
  const why = isLocal ? 'must be empty except for namespace' : 'must be empty';
  return isEmpty ? [] : [invalid('metadata', metadata, why)];
}

function specErrors(spec: JsonObject, isSelf: boolean, release: Release): FieldError[] {
  const errors: FieldError[] = [];
  const { resourceAttributes: resource, nonResourceAttributes: path } = spec;
  const exactlyOne = 'exactly one of nonResourceAttributes or resourceAttributes must be specified';
  if (isJsonObject(resource) && isJsonObject(path)) {
    const why = 'cannot be specified in combination with resourceAttributes';
    errors.push(
      release.hasRule(37)
        ? invalid('spec', formatNonResource(path), exactlyOne)
        : invalid('spec.nonResourceAttributes', formatNonResource(path), why),
    );
  }
  if (!isJsonObject(resource) && !isJsonObject(path))
    errors.push(
      invalid(release.hasRule(37) ? 'spec' : 'spec.resourceAttributes', null, exactlyOne),
    );
  if (!isSelf && getString(spec, 'user') === '' && getStrings(spec, 'groups').length === 0)
    errors.push(invalid('spec.user', '', 'at least one of user or group must be specified'));
  const count = countGroupsAndExtras(spec);
  if (count > maxGroupsAndExtras)
    errors.push(tooMany('spec.groups, spec.extra', count, maxGroupsAndExtras));
  if (!isJsonObject(resource)) return errors;
  for (const field of ['fieldSelector', 'labelSelector'])
    errors.push(...selectorErrors(getObject(resource, field), field));
  return errors;
}

/** Bounds the work per review. No real user has this many groups and extra values. */
const maxGroupsAndExtras = 10_000;

/** Counts the groups, the extra keys and their values. The -1 is because `groups` is no key. */
const countGroupsAndExtras = (spec: JsonObject): number =>
  [spec['groups'], ...Object.values(getObject(spec, 'extra') ?? {})].reduce<number>(
    (sum, list) => sum + 1 + (Array.isArray(list) ? list.length : 0),
    -1,
  );

/** Bounds the work per selector, counting requirements and their values. */
const maxRequirements = 1_000;

function selectorErrors(selector: JsonObject | undefined, field: string): FieldError[] {
  if (selector === undefined) return [];
  const at = `spec.resourceAttributes.${field}`;
  const raw = getString(selector, 'rawSelector');
  const requirements = getObjects(selector, 'requirements');
  const size = requirements.reduce((sum, each) => sum + 1 + getStrings(each, 'values').length, 0);
  if (size > maxRequirements) return [tooMany(`${at}.requirements`, size, maxRequirements)];
  const errors: FieldError[] = [];
  if (raw !== '' && requirements.length > 0)
    errors.push(
      invalid(`${at}.rawSelector`, raw, 'may not specified at the same time as requirements'),
    );
  if (raw === '' && requirements.length === 0) {
    const why = `when ${at} is specified, requirements or rawSelector is required`;
    errors.push(required(`${at}.requirements`, why));
  }
  for (const [index, each] of requirements.entries())
    errors.push(...requirementErrors(each, field, `${at}.requirements[${index}]`));
  return errors;
}

/** Unknown operators are allowed, for newer clients. Field keys and values have no format. */
function requirementErrors(requirement: JsonObject, field: string, at: string): FieldError[] {
  const errors = validateRequirement(requirement, at).filter(
    (each) => each.field !== `${at}.operator`,
  );
  if (field === 'labelSelector') return errors;
  const key =
    getString(requirement, 'key') === '' ? [required(`${at}.key`, 'must be specified')] : [];
  return [...key, ...errors.filter((each) => each.field === `${at}.values`)];
}

function localErrors({ namespace = '' }: RestRequest, spec: JsonObject): FieldError[] {
  const errors: FieldError[] = [];
  const { resourceAttributes: resource, nonResourceAttributes: path } = spec;
  if (isJsonObject(resource) && getString(resource, 'namespace') !== namespace) {
    const requested = getString(resource, 'namespace');
    const why = 'must match metadata.namespace';
    errors.push(invalid('spec.resourceAttributes.namespace', requested, why));
  }
  if (isJsonObject(path)) {
    const why = 'disallowed on this kind of request';
    errors.push(invalid('spec.nonResourceAttributes', formatNonResource(path), why));
  }
  return errors;
}

/** Formats the attributes as kube-apiserver prints them. */
const formatNonResource = (path: JsonObject): JsonObject => ({
  Path: getString(path, 'path'),
  Verb: getString(path, 'verb'),
});

function subjectOf(spec: JsonObject): UserInfo {
  const extra = Object.entries(getObject(spec, 'extra') ?? {}).map(([key]) => [
    key,
    getStrings(spec, 'extra', key),
  ]);
  return {
    name: getString(spec, 'user'),
    uid: getString(spec, 'uid'),
    groups: getStrings(spec, 'groups'),
    // Safe because each entry pairs a key with a string array.
    extra: Object.fromEntries(extra) as UserInfo['extra'],
  };
}

interface ParsedReview {
  readonly attributes: Attributes;
  /** Errors for unparsable selectors. They are ignored, which makes the review broader. */
  readonly parseErrors: readonly string[];
}

function parseReview(spec: JsonObject, user: UserInfo): ParsedReview {
  const path = getObject(spec, 'nonResourceAttributes');
  if (path !== undefined) {
    const [verb, url] = [getString(path, 'verb'), getString(path, 'path')];
    return { attributes: { user, verb, resource: undefined, path: url }, parseErrors: [] };
  }
  const resourceSpec = getObject(spec, 'resourceAttributes');
  const fields = readSelector(resourceSpec, 'fieldSelector', readFields, fieldsOf);
  const labels = readSelector(resourceSpec, 'labelSelector', parseRequirements, labelsOf);
  const selection: RequestSelectors = { fields: fields.found, labels: labels.found };
  const isNarrowed = isSet(resourceSpec, 'fieldSelector') || isSet(resourceSpec, 'labelSelector');
  const resource = {
    group: getString(resourceSpec, 'group'),
    version: getString(resourceSpec, 'version') || '*',
    plural: getString(resourceSpec, 'resource'),
    subresource: getString(resourceSpec, 'subresource'),
    namespace: getString(resourceSpec, 'namespace'),
    name: getString(resourceSpec, 'name'),
    selection: isNarrowed ? () => selection : undefined,
  };
  const attributes = { user, verb: getString(resourceSpec, 'verb'), resource, path: '' };
  return { attributes, parseErrors: [...fields.parseErrors, ...labels.parseErrors] };
}

type Requirements<T> = (T | undefined)[];

function readSelector<T>(
  resourceSpec: JsonObject | undefined,
  field: string,
  parse: (raw: string) => readonly T[],
  requirementOf: (requirement: JsonObject) => T | undefined,
): { readonly found: readonly T[]; readonly parseErrors: readonly string[] } {
  const selector = getObject(resourceSpec, field);
  let all: Requirements<T> = getObjects(selector, 'requirements').map(requirementOf);
  try {
    if (all.length === 0) all = [...parse(getString(selector, 'rawSelector'))];
  } catch {
    // Undefined stands for a requirement that cannot be parsed.
    all = [undefined];
  }
  const found = all.filter((each) => each !== undefined);
  if (found.length === all.length) return { found, parseErrors: [] };
  const how = found.length > 0 ? 'partially ignored' : 'ignored';
  return { found, parseErrors: [`spec.resourceAttributes.${field} ${how} due to parse error`] };
}

const readFields = (raw: string): RequestSelectors['fields'] =>
  parseFieldSelector(raw).requirements;

const fieldOperators: Readonly<Record<string, '=' | '!='>> = { In: '=', NotIn: '!=' };

/** A field requirement must have exactly one value. */
function fieldsOf(requirement: JsonObject): RequestSelectors['fields'][number] | undefined {
  const operator = ownValue(fieldOperators, getString(requirement, 'operator'));
  const [value, ...others] = getStrings(requirement, 'values');
  return operator === undefined || value === undefined || others.length > 0
    ? undefined
    : { path: getString(requirement, 'key'), operator, value };
}

const labelOperators: Readonly<Record<string, LabelOperator>> = {
  In: 'in',
  NotIn: 'notin',
  Exists: 'exists',
  DoesNotExist: '!',
};

function labelsOf(requirement: JsonObject): RequestSelectors['labels'][number] | undefined {
  const operator = ownValue(labelOperators, getString(requirement, 'operator'));
  if (operator === undefined) return undefined;
  return {
    key: getString(requirement, 'key'),
    operator,
    values: getStrings(requirement, 'values'),
  };
}
