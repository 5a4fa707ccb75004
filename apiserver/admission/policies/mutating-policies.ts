// The MutatingAdmissionPolicy plugin. Mutates objects with CEL expressions that return an
// ApplyConfiguration or a JSON Patch.
import { Failure } from '../../cel/interpreter/error-value.js';
import { jsonOf } from '../../cel/schema/cel-to-json.js';
import { ApiError, forbidden, internalError } from '../../apimachinery/api-error.js';
import { cloneJson } from '../../apimachinery/json/json.js';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
} from '../../apimachinery/kube-object.js';
import type { Type } from '../../apimachinery/compiled-type.js';
import { typeErrors } from '../../patch/managed-fields/type-errors.js';
import { mergeValues } from '../../patch/managed-fields/merge-values.js';
import { applyJsonPatch, isFailedTest } from '../../patch/json-patch.js';
import type { Resource } from '../../kinds/resource.js';
import { inLaterTurns } from '../../../runtime/scheduler/yield.js';
import { shownName, type AdmissionPlugin, type AdmissionRequest } from '../chain.js';
import { inVersion } from '../conversion.js';
import type { Editions } from '../reinvocation.js';
import { holdConditions } from '../match-conditions.js';
import { replaceMembers } from '../replace-members.js';
import { refuseAtomicParts } from './atomic-fields.js';
import {
  boundPolicies,
  invocationsOf,
  isExempt,
  requestValues,
  shownObjects,
  whenBound,
  withParam,
  type Bound,
  type BoundPolicies,
  type Invocation,
  type PolicyGround,
} from './binding-dispatcher.js';
import type { Values } from '../cel-evaluation.js';
import { Evaluation } from './evaluation.js';
import type { Problem } from './params.js';
import type { MutatingPolicy, PolicyMutation } from './policy.js';

export interface MutatingParts extends BoundPolicies<MutatingPolicy> {
  readonly ground: PolicyGround;
  /** Returns the schema type of `kind`, which is the kind of the resource or of a subresource. */
  readonly typeOf: (resource: Resource, kind: string) => Type;
  /** Prunes unknown fields and applies defaults, as if a client had sent the object. */
  readonly refit: (resource: Resource, value: JsonObject) => KubeObject;
}

const pluginName = 'MutatingAdmissionPolicy';

export const mutatingPolicies = (parts: MutatingParts): AdmissionPlugin => ({
  name: pluginName,
  mutate: (request, editions) =>
    isExempt(request.resource)
      ? undefined
      : whenBound(parts, () => mutate(parts, request, editions)),
});

/**
 * Policies and params are selected before the first mutation. Match conditions see the mutations
 * made so far.
 */
async function mutate(
  parts: MutatingParts,
  request: AdmissionRequest,
  editions: Editions,
): Promise<void> {
  await editions.startAsking(request.object);
  const invocations: Invocation<MutatingPolicy>[] = [];
  for (const bound of await boundPolicies(parts)) {
    const found = await invocationsOf(bound, request, parts.ground);
    if ('why' in found) refuseSetUp(bound, request, found);
    else for (const invocation of found) invocations.push(invocation);
  }
  for (const invocation of invocations) {
    const who = nameOf(invocation);
    if (!editions.isDue(who) || !(await isWanted(parts, invocation, request))) continue;
    // Record the generation before mutating, so that a policy's own change also reinvokes it.
    if (invocation.policy.isReinvoked) editions.remember(who);
    if (await mutateBy(parts, invocation, request)) editions.add();
  }
}

/** Identifies a combination of policy, binding and param across both admission passes. */
function nameOf({ policy, binding, param }: Invocation<MutatingPolicy>): string {
  const { namespace = '', name = '' } = param?.metadata ?? {};
  return JSON.stringify([policy.name, binding.name, namespace, name]);
}

function refuseSetUp(
  bound: Bound<MutatingPolicy>,
  request: AdmissionRequest,
  { why, of }: Problem,
): void {
  const { policy } = bound;
  const who = of === 'policy' ? `policy ${JSON.stringify(policy.name)}` : named(bound);
  refuse(policy, request, `${who} denied request: ${why}`, 'Forbidden');
}

const named = ({ policy, binding }: Bound<MutatingPolicy>): string =>
  `policy '${policy.name}' with binding '${binding.name}'`;

function refuseBroken(
  invocation: Bound<MutatingPolicy>,
  request: AdmissionRequest,
  why: string,
): void {
  refuse(invocation.policy, request, `${named(invocation)} denied request: ${why}`, 'Invalid');
}

/** Throws unless the policy's failurePolicy is Ignore. */
function refuse(
  { mustHold }: MutatingPolicy,
  request: AdmissionRequest,
  message: string,
  reason: 'Forbidden' | 'Invalid',
): void {
  if (!mustHold) return;
  const causes = [{ message }];
  const { details } = forbidden(request.resource, shownName(request), '', causes);
  throw new ApiError(403, reason, message, { ...(details && { details }) });
}

interface Shown {
  readonly object: KubeObject | undefined;
  readonly values: Values;
}

/** Returns undefined if version conversion fails and the failurePolicy is Ignore. */
async function shownTo(
  { ground }: MutatingParts,
  invocation: Invocation<MutatingPolicy>,
  request: AdmissionRequest,
): Promise<Shown | undefined> {
  const { resource } = invocation;
  const objects = await shownObjects(request, resource);
  if (objects instanceof Failure) {
    const why = `failed to configure policy: ${objects.message}`;
    refuseSetUp(invocation, request, { why, of: 'policy' });
    return undefined;
  }
  const values = await requestValues(ground, request, resource, objects);
  return { object: objects.object, values: withParam(values, invocation) };
}

async function isWanted(
  parts: MutatingParts,
  invocation: Invocation<MutatingPolicy>,
  request: AdmissionRequest,
): Promise<boolean> {
  const { conditions } = invocation.policy;
  if (conditions.length === 0) return true;
  const shown = await shownTo(parts, invocation, request);
  if (shown === undefined) return false;
  const holds = await holdConditions(conditions, shown.values, request.signal);
  if (typeof holds === 'boolean') return holds;
  refuseBroken(invocation, request, holds);
  return false;
}

/**
 * Applies the policy's mutations in order, each to the previous result. Returns true if any was
 * applied.
 */
async function mutateBy(
  parts: MutatingParts,
  invocation: Invocation<MutatingPolicy>,
  request: AdmissionRequest,
): Promise<boolean> {
  const { policy, resource } = invocation;
  let isChanged = false;
  for (const mutation of policy.mutations) {
    const shown = await shownTo(parts, invocation, request);
    if (shown === undefined) return isChanged;
    const evaluation = new Evaluation(policy.variables, shown.values, request.signal);
    const result = await evaluation.run(mutation.program);
    const made = result instanceof Failure ? result : jsonOf(result);
    const problem =
      made instanceof Failure
        ? `expression '${mutation.expression}' resulted in error: ${made.message}`
        : await change(parts, request, { resource, object: shown.object }, mutation, made);
    if (problem === undefined) isChanged = true;
    else refuseBroken(invocation, request, problem);
  }
  return isChanged;
}

/** Applies one mutation to the request's object. Returns an error message if that fails. */
async function change(
  parts: MutatingParts,
  { object, resource, user }: AdmissionRequest,
  { resource: asked, object: current }: Pick<AdmissionRequest, 'resource' | 'object'>,
  { isPatch }: PolicyMutation,
  made: Json,
): Promise<string | undefined> {
  if (object === undefined || current === undefined) return undefined;
  try {
    const changed = isPatch
      ? await inLaterTurns(applyJsonPatch(current, made))
      : merged(parts.typeOf(asked, current.kind), current, made, asked !== resource);
    if (!isJsonObject(changed)) return 'the result is not an object';
    const fitted = isPatch ? refitted(parts, asked, changed) : parts.refit(asked, changed);
    replaceMembers(object, await inVersion(fitted, asked, resource, { user }));
    return undefined;
  } catch (error) {
    if (isFailedTest(error)) return undefined;
    if (error instanceof Unfit) throw internalError(error.message, error);
    const { message, cause } = error instanceof Error ? error : new Error(String(error));
    const why = cause instanceof Error ? cause.message : message;
    return `${isPatch ? 'JSON Patch' : 'error applying patch'}: ${why}`;
  }
}

/**
 * A patch produced an object that cannot be decoded. This fails the request under any
 * failurePolicy.
 */
class Unfit extends Error {}

function refitted({ refit }: MutatingParts, asked: Resource, changed: JsonObject): KubeObject {
  try {
    return refit(asked, changed);
  } catch (error) {
    throw new Unfit(error instanceof Error ? error.message : String(error), { cause: error });
  }
}

/**
 * Merges an ApplyConfiguration. A converted object may have fields that its schema lacks, in which
 * case Kubernetes rejects the merge.
 */
function merged(type: Type, object: KubeObject, made: Json, isForeign: boolean): Json | undefined {
  if (isForeign) refuseUntyped('original', type, object);
  const { apiVersion, kind } = object;
  const applied = isJsonObject(made) ? { ...made, apiVersion, kind } : made;
  refuseUntyped('patch', type, applied);
  refuseAtomicParts(type, applied);
  return mergeValues(type, cloneJson(object), applied);
}

function refuseUntyped(what: 'original' | 'patch', type: Type, value: Json): void {
  const [problem] = typeErrors(type, value);
  if (problem !== undefined)
    throw new Error(`failed to convert ${what} object to typed object: ${problem}`);
}
