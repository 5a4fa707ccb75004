// Implements SubjectAccessReview, SelfSubjectAccessReview and LocalSubjectAccessReview: validates
// the spec and passes its attributes and selectors to the authorizer.
import type { Attributes } from '../auth/authorization/authorizer.js';
import type { Selection } from '../auth/authorization/request-selectors.js';
import { child, children, isSet, text, texts } from '../kinds/validation/field-accessors.js';
import {
  invalid,
  invalidObject,
  required,
  tooMany,
  type FieldError,
} from '../apimachinery/validation/field-error.js';
import { parseFieldSelector } from '../apimachinery/selectors/field-selector.js';
import { ownValue } from '../apimachinery/json/json.js';
import { isJsonObject, type JsonObject } from '../apimachinery/kube-object.js';
import {
  parseRequirements,
  type LabelOperator,
} from '../apimachinery/selectors/label-selector-parser.js';
import { validateRequirement } from '../apimachinery/selectors/label-selector.js';
import { askerOf, type UserInfo } from '../apimachinery/user-info.js';
import type { RestCall } from './rest-request.js';
import type { RestDeps } from './rest-deps.js';

const group = 'authorization.k8s.io';

export async function reviewAccess(
  rest: RestDeps,
  call: RestCall,
  spec: JsonObject,
  metadata: JsonObject,
): Promise<JsonObject> {
  const { plural } = call.resource;
  const isOwn = plural === 'selfsubjectaccessreviews';
  const isLocal = plural === 'localsubjectaccessreviews';
  const errors = [
    ...formErrors(spec, isOwn),
    ...metadataErrors(metadata, isLocal),
    ...(isLocal ? localErrors(call, spec) : []),
  ];
  if (errors.length > 0) throw invalidObject({ group, kind: '' }, '', errors);
  const { attributes, unread } = questionOf(spec, isOwn ? call.user : subjectOf(spec));
  // Queue under the requester, so that many reviews of a user do not delay that user's requests.
  const asker = askerOf(call.user);
  const decision = await rest.authorizer.authorize({ ...attributes, asker, waiter: call });
  const error = [decision.error ?? '', ...unread].filter((each) => each !== '').join('; ');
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

function formErrors(spec: JsonObject, isOwn: boolean): FieldError[] {
  const errors: FieldError[] = [];
  const { resourceAttributes: resource, nonResourceAttributes: path } = spec;
  if (isJsonObject(resource) && isJsonObject(path)) {
    const why = 'cannot be specified in combination with resourceAttributes';
    errors.push(invalid('spec.nonResourceAttributes', shownPath(path), why));
  }
  if (!isJsonObject(resource) && !isJsonObject(path)) {
    const why = 'exactly one of nonResourceAttributes or resourceAttributes must be specified';
    errors.push(invalid('spec.resourceAttributes', null, why));
  }
  if (!isOwn && text(spec, 'user') === '' && texts(spec, 'groups').length === 0)
    errors.push(invalid('spec.user', '', 'at least one of user or group must be specified'));
  const facts = factsIn(spec);
  if (facts > factsMax) errors.push(tooMany('spec.groups, spec.extra', facts, factsMax));
  if (!isJsonObject(resource)) return errors;
  for (const field of ['fieldSelector', 'labelSelector'])
    errors.push(...selectorErrors(child(resource, field), field));
  return errors;
}

/** Bounds the work per review. No real user has this many groups and extra values. */
const factsMax = 10_000;

const factsIn = (spec: JsonObject): number =>
  [spec['groups'], ...Object.values(child(spec, 'extra') ?? {})].reduce<number>(
    (sum, list) => sum + 1 + (Array.isArray(list) ? list.length : 0),
    -1,
  );

/** Bounds the work per selector, counting requirements and their values. */
const requirementsMax = 1_000;

function selectorErrors(selector: JsonObject | undefined, field: string): FieldError[] {
  if (selector === undefined) return [];
  const at = `spec.resourceAttributes.${field}`;
  const raw = text(selector, 'rawSelector');
  const requirements = children(selector, 'requirements');
  const size = requirements.reduce((sum, each) => sum + 1 + texts(each, 'values').length, 0);
  if (size > requirementsMax) return [tooMany(`${at}.requirements`, size, requirementsMax)];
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
  const key = text(requirement, 'key') === '' ? [required(`${at}.key`, 'must be specified')] : [];
  return [...key, ...errors.filter((each) => each.field === `${at}.values`)];
}

function localErrors({ namespace = '' }: RestCall, spec: JsonObject): FieldError[] {
  const errors: FieldError[] = [];
  const { resourceAttributes: resource, nonResourceAttributes: path } = spec;
  if (isJsonObject(resource) && text(resource, 'namespace') !== namespace) {
    const given = text(resource, 'namespace');
    const why = 'must match metadata.namespace';
    errors.push(invalid('spec.resourceAttributes.namespace', given, why));
  }
  if (isJsonObject(path)) {
    const why = 'disallowed on this kind of request';
    errors.push(invalid('spec.nonResourceAttributes', shownPath(path), why));
  }
  return errors;
}

/** Formats the attributes as kube-apiserver prints them. */
const shownPath = (path: JsonObject): JsonObject => ({
  Path: text(path, 'path'),
  Verb: text(path, 'verb'),
});

function subjectOf(spec: JsonObject): UserInfo {
  const extra = Object.entries(child(spec, 'extra') ?? {}).map(([key]) => [
    key,
    texts(spec, 'extra', key),
  ]);
  return {
    name: text(spec, 'user'),
    uid: text(spec, 'uid'),
    groups: texts(spec, 'groups'),
    // Safe because each entry pairs a key with a string array.
    extra: Object.fromEntries(extra) as UserInfo['extra'],
  };
}

interface Question {
  readonly attributes: Attributes;
  /** Errors for unparsable selectors. They are ignored, which makes the review broader. */
  readonly unread: readonly string[];
}

function questionOf(spec: JsonObject, user: UserInfo): Question {
  const path = child(spec, 'nonResourceAttributes');
  if (path !== undefined) {
    const [verb, url] = [text(path, 'verb'), text(path, 'path')];
    return { attributes: { user, verb, resource: undefined, path: url }, unread: [] };
  }
  const asked = child(spec, 'resourceAttributes');
  const fields = readSelector(asked, 'fieldSelector', readFields, fieldsOf);
  const labels = readSelector(asked, 'labelSelector', parseRequirements, labelsOf);
  const selection: Selection = { fields: fields.found, labels: labels.found };
  const isNarrowed = isSet(asked, 'fieldSelector') || isSet(asked, 'labelSelector');
  const resource = {
    group: text(asked, 'group'),
    version: text(asked, 'version') || '*',
    plural: text(asked, 'resource'),
    subresource: text(asked, 'subresource'),
    namespace: text(asked, 'namespace'),
    name: text(asked, 'name'),
    selection: isNarrowed ? () => selection : undefined,
  };
  const attributes = { user, verb: text(asked, 'verb'), resource, path: '' };
  return { attributes, unread: [...fields.unread, ...labels.unread] };
}

type Requirements<T> = (T | undefined)[];

function readSelector<T>(
  asked: JsonObject | undefined,
  field: string,
  parse: (raw: string) => readonly T[],
  requirementOf: (requirement: JsonObject) => T | undefined,
): { readonly found: readonly T[]; readonly unread: readonly string[] } {
  const selector = child(asked, field);
  let all: Requirements<T> = children(selector, 'requirements').map(requirementOf);
  try {
    if (all.length === 0) all = [...parse(text(selector, 'rawSelector'))];
  } catch {
    all = [undefined];
  }
  const found = all.filter((each) => each !== undefined);
  if (found.length === all.length) return { found, unread: [] };
  const how = found.length > 0 ? 'partially ignored' : 'ignored';
  return { found, unread: [`spec.resourceAttributes.${field} ${how} due to parse error`] };
}

const readFields = (raw: string): Selection['fields'] => parseFieldSelector(raw).requirements;

const fieldOperators: Readonly<Record<string, '=' | '!='>> = { In: '=', NotIn: '!=' };

/** A field requirement must have exactly one value. */
function fieldsOf(requirement: JsonObject): Selection['fields'][number] | undefined {
  const operator = ownValue(fieldOperators, text(requirement, 'operator'));
  const [value, ...others] = texts(requirement, 'values');
  return operator === undefined || value === undefined || others.length > 0
    ? undefined
    : { path: text(requirement, 'key'), operator, value };
}

const labelOperators: Readonly<Record<string, LabelOperator>> = {
  In: 'in',
  NotIn: 'notin',
  Exists: 'exists',
  DoesNotExist: '!',
};

function labelsOf(requirement: JsonObject): Selection['labels'][number] | undefined {
  const operator = ownValue(labelOperators, text(requirement, 'operator'));
  if (operator === undefined) return undefined;
  return { key: text(requirement, 'key'), operator, values: texts(requirement, 'values') };
}
