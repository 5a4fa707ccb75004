// The MutatingAdmissionWebhook and ValidatingAdmissionWebhook plugins. Mutating webhooks are called
// in sequence, each with the previous result. Validating webhooks are called in parallel with the
// final object.
import type { Authorizer } from '../../auth/authorization/authorizer.js';
import { ApiError, badRequest, forbidden, internalError } from '../../apimachinery/api-error.js';
import { equalJson } from '../../apimachinery/json/json.js';
import type { Json, JsonObject, KubeObject } from '../../apimachinery/kube-object.js';
import { askerOf } from '../../apimachinery/user-info.js';
import { applyJsonPatch } from '../../patch/json-patch.js';
import { inLaterTurns, largeBytes, laterTurn } from '../../../runtime/scheduler/yield.js';
import type { Resource } from '../../kinds/resource.js';
import { attributesOf } from '../attributes.js';
import { shownName, type AdmissionPlugin, type AdmissionRequest } from '../chain.js';
import { inVersion } from '../conversion.js';
import type { Editions } from '../reinvocation.js';
import { AccessAnswers, valuesOf } from '../cel-evaluation.js';
import { holdConditions } from '../match-conditions.js';
import { hasLabels, isAboutAdmission, isInNamespaces, matchedResource } from '../matching.js';
import type { Registrations } from '../configuration-cache.js';
import { replaceMembers } from '../replace-members.js';
import type { Webhook } from './configurations.js';
import {
  denial,
  readPatch,
  readVerdict,
  reviewOf,
  reviewText,
  reviewVersion,
  type Verdict,
} from './admission-review.js';
import { isTooMuch, valuesOfVerdict } from '../../webhook-client/response-limits.js';
import { isTurnedAway } from '../../webhook-client/concurrency-limiter.js';
import type { WebhookClient } from '../../webhook-client/webhook-client.js';
import { placeOf, type ServiceLookup } from '../../webhook-client/service-resolver.js';

export interface WebhookParts {
  readonly mutating: Registrations<readonly Webhook[]>;
  readonly validating: Registrations<readonly Webhook[]>;
  readonly client: WebhookClient;
  readonly services: ServiceLookup;
  readonly authorizer: Authorizer;
  readonly equivalents: (resource: Resource) => readonly Resource[];
  readonly namespaceLabels: (name: string) => Promise<Readonly<Record<string, string>> | undefined>;
  /** Prunes unknown fields and applies defaults, as if a client had sent the object. */
  readonly refit: (resource: Resource, value: JsonObject) => KubeObject;
  readonly newUid: () => string;
}

const mutatingName = 'MutatingAdmissionWebhook';

export const mutatingWebhooks = (parts: WebhookParts): AdmissionPlugin => ({
  name: mutatingName,
  isElsewhere: true,
  mutate: (request, editions) =>
    whenAny(parts.mutating, request, (hooks) => mutate(parts, hooks, request, editions)),
});

export const validatingWebhooks = (parts: WebhookParts): AdmissionPlugin => ({
  name: 'ValidatingAdmissionWebhook',
  isElsewhere: true,
  validate: (request) =>
    whenAny(parts.validating, request, (hooks) => validate(parts, hooks, request)),
});

/** Runs `work` only if webhooks exist, so that admission stays synchronous when there are none. */
function whenAny(
  registrations: WebhookParts['mutating'],
  request: AdmissionRequest,
  work: (hooks: readonly Webhook[]) => Promise<void>,
): Promise<void> | undefined {
  if (isAboutAdmission(request.resource)) return undefined;
  const all = registrations.all();
  const start = (found: readonly (readonly Webhook[])[]): Promise<void> | undefined => {
    const hooks = found.flat();
    return hooks.length === 0 ? undefined : work(hooks);
  };
  return all instanceof Promise ? all.then(start) : start(all);
}

interface Asked {
  readonly hook: Webhook;
  readonly resource: Resource;
  readonly object: KubeObject | undefined;
  readonly oldObject: KubeObject | undefined;
}

/** Returns undefined if the webhook does not match the request. */
async function askedOf(
  parts: WebhookParts,
  hook: Webhook,
  request: AdmissionRequest,
): Promise<Asked | undefined> {
  const resource = matchedResource(hook.matching, request, parts.equivalents);
  if (resource === undefined || !hasLabels(hook.matching, request)) return undefined;
  if (!(await isInNamespaces(hook.matching, request, parts.namespaceLabels))) return undefined;
  const converted = async (object: KubeObject | undefined) =>
    object &&
    (await inVersion(object, request.resource, resource, request).catch(refuseUnconverted));
  const asked = {
    hook,
    resource,
    object: await converted(request.object),
    oldObject: await converted(request.oldObject),
  };
  if (hook.conditions.length === 0) return asked;
  const answers = new AccessAnswers(parts.authorizer, request);
  const values = valuesOf(request, resource, answers, asked);
  const holds = await holdConditions(hook.conditions, values, request.signal);
  if (typeof holds === 'boolean') return holds ? asked : undefined;
  if (hook.mustAnswer) throw forbidden(request.resource, shownName(request), holds);
  return undefined;
}

/**
 * A conversion error fails the request under any failurePolicy, because the object to send is
 * unknown.
 */
function refuseUnconverted(error: unknown): never {
  const isUnclassified = error instanceof ApiError && error.reason === '';
  throw isUnclassified ? internalError(error.message, error) : error;
}

interface Said extends Omit<Verdict, 'patch'> {
  /** The decoded patch operations. Empty for a denial. */
  readonly patch: readonly Json[];
}

/** Calls one webhook. Returns undefined if the call failed and the failurePolicy is Ignore. */
async function ask(
  parts: WebhookParts,
  asked: Asked,
  request: AdmissionRequest,
  isMutating: boolean,
): Promise<Said | undefined> {
  const { hook, resource, object = null, oldObject = null } = asked;
  if (request.isDryRun && hook.hasSideEffects)
    throw badRequest(`admission webhook ${JSON.stringify(hook.name)} does not support dry run`);
  const uid = parts.newUid();
  const version = reviewVersion(hook.reviewVersions);
  const question = reviewText(version, {
    uid,
    ...attributesOf(request, resource),
    object,
    oldObject,
    options: request.options(),
  });
  let problem = 'failed to call webhook';
  try {
    const place = await placeOf(hook.client, hook.timeoutMs, parts.services);
    const answer = await parts.client.call(
      { ...place, valuesBeside: valuesOfVerdict },
      question,
      hook.timeoutMs,
      request.signal,
      askerOf(request.user),
    );
    const answered = reviewOf(answer, version);
    problem = 'received invalid webhook response';
    const verdict = readVerdict(answered, { version, uid, isMutating });
    for (const warning of verdict.warnings) request.warn(warning);
    for (const [key, value] of Object.entries(verdict.annotations))
      request.annotate?.(`${hook.name}/${key}`, value);
    problem = 'received undecodable patch in webhook response';
    if (verdict.patch.length > largeBytes) await laterTurn(verdict.patch.length);
    return { ...verdict, patch: verdict.isAllowed ? readPatch(verdict.patch, question) : [] };
  } catch (error) {
    // If the request was aborted, the webhook did not fail, so Ignore must not let the write
    // through.
    request.signal.throwIfAborted();
    if (isTurnedAway(error)) throw error;
    if (!hook.mustAnswer && !isTooMuch(error)) return undefined;
    const why = error instanceof Error ? error.message : String(error);
    const name = JSON.stringify(hook.name);
    throw internalError(`failed calling webhook ${name}: ${problem}: ${why}`, error);
  }
}

async function validate(
  parts: WebhookParts,
  hooks: readonly Webhook[],
  request: AdmissionRequest,
): Promise<void> {
  const calls = hooks.map(async (hook) => {
    const asked = await askedOf(parts, hook, request);
    const verdict = asked && (await ask(parts, asked, request, false));
    if (verdict?.isAllowed === false) throw denial(hook.name, verdict.refusal);
  });
  // Wait for all calls before reporting the first denial, so that none is left running.
  for (const outcome of await Promise.allSettled(calls))
    if (outcome.status === 'rejected') throw outcome.reason;
}

async function mutate(
  parts: WebhookParts,
  hooks: readonly Webhook[],
  request: AdmissionRequest,
  editions: Editions,
): Promise<void> {
  await editions.startAsking(request.object);
  for (const hook of hooks) {
    const asked = editions.isDue(hook) ? await askedOf(parts, hook, request) : undefined;
    if (asked === undefined) continue;
    if (await mutateBy(parts, asked, request)) editions.add();
    // Record the generation after mutating, so that a webhook's own change does not reinvoke it.
    if (hook.isReinvoked) editions.remember(hook);
  }
}

/** Calls a mutating webhook and applies its patch. Returns true if the object changed. */
async function mutateBy(
  parts: WebhookParts,
  asked: Asked,
  request: AdmissionRequest,
): Promise<boolean> {
  const { hook, resource } = asked;
  const verdict = await ask(parts, asked, request, true);
  if (verdict === undefined) return false;
  if (!verdict.isAllowed) throw denial(hook.name, verdict.refusal);
  if (verdict.patch.length === 0) return false;
  const { object } = request;
  if (object === undefined || asked.object === undefined)
    throw internalError(
      `admission webhook ${JSON.stringify(hook.name)} attempted to modify the object, which is not supported for this operation`,
    );
  const fitted = await patched(parts, resource, asked.object, verdict.patch);
  const isChanged = !equalJson(asked.object, fitted);
  replaceMembers(object, await inVersion(fitted, resource, request.resource, request));
  return isChanged;
}

/** A patch that cannot be applied fails the request under any failurePolicy. */
async function patched(
  parts: WebhookParts,
  resource: Resource,
  object: KubeObject,
  patch: readonly Json[],
): Promise<KubeObject> {
  try {
    const value = await inLaterTurns(applyJsonPatch(object, [...patch]));
    // Safe because `pruneAndDefault` throws if the result is not an object.
    return parts.refit(resource, value as JsonObject);
  } catch (error) {
    // The cause has the details that are withheld from errors about a client's own patch.
    const { message, cause } = error instanceof Error ? error : new Error(String(error));
    throw internalError(cause instanceof Error ? cause.message : message, error);
  }
}
