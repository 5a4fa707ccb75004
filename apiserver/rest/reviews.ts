// Handles virtual resources such as reviews. A POST returns the object with a status, and nothing
// is stored.
import {
  badRequest,
  methodNotSupported,
  notFound,
  formatAggregate,
} from '../apimachinery/api-error.ts';
import {
  isJsonObject,
  stringOrEmpty,
  type JsonObject,
  type KubeObject,
  type Json,
} from '../apimachinery/kube-object.ts';
import type { PolicyRule } from '../auth/authorization/authorizer.ts';
import { largeObjectBytes, yieldToEventLoop } from '../../runtime/scheduler/yield.ts';
import { formatTime } from '../apimachinery/time.ts';
import { fairnessKey, type UserInfo } from '../apimachinery/user-info.ts';
import { typeOf } from '../schema/compile-type.ts';
import { fillZeros } from '../schema/zero-values.ts';
import { reviewAccess } from './access-reviews.ts';
import { writeParameters } from './query-options.ts';
import { wipeMetadata } from './new-object.ts';
import { ownKind, readBody } from './read-body.ts';
import { type RestRequest, type RestReply, objectReply } from './rest-request.ts';
import type { RestDeps } from './rest-deps.ts';
import { bindPod } from './subresources/binding.ts';

type ReviewHandler = (
  deps: RestDeps,
  request: RestRequest,
  spec: JsonObject,
  metadata: JsonObject,
) => Promise<JsonObject>;

const reviewHandlers: Readonly<Record<string, ReviewHandler>> = {
  selfsubjectreviews: (_rest, request) => Promise.resolve({ userInfo: userJson(request.user) }),
  tokenreviews: reviewToken,
  selfsubjectaccessreviews: reviewAccess,
  subjectaccessreviews: reviewAccess,
  localsubjectaccessreviews: reviewAccess,
  selfsubjectrulesreviews: reviewRules,
};

export async function review(deps: RestDeps, request: RestRequest): Promise<RestReply> {
  const { resource, verb } = request;
  if (resource.plural === 'componentstatuses') return noComponents(deps, request);
  if (resource.group === 'metrics.k8s.io' && deps.simulation !== undefined)
    return deps.simulation.readMetrics(request);
  if (verb !== 'create') throw methodNotSupported(resource, verb);
  if (resource.plural === 'bindings') return bindPod(deps, request);
  const handler = reviewHandlers[resource.plural];
  if (handler === undefined) throw methodNotSupported(resource, verb);
  const { fieldValidation } = writeParameters(request.query, 'CreateOptions');
  const object = await readBody(deps, request, ownKind(resource), fieldValidation);
  const { resourceVersion } = object.metadata;
  wipeMetadata(object);
  if (resourceVersion !== undefined) object.metadata.resourceVersion = resourceVersion;
  const spec = isJsonObject(object['spec']) ? object['spec'] : {};
  const metadata: JsonObject = { ...object.metadata };
  const status = await handler(deps, request, spec, metadata);
  const statusType = typeOf(resource.schema, deps.types).map?.fields.get('status')?.type;
  if (statusType !== undefined) fillZeros(status, statusType);
  return reply({ ...object, ...responseOverrides(deps, resource.plural) }, status);
}

/** Returns overrides for the kinds whose response does not echo the request. */
function responseOverrides({ clock }: RestDeps, plural: string): Partial<KubeObject> {
  if (plural === 'selfsubjectrulesreviews') return { metadata: {}, spec: {} };
  if (plural !== 'selfsubjectreviews') return {};
  return { metadata: { creationTimestamp: formatTime(clock.now()) } };
}

function reply({ kind, apiVersion, metadata, ...rest }: KubeObject, status: JsonObject): RestReply {
  const object = { kind, apiVersion, metadata, ...rest, status };
  return objectReply(201, object);
}

/** ComponentStatus is deprecated upstream, and there are no components to report. */
async function noComponents(
  deps: RestDeps,
  { verb, resource, name = '' }: RestRequest,
): Promise<RestReply> {
  if (verb === 'get') throw notFound(resource, name);
  return { type: 'list', page: await deps.storage.for(resource).emptyList({ type: 'any' }) };
}

function userJson({ name, uid, groups, extra }: UserInfo): JsonObject {
  const extras = Object.entries(extra).map(([key, list]): [string, Json] => [key, [...list]]);
  return {
    username: name,
    ...(uid === '' ? {} : { uid }),
    groups: [...groups],
    ...(extras.length > 0 && { extra: Object.fromEntries(extras) }),
  };
}

async function reviewToken(
  deps: RestDeps,
  request: RestRequest,
  spec: JsonObject,
): Promise<JsonObject> {
  const token = stringOrEmpty(spec['token']);
  if (token === '') throw badRequest('token is required for TokenReview in authentication');
  const requested = Array.isArray(spec['audiences']) ? spec['audiences'].map(stringOrEmpty) : [];
  const { user, audiences, errors } = await deps.reviewToken(
    token,
    requested.length > 0 ? requested : undefined,
    fairnessKey(request.user),
  );
  if (user === undefined)
    return { user: {}, error: formatAggregate(['invalid bearer token', ...errors]) };
  // Keep the order of the request.
  const matching = requested.filter((one) => audiences.includes(one));
  return {
    authenticated: true,
    user: userJson(user),
    audiences: matching.length > 0 ? matching : [...audiences],
  };
}

async function reviewRules(
  deps: RestDeps,
  request: RestRequest,
  spec: JsonObject,
): Promise<JsonObject> {
  const namespace = stringOrEmpty(spec['namespace']);
  if (namespace === '') throw badRequest('no namespace on request');
  const { rules, missing, hasMore } = await deps.ruleResolver.rulesOf(request.user, namespace);
  const { shown: listed, length } = truncateRules(rules);
  const isTruncated = listed.length < rules.length;
  const note = isTruncated ? `only ${listed.length} of ${rules.length} rules are listed` : '';
  const error = [missing, note].filter((each) => each !== '').join(', ');
  if (length > largeObjectBytes) await yieldToEventLoop();
  const isNonResource = ({ nonResourceURLs }: PolicyRule): boolean => nonResourceURLs.length > 0;
  const resourceRules = listed.filter((rule) => !isNonResource(rule)).map(ruleJson);
  const nonResourceRules = listed.filter(isNonResource).map(ruleJson);
  // Yield again, because serializing the response is also expensive.
  if (length > largeObjectBytes) await yieldToEventLoop();
  return {
    resourceRules,
    nonResourceRules,
    incomplete: hasMore === true || isTruncated,
    ...(error !== '' && { evaluationError: error }),
  };
}

/**
 * A user who can write roles could otherwise cause a response of gigabytes. Any single role fits.
 */
const maxRulesLength = 2 * 1024 * 1024;
/** The JSON overhead of a rule and of each string in it. */
const [ruleLength, quotesLength] = [60, 3];

function truncateRules(rules: readonly PolicyRule[]) {
  let length = 0;
  for (const [index, rule] of rules.entries()) {
    const next = length + lengthOf(rule);
    if (next > maxRulesLength) return { shown: rules.slice(0, index), length };
    length = next;
  }
  return { shown: rules, length };
}

function lengthOf(rule: PolicyRule): number {
  let length = ruleLength;
  for (const field of ruleFields)
    for (const item of rule[field]) length += item.length + quotesLength;
  return length;
}

/** Omits empty lists. */
function ruleJson(rule: PolicyRule): JsonObject {
  const json: JsonObject = {};
  for (const field of ruleFields) if (rule[field].length > 0) json[field] = [...rule[field]];
  return json;
}

const ruleFields = ['verbs', 'apiGroups', 'resources', 'resourceNames', 'nonResourceURLs'] as const;
