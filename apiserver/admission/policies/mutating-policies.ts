// The MutatingAdmissionPolicy plugin. Mutates objects with CEL expressions that return an
// ApplyConfiguration or a JSON Patch.
import { errorMessage } from '../../../runtime/text/error-message.ts';
import { CelError } from '../../cel/interpreter/values.ts';
import { celToJson } from '../../cel/schema/cel-to-json.ts';
import { ApiError, internalError } from '../../apimachinery/api-error.ts';
import { cloneJson } from '../../apimachinery/json/json.ts';
import {
  isJsonObject,
  parseApiVersion,
  type Json,
  type JsonObject,
  type KubeObject,
} from '../../apimachinery/kube-object.ts';
import type { Type } from '../../apimachinery/compiled-type.ts';
import { typeErrors } from '../../patch/managed-fields/type-errors.ts';
import { mergeValues } from '../../patch/managed-fields/merge-values.ts';
import { applyJsonPatch, isFailedTest } from '../../patch/json-patch.ts';
import type { Resource } from '../../kinds/resource.ts';
import { runIncrementally } from '../../../runtime/scheduler/yield.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../chain.ts';
import { convertForAdmission } from '../conversion.ts';
import type { ReinvocationContext } from '../reinvocation.ts';
import { evaluateMatchConditions } from '../match-conditions.ts';
import { replaceFields, admissionForbidden } from '../plugin-helpers.ts';
import { rejectAtomicFields } from './atomic-fields.ts';
import {
  listBoundPolicies,
  resolveInvocations,
  isExempt,
  buildPolicyVariables,
  toVersionedObjects,
  runIfBound,
  withParam,
  type BoundPolicy,
  type PolicySource,
  type Invocation,
  type PolicyDeps,
} from './binding-dispatcher.ts';
import type { CelVariables } from '../cel-evaluation.ts';
import { PolicyEvaluation } from './evaluation.ts';
import type { PolicyConfigError } from './params.ts';
import type { MutatingPolicy, PolicyMutation } from './policy.ts';

export interface MutatingPolicyDeps extends PolicySource<MutatingPolicy> {
  readonly policyDeps: PolicyDeps;
  /** Returns the schema type of `kind`, which is the kind of the resource or of a subresource. */
  readonly typeOf: (resource: Resource, kind: string) => Type;
  /** Prunes unknown fields and applies defaults, as if a client had sent the object. */
  readonly pruneAndDefault: (resource: Resource, value: JsonObject) => KubeObject;
}

const pluginName = 'MutatingAdmissionPolicy';

export const mutatingPolicies = (deps: MutatingPolicyDeps): AdmissionPlugin => ({
  name: pluginName,
  evaluatesPolicies: true,
  mutate: (request, reinvocation) =>
    isExempt(request.resource)
      ? undefined
      : runIfBound(deps, () => mutate(deps, request, reinvocation)),
});

/**
 * Policies and params are selected before the first mutation. Match conditions see the mutations
 * made so far.
 */
async function mutate(
  deps: MutatingPolicyDeps,
  request: AdmissionRequest,
  reinvocation: ReinvocationContext,
): Promise<void> {
  await reinvocation.beginPlugin(request.object);
  const invocations: Invocation<MutatingPolicy>[] = [];
  for (const bound of await listBoundPolicies(deps)) {
    const found = await resolveInvocations(bound, request, deps.policyDeps);
    if ('misconfigured' in found) failOnConfigError(bound, request, found);
    else for (const invocation of found) invocations.push(invocation);
  }
  for (const invocation of invocations) {
    const key = invocationKey(invocation);
    if (!reinvocation.shouldInvoke(key) || !(await matchesConditions(deps, invocation, request)))
      continue;
    // Record the generation before mutating, so that a policy's own change also reinvokes it.
    if (invocation.policy.isReinvoked) reinvocation.markReinvocable(key);
    if (await applyPolicy(deps, invocation, request)) reinvocation.recordMutation();
  }
}

/** Identifies a combination of policy, binding and param across both admission passes. */
function invocationKey({ policy, binding, param }: Invocation<MutatingPolicy>): string {
  const { namespace = '', name = '' } = param?.metadata ?? {};
  return JSON.stringify([policy.name, binding.name, namespace, name]);
}

function failOnConfigError(
  bound: BoundPolicy<MutatingPolicy>,
  request: AdmissionRequest,
  { detail, misconfigured }: PolicyConfigError,
): void {
  const { policy } = bound;
  const subject =
    misconfigured === 'policy' ? `policy ${JSON.stringify(policy.name)}` : describeBinding(bound);
  applyFailurePolicy(policy, request, `${subject} denied request: ${detail}`, 'Forbidden');
}

const describeBinding = ({ policy, binding }: BoundPolicy<MutatingPolicy>): string =>
  `policy '${policy.name}' with binding '${binding.name}'`;

function failOnEvaluationError(
  invocation: BoundPolicy<MutatingPolicy>,
  request: AdmissionRequest,
  detail: string,
): void {
  const message = `${describeBinding(invocation)} denied request: ${detail}`;
  applyFailurePolicy(invocation.policy, request, message, 'Invalid');
}

/** Throws unless the policy's failurePolicy is Ignore. */
function applyFailurePolicy(
  { failsClosed }: MutatingPolicy,
  request: AdmissionRequest,
  message: string,
  reason: 'Forbidden' | 'Invalid',
): void {
  if (!failsClosed) return;
  const { details } = admissionForbidden(request, '', [{ message }]);
  throw new ApiError(403, reason, message, { ...(details && { details }) });
}

interface PolicyInputs {
  readonly object: KubeObject | undefined;
  readonly values: CelVariables;
}

/** Returns undefined if version conversion fails and the failurePolicy is Ignore. */
async function buildInputs(
  { policyDeps }: MutatingPolicyDeps,
  invocation: Invocation<MutatingPolicy>,
  request: AdmissionRequest,
): Promise<PolicyInputs | undefined> {
  const { resource } = invocation;
  const objects = await toVersionedObjects(request, resource);
  if (objects instanceof CelError) {
    const detail = `failed to configure policy: ${objects.message}`;
    failOnConfigError(invocation, request, { detail, misconfigured: 'policy' });
    return undefined;
  }
  const values = await buildPolicyVariables(policyDeps, request, resource, objects);
  return { object: objects.object, values: withParam(values, invocation) };
}

async function matchesConditions(
  deps: MutatingPolicyDeps,
  invocation: Invocation<MutatingPolicy>,
  request: AdmissionRequest,
): Promise<boolean> {
  const { conditions } = invocation.policy;
  if (conditions.length === 0) return true;
  const inputs = await buildInputs(deps, invocation, request);
  if (inputs === undefined) return false;
  const matches = await evaluateMatchConditions(
    conditions,
    inputs.values,
    request,
    invocation.resource,
  );
  if (typeof matches === 'boolean') return matches;
  failOnEvaluationError(invocation, request, matches);
  return false;
}

/**
 * Applies the policy's mutations in order, each to the previous result. Returns true if any was
 * applied.
 */
async function applyPolicy(
  deps: MutatingPolicyDeps,
  invocation: Invocation<MutatingPolicy>,
  request: AdmissionRequest,
): Promise<boolean> {
  const { policy, resource } = invocation;
  let isChanged = false;
  for (const mutation of policy.mutations) {
    const inputs = await buildInputs(deps, invocation, request);
    if (inputs === undefined) return isChanged;
    const evaluation = new PolicyEvaluation(policy.variables, inputs.values, request.signal);
    const result = await evaluation.run(mutation.program);
    const patch = result instanceof CelError ? result : celToJson(result);
    const problem =
      patch instanceof CelError
        ? `expression '${mutation.expression}' resulted in error: ${patch.message}`
        : await applyMutation(deps, request, { resource, object: inputs.object }, mutation, patch);
    if (problem === undefined) isChanged = true;
    else failOnEvaluationError(invocation, request, problem);
  }
  return isChanged;
}

/** Applies one mutation to the request's object. Returns an error message if that fails. */
async function applyMutation(
  deps: MutatingPolicyDeps,
  { object, resource, user }: AdmissionRequest,
  { resource: matched, object: current }: Pick<AdmissionRequest, 'resource' | 'object'>,
  { isPatch }: PolicyMutation,
  patch: Json,
): Promise<string | undefined> {
  if (object === undefined || current === undefined) return undefined;
  try {
    const changed = isPatch
      ? await runIncrementally(applyJsonPatch(current, patch))
      : mergeApplyConfiguration(
          mergeTypeOf(deps, matched, current),
          current,
          patch,
          matched !== resource,
        );
    if (!isJsonObject(changed)) return 'the result is not an object';
    const defaulted = isPatch
      ? decodePatched(deps, matched, changed)
      : deps.pruneAndDefault(matched, changed);
    replaceFields(object, await convertForAdmission(defaulted, matched, resource, { user }));
    return undefined;
  } catch (error) {
    // A failed `test` operation skips the patch, and is not an error.
    if (isFailedTest(error)) return undefined;
    if (error instanceof InvalidPatchResultError) throw internalError(error.message, error);
    const { message, cause } = error instanceof Error ? error : new Error(String(error));
    const detail = cause instanceof Error ? cause.message : message;
    return `${isPatch ? 'JSON Patch' : 'error applying patch'}: ${detail}`;
  }
}

/**
 * A patch produced an object that cannot be decoded. This fails the request under any
 * failurePolicy.
 */
class InvalidPatchResultError extends Error {}

function decodePatched(
  { pruneAndDefault }: MutatingPolicyDeps,
  matched: Resource,
  changed: JsonObject,
): KubeObject {
  try {
    return pruneAndDefault(matched, changed);
  } catch (error) {
    throw new InvalidPatchResultError(errorMessage(error), { cause: error });
  }
}

/**
 * kube-apiserver looks for the type in the OpenAPI document of the object's own API version. Of the
 * kinds that subresources take, that has only Binding, so the others need a JSON Patch.
 */
function mergeTypeOf(
  deps: MutatingPolicyDeps,
  resource: Resource,
  { apiVersion, kind }: KubeObject,
): Type {
  if (kind === resource.kind || kind === 'Binding') return deps.typeOf(resource, kind);
  const { group, version } = parseApiVersion(apiVersion);
  throw new Error(
    `failed to convert patch object to typed object: no corresponding type for ${group}/${version}, Kind=${kind}`,
  );
}

/**
 * Merges an ApplyConfiguration. A converted object may have fields that its schema lacks, in which
 * case Kubernetes rejects the merge.
 */
function mergeApplyConfiguration(
  type: Type,
  object: KubeObject,
  patch: Json,
  isConverted: boolean,
): Json | undefined {
  if (isConverted) requireMatchingSchema('original', type, object);
  const { apiVersion, kind } = object;
  const applied = isJsonObject(patch) ? { ...patch, apiVersion, kind } : patch;
  requireMatchingSchema('patch', type, applied);
  rejectAtomicFields(type, applied);
  return mergeValues(type, cloneJson(object), applied);
}

function requireMatchingSchema(label: 'original' | 'patch', type: Type, value: Json): void {
  const [problem] = typeErrors(type, value);
  if (problem !== undefined)
    throw new Error(`failed to convert ${label} object to typed object: ${problem}`);
}
