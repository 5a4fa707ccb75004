// Evaluates the CEL expressions of webhooks and admission policies. CEL evaluation is synchronous,
// so an expression that needs an asynchronous authorization decision is run again once the decision
// is cached.
import { andThen, type MaybePromise } from '../../runtime/concurrency/maybe-promise.ts';
import { serviceAccountGroups } from '../auth/authentication/implied-groups.ts';
import type { Authorizer } from '../auth/authorization/authorizer.ts';
import { createLazySelectors } from '../auth/authorization/request-selectors.ts';
import type { CompiledExpression, Evaluation } from '../cel/environment.ts';
import {
  createAuthorizerValue,
  createResourceCheckValue,
  type CelAuthorizationDecision,
  type CelAuthorizationRequest,
  type CelAuthorize,
} from '../cel/library/authorizer.ts';
import type { CelResult } from '../cel/checker/declarations.ts';
import { requestType } from '../cel/admission-variables.ts';
import { costPerTimeSlice, Paused } from '../cel/interpreter/frame.ts';
import { jsonToCel } from '../cel/schema/json-to-cel.ts';
import type { Json } from '../apimachinery/kube-object.ts';
import { CelError } from '../cel/interpreter/values.ts';
import { fairnessKey } from '../apimachinery/user-info.ts';
import type { Resource } from '../kinds/resource.ts';
import { chargeIteration, yieldToEventLoop } from '../../runtime/scheduler/yield.ts';
import { buildRequestAttributes, namespaceOf } from './attributes.ts';
import type { AdmissionRequest } from './chain.ts';

/** Caches the results of the CEL `authorizer` variable across all expressions of one request. */
class CachingAuthorizer {
  readonly #authorizer: Authorizer;
  readonly #request: AdmissionRequest;
  readonly #cache = new Map<string, CelAuthorizationDecision>();

  constructor(authorizer: Authorizer, request: AdmissionRequest) {
    this.#authorizer = authorizer;
    this.#request = request;
  }

  readonly authorize: CelAuthorize = (query) => {
    const id = JSON.stringify(query);
    const cached = this.#cache.get(id);
    if (cached !== undefined) return cached;
    const result = this.#authorize(query);
    if (!(result instanceof Promise)) return result;
    throw new PendingResultError(result.then((decision) => void this.#cache.set(id, decision)));
  };

  #authorize(query: CelAuthorizationRequest): MaybePromise<CelAuthorizationDecision> {
    const {
      verb,
      path,
      group = '',
      resource = '',
      subresource = '',
      namespace = '',
      name = '',
      fieldSelector = '',
      labelSelector = '',
    } = query;
    const selection = createLazySelectors(verb, fieldSelector, labelSelector);
    const attributes = {
      user: this.#userOf(query),
      verb,
      fairnessKey: fairnessKey(this.#request.user),
      path: path ?? '',
      resource:
        path === undefined
          ? { group, version: '*', plural: resource, subresource, namespace, name, selection }
          : undefined,
    };
    return andThen(this.#authorizer.authorize(attributes), ({ allowed, reason, error }) => ({
      isAllowed: allowed,
      reason,
      ...(error !== undefined && { error }),
    }));
  }

  #userOf({ serviceAccount }: CelAuthorizationRequest) {
    if (serviceAccount === undefined) return this.#request.user;
    const [namespace = '', name = ''] = serviceAccount.split('/');
    // As in kube-apiserver, the ServiceAccount is not in system:authenticated here.
    const groups = serviceAccountGroups(namespace);
    return { name: `system:serviceaccount:${namespace}:${name}`, uid: '', groups, extra: {} };
  }
}

/** Thrown to interrupt an evaluation that must be run again once `pending` settles. */
export class PendingResultError extends Error {
  readonly pending: Promise<unknown>;
  constructor(pending: Promise<unknown>) {
    super('result is still pending');
    this.pending = pending;
  }
}

/**
 * Calls `run` until it completes, waiting in between for pending results or for the next event-loop
 * iteration.
 */
export async function runUntilComplete<T>(run: () => T): Promise<T> {
  for (;;) {
    try {
      return run();
    } catch (error) {
      if (error instanceof PendingResultError) await error.pending;
      else if (error instanceof Paused) {
        chargeIteration(1);
        await yieldToEventLoop();
      } else throw error;
    }
  }
}

/** The result of one expression that exceeds its cost limit. */
export const overBudget = new CelError('operation cancelled: actual cost limit exceeded');

/** The result once a list of expressions has exceeded the budget that they share. */
export const outOfBudget = new CelError(
  'validation failed due to running out of cost budget, no further validation rules will be run',
);

export type CelVariables = Readonly<Record<string, CelResult>>;

const toCelValue = (object: Json | undefined): CelResult =>
  object === undefined ? null : jsonToCel(object);

/** Builds the CEL variables for a request, in the API version that the rule matched. */
export function buildCelVariables(
  request: AdmissionRequest,
  matched: Resource,
  authorizer: Authorizer,
  objects: { readonly object: Json | undefined; readonly oldObject: Json | undefined },
): CelVariables {
  const { resource, subresource = '', name } = request;
  const { authorize } = new CachingAuthorizer(authorizer, request);
  const attributes = { ...buildRequestAttributes(request, matched), options: request.options() };
  const requestResource = {
    group: resource.group,
    resource: resource.plural,
    subresource,
    namespace: namespaceOf(request),
    name,
  };
  return {
    object: toCelValue(objects.object),
    oldObject: toCelValue(objects.oldObject),
    request: jsonToCel(attributes, requestType),
    namespaceObject: null,
    authorizer: createAuthorizerValue(authorize),
    'authorizer.requestResource': createResourceCheckValue(authorize, requestResource),
  };
}

/**
 * As in kube-apiserver, matchConditions see no `namespaceObject`, and `request.resource` is the
 * requested version even if the rule has matched an equivalent one.
 */
export function toConditionVariables(
  values: CelVariables,
  request: AdmissionRequest,
  matched: Resource,
): CelVariables {
  if (matched === request.resource) return { ...values, namespaceObject: null };
  const attributes = buildRequestAttributes(request, matched);
  attributes['resource'] = attributes['requestResource'];
  attributes['options'] = request.options();
  return { ...values, namespaceObject: null, request: jsonToCel(attributes, requestType) };
}

/**
 * The cost charged for starting an evaluation, which includes building the program on first use.
 */
const startupCost = 2000;

/**
 * Evaluates an expression, first yielding to the event loop if other requests have used up the work
 * budget of this iteration. Rejects with the signal's reason if the request is aborted.
 */
export async function evaluate(
  program: CompiledExpression,
  values: CelVariables,
  signal?: AbortSignal,
): Promise<ReturnType<Evaluation['run']>> {
  // `chargeIteration` takes a fraction of a time slice, and returns true if it is time to yield.
  if (chargeIteration(startupCost / costPerTimeSlice)) await yieldToEventLoop();
  const evaluation = program.startEvaluation(values);
  return runUntilComplete(() => {
    signal?.throwIfAborted();
    const outcome = evaluation.run();
    chargeIteration(outcome === 'over budget' ? 1 : outcome.cost / costPerTimeSlice);
    return outcome;
  });
}
