// The MutatingAdmissionWebhook and ValidatingAdmissionWebhook plugins. Mutating webhooks are called
// in sequence, each with the previous result. Validating webhooks are called in parallel with the
// final object.
import { errorMessage } from '../../../runtime/text/error-message.ts';
import { type MaybePromise, andThen } from '../../../runtime/concurrency/maybe-promise.ts';
import type { Authorizer } from '../../auth/authorization/authorizer.ts';
import { ApiError, badRequest, forbidden, internalError } from '../../apimachinery/api-error.ts';
import { cloneJson, equalJson } from '../../apimachinery/json/json.ts';
import type { Json, JsonObject, KubeObject } from '../../apimachinery/kube-object.ts';
import { fairnessKey } from '../../apimachinery/user-info.ts';
import { applyJsonPatch } from '../../patch/json-patch.ts';
import {
  runIncrementally,
  largeObjectBytes,
  yieldToEventLoop,
} from '../../../runtime/scheduler/yield.ts';
import type { Resource } from '../../kinds/resource.ts';
import { buildRequestAttributes } from '../attributes.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../chain.ts';
import { convertForAdmission, convertRequestObjects } from '../conversion.ts';
import type { ReinvocationContext } from '../reinvocation.ts';
import { buildCelVariables } from '../cel-evaluation.ts';
import { evaluateMatchConditions } from '../match-conditions.ts';
import {
  matchesObjectSelector,
  isAdmissionConfigResource,
  matchesNamespaceSelector,
  matchedResource,
} from '../matching.ts';
import type { ConfigurationCache } from '../configuration-cache.ts';
import { replaceFields } from '../plugin-helpers.ts';
import {
  auditFailedOpen,
  auditMutation,
  auditPatch,
  auditResponse,
  type CallPosition,
} from './audit-annotations.ts';
import { countsAsChange, isCustomScale } from './patch-effect.ts';
import type { Webhook } from './configurations.ts';
import {
  webhookDenialError,
  readPatch,
  verifyResponse,
  decodeReview,
  encodeReview,
  selectReviewVersion,
  type AdmissionResponse,
} from './admission-review.ts';
import { isResponseTooLarge, admissionExtraValues } from '../../webhook-client/response-limits.ts';
import { isQueueFull } from '../../webhook-client/queue-full.ts';
import type { WebhookClient } from '../../webhook-client/webhook-client.ts';
import {
  resolveWebhookEndpoint,
  SimulatedWebhookError,
  type ServiceLookup,
} from '../../webhook-client/service-resolver.ts';

export interface WebhookPluginDeps {
  readonly mutating: ConfigurationCache<readonly Webhook[]>;
  readonly validating: ConfigurationCache<readonly Webhook[]>;
  readonly client: WebhookClient;
  readonly services: ServiceLookup;
  readonly authorizer: Authorizer;
  readonly equivalents: (resource: Resource) => readonly Resource[];
  readonly namespaceLabels: (name: string) => Promise<Readonly<Record<string, string>> | undefined>;
  /** Prunes unknown fields and applies defaults, as if a client had sent the object. */
  readonly pruneAndDefault: (resource: Resource, value: JsonObject) => KubeObject;
  readonly newUid: () => string;
}

const mutatingName = 'MutatingAdmissionWebhook';

export const mutatingWebhooks = (deps: WebhookPluginDeps): AdmissionPlugin => ({
  name: mutatingName,
  callsExternalService: true,
  mutate: (request, reinvocation) =>
    runIfConfigured(deps.mutating, request, (hooks) => mutate(deps, hooks, request, reinvocation)),
});

export const validatingWebhooks = (deps: WebhookPluginDeps): AdmissionPlugin => ({
  name: 'ValidatingAdmissionWebhook',
  callsExternalService: true,
  validate: (request) =>
    runIfConfigured(deps.validating, request, (hooks) => validate(deps, hooks, request)),
});

/** Runs `work` only if webhooks exist, so that admission stays synchronous when there are none. */
function runIfConfigured(
  configurations: WebhookPluginDeps['mutating'],
  request: AdmissionRequest,
  work: (hooks: readonly Webhook[]) => Promise<void>,
): MaybePromise<void> {
  if (isAdmissionConfigResource(request.resource)) return undefined;
  return andThen(configurations.all(), (found) => {
    const hooks = found.length === 0 ? [] : found.flat();
    return hooks.length === 0 ? undefined : work(hooks);
  });
}

interface WebhookInvocation {
  readonly hook: Webhook;
  readonly resource: Resource;
  readonly object: KubeObject | undefined;
  readonly oldObject: KubeObject | undefined;
}

interface WebhookCall extends WebhookInvocation {
  readonly position: CallPosition;
}

/** The state of one pass over the mutating webhooks. */
interface PassContext {
  readonly reinvocation: ReinvocationContext;
  /** A custom resource's Scale as the latest patch left it. See `isCustomScale`. */
  unprunedScale?: KubeObject;
}

/**
 * Returns undefined if the webhook does not match the request. If `unpruned` is given, the webhook
 * sees it in place of the request's object.
 */
async function matchWebhook(
  deps: WebhookPluginDeps,
  hook: Webhook,
  request: AdmissionRequest,
  unpruned?: KubeObject,
): Promise<WebhookInvocation | undefined> {
  const resource = matchedResource(hook.matching, request, deps.equivalents);
  if (resource === undefined || !matchesObjectSelector(hook.matching, request)) return undefined;
  if (!(await matchesNamespaceSelector(hook.matching, request, deps.namespaceLabels)))
    return undefined;
  const objects = await convertRequestObjects(request, resource).catch(throwConversionError);
  const invocation = { hook, resource, ...objects, object: unpruned ?? objects.object };
  if (hook.conditions.length === 0) return invocation;
  const values = buildCelVariables(request, resource, deps.authorizer, invocation);
  const matches = await evaluateMatchConditions(hook.conditions, values, request, resource);
  if (typeof matches === 'boolean') return matches ? invocation : undefined;
  if (hook.failsClosed) throw forbidden(request.resource, request.name, matches);
  return undefined;
}

/**
 * A conversion error fails the request under any failurePolicy, because the object to send is
 * unknown.
 */
function throwConversionError(error: unknown): never {
  const isUnclassified = error instanceof ApiError && error.reason === '';
  throw isUnclassified ? internalError(error.message, error) : error;
}

interface WebhookResult extends Omit<AdmissionResponse, 'patch'> {
  /** The decoded patch operations. Empty for a denial. */
  readonly patch: readonly Json[];
}

/** Calls one webhook. Returns undefined if it is simulated, or failed under the policy Ignore. */
async function callWebhook(
  deps: WebhookPluginDeps,
  call: WebhookCall,
  request: AdmissionRequest,
): Promise<WebhookResult | undefined> {
  const { hook, resource, object = null, oldObject = null } = call;
  const isMutating = call.position.phase === 'mutation';
  if (request.isDryRun && hook.hasSideEffects)
    throw badRequest(`admission webhook ${JSON.stringify(hook.name)} does not support dry run`);
  const uid = deps.newUid();
  const version = selectReviewVersion(hook.reviewVersions);
  const reviewRequest = {
    uid,
    ...buildRequestAttributes(request, resource),
    object,
    oldObject,
    options: request.options(),
  };
  const requestBody = encodeReview(version, reviewRequest, resource.storage.printMember);
  // Describes the step in progress, for the error message if that step fails.
  let problem = 'failed to call webhook';
  try {
    const endpoint = await resolveWebhookEndpoint(hook.client, hook.timeoutMs, deps.services);
    request.hasCalledWebhook = true;
    const responseBody = await deps.client.call(
      { maxExtraValues: admissionExtraValues, ...endpoint },
      requestBody,
      hook.timeoutMs,
      request.signal,
      fairnessKey(request.user),
    );
    const review = decodeReview(responseBody, version);
    problem = 'received invalid webhook response';
    const response = verifyResponse(review, { version, uid, isMutating });
    for (const warning of response.warnings) request.warn(warning);
    auditResponse(request, hook, response.annotations);
    problem = 'received undecodable patch in webhook response';
    if (response.patch.length > largeObjectBytes) await yieldToEventLoop();
    return { ...response, patch: response.isAllowed ? readPatch(response.patch, requestBody) : [] };
  } catch (error) {
    // If the request was aborted, the webhook did not fail, so Ignore must not let the write
    // through.
    request.signal.throwIfAborted();
    if (isQueueFull(error)) throw error;
    const name = JSON.stringify(hook.name);
    if (error instanceof SimulatedWebhookError) {
      request.warn(`admission webhook ${name} was skipped, because ${error.message}`, 'simulation');
      return undefined;
    }
    if (!hook.failsClosed && !isResponseTooLarge(error)) {
      auditFailedOpen(request, call);
      return undefined;
    }
    throw internalError(
      `failed calling webhook ${name}: ${problem}: ${errorMessage(error)}`,
      error,
    );
  }
}

async function validate(
  deps: WebhookPluginDeps,
  hooks: readonly Webhook[],
  request: AdmissionRequest,
): Promise<void> {
  // An error in any webhook's matchConditions rejects the request before the first call.
  const invocations: WebhookInvocation[] = [];
  for (const hook of hooks) {
    const invocation = await matchWebhook(deps, hook, request);
    if (invocation !== undefined) invocations.push(invocation);
  }
  const calls = invocations.map(async (invocation, index) => {
    const position: CallPosition = { phase: 'validating', round: 0, index };
    const response = await callWebhook(deps, { position, ...invocation }, request);
    if (response?.isAllowed === false)
      throw webhookDenialError(invocation.hook.name, response.denial);
  });
  // Wait for all calls before reporting the first denial, so that none is left running.
  for (const outcome of await Promise.allSettled(calls))
    if (outcome.status === 'rejected') throw outcome.reason;
}

async function mutate(
  deps: WebhookPluginDeps,
  hooks: readonly Webhook[],
  request: AdmissionRequest,
  reinvocation: ReinvocationContext,
): Promise<void> {
  await reinvocation.beginPlugin(request.object);
  const pass: PassContext = { reinvocation };
  for (const [index, hook] of hooks.entries()) {
    // The matchConditions can also fail in the second pass, for a webhook that is not reinvoked.
    const invocation = await matchWebhook(deps, hook, request, pass.unprunedScale);
    if (invocation === undefined || !reinvocation.shouldInvoke(hook)) continue;
    const position: CallPosition = { phase: 'mutation', round: reinvocation.round, index };
    const call = { position, ...invocation };
    let isChanged = false;
    try {
      isChanged = await applyWebhook(deps, call, request, pass);
    } finally {
      auditMutation(request, call, isChanged);
    }
    if (isChanged) reinvocation.recordMutation();
    // Record the generation after mutating, so that a webhook's own change does not reinvoke it.
    if (hook.isReinvoked) reinvocation.markReinvocable(hook);
  }
}

/** Calls a mutating webhook and applies its patch. Returns true if the object changed. */
async function applyWebhook(
  deps: WebhookPluginDeps,
  call: WebhookCall,
  request: AdmissionRequest,
  pass: PassContext,
): Promise<boolean> {
  const { hook, resource } = call;
  const response = await callWebhook(deps, call, request);
  if (response === undefined) return false;
  if (!response.isAllowed) throw webhookDenialError(hook.name, response.denial);
  if (response.patch.length === 0) return false;
  const { object } = request;
  if (object === undefined || call.object === undefined)
    throw internalError(
      `admission webhook ${JSON.stringify(hook.name)} attempted to modify the object, which is not supported for this operation`,
    );
  const before = call.object;
  // The result shares values with the operations, and defaulting must not change the audited ones.
  const operations = request.annotate ? response.patch.map(cloneJson) : [...response.patch];
  const after = await withPatchErrors(() => runIncrementally(applyJsonPatch(before, operations)));
  const counts = countsAsChange(request, { before, after, isFirst: !pass.reinvocation.isChanged });
  // Safe because the request fails below if the result is not a valid object.
  if (isCustomScale(request)) pass.unprunedScale = cloneJson(after) as KubeObject;
  // Safe because `pruneAndDefault` throws if the result is not an object.
  const defaulted = await withPatchErrors(() =>
    deps.pruneAndDefault(resource, after as JsonObject),
  );
  auditPatch(request, call, response.patch);
  const isSentAsIs = request.operation !== 'CONNECT' && !isCustomScale(request);
  const isChanged = counts || !equalJson(isSentAsIs ? before : object, defaulted);
  replaceFields(object, await convertForAdmission(defaulted, resource, request.resource, request));
  return isChanged;
}

/** A patch that cannot be applied fails the request under any failurePolicy. */
async function withPatchErrors<T>(step: () => MaybePromise<T>): Promise<T> {
  try {
    return await step();
  } catch (error) {
    // The cause has the details that are withheld from errors about a client's own patch.
    const { message, cause } = error instanceof Error ? error : new Error(String(error));
    throw internalError(cause instanceof Error ? cause.message : message, error);
  }
}
