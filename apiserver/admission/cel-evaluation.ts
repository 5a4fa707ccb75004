// Evaluates the CEL expressions of webhooks and admission policies. CEL evaluation is synchronous,
// so an expression that needs an asynchronous authorization decision is run again once the decision
// is cached.
import type { Authorizer } from '../auth/authorization/authorizer.js';
import { selectionOf } from '../auth/authorization/request-selectors.js';
import type { Compiled, Evaluation } from '../cel/environment.js';
import {
  authorizerOf,
  resourceCheckOf,
  type AccessAnswer,
  type AccessQuestion,
  type AskAccess,
} from '../cel/library/authorizer.js';
import type { Result } from '../cel/checker/declarations.js';
import { requestType } from '../cel/admission-variables.js';
import { costOfTurn, Paused } from '../cel/interpreter/frame.js';
import { valueOf } from '../cel/schema/json-to-cel.js';
import type { Json } from '../apimachinery/kube-object.js';
import { askerOf } from '../apimachinery/user-info.js';
import type { Resource } from '../kinds/resource.js';
import { fillTurn, laterTurn } from '../../runtime/scheduler/yield.js';
import { attributesOf } from './attributes.js';
import type { AdmissionRequest } from './chain.js';

/** Caches the results of the CEL `authorizer` variable across all expressions of one request. */
export class AccessAnswers {
  readonly #authorizer: Authorizer;
  readonly #request: AdmissionRequest;
  readonly #known = new Map<string, AccessAnswer>();

  constructor(authorizer: Authorizer, request: AdmissionRequest) {
    this.#authorizer = authorizer;
    this.#request = request;
  }

  readonly ask: AskAccess = (question) => {
    const id = JSON.stringify(question);
    const known = this.#known.get(id);
    if (known !== undefined) return known;
    const found = this.#find(question);
    if (!(found instanceof Promise)) return found;
    throw new Unanswered(found.then((answer) => void this.#known.set(id, answer)));
  };

  #find(question: AccessQuestion): AccessAnswer | Promise<AccessAnswer> {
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
    } = question;
    const selection = selectionOf(verb, fieldSelector, labelSelector);
    const attributes = {
      user: this.#userOf(question),
      verb,
      asker: askerOf(this.#request.user),
      path: path ?? '',
      resource:
        path === undefined
          ? { group, version: '*', plural: resource, subresource, namespace, name, selection }
          : undefined,
    };
    const answered = ({ allowed, reason }: { allowed: boolean; reason: string }): AccessAnswer => ({
      isAllowed: allowed,
      reason,
    });
    const decision = this.#authorizer.authorize(attributes);
    return decision instanceof Promise ? decision.then(answered) : answered(decision);
  }

  #userOf({ serviceAccount }: AccessQuestion) {
    if (serviceAccount === undefined) return this.#request.user;
    const [namespace = '', name = ''] = serviceAccount.split('/');
    const groups = [
      'system:serviceaccounts',
      `system:serviceaccounts:${namespace}`,
      'system:authenticated',
    ];
    return { name: `system:serviceaccount:${namespace}:${name}`, uid: '', groups, extra: {} };
  }
}

/** Thrown to interrupt an evaluation that must be run again once `pending` settles. */
export class Unanswered extends Error {
  readonly answer: Promise<unknown>;
  constructor(answer: Promise<unknown>) {
    super('result is still pending');
    this.answer = answer;
  }
}

/**
 * Calls `run` until it completes, waiting in between for pending results or for the next event-loop
 * iteration.
 */
export async function answered<T>(run: () => T): Promise<T> {
  for (;;) {
    try {
      return run();
    } catch (error) {
      if (error instanceof Unanswered) await error.answer;
      else if (error instanceof Paused) {
        fillTurn(1);
        await laterTurn();
      } else throw error;
    }
  }
}

export type Values = Readonly<Record<string, Result>>;

const readable = (object: Json | undefined): Result =>
  object === undefined ? null : valueOf(object);

/** Builds the CEL variables for a request, in the API version that the rule matched. */
export function valuesOf(
  request: AdmissionRequest,
  asked: Resource,
  answers: AccessAnswers,
  objects: { readonly object: Json | undefined; readonly oldObject: Json | undefined },
): Values {
  const { resource, subresource = '', namespace = '', name } = request;
  const attributes = { ...attributesOf(request, asked), options: request.options() };
  const own = { group: resource.group, resource: resource.plural, subresource, namespace, name };
  return {
    object: readable(objects.object),
    oldObject: readable(objects.oldObject),
    request: valueOf(attributes, requestType),
    namespaceObject: null,
    authorizer: authorizerOf(answers.ask),
    'authorizer.requestResource': resourceCheckOf(answers.ask, own),
  };
}

/**
 * The cost charged for starting an evaluation, which includes building the program on first use.
 */
const costOfBeginning = 2000;

/**
 * Evaluates an expression, first yielding to the event loop if other requests have used up the work
 * budget of this iteration. Rejects with the signal's reason if the request is aborted.
 */
export async function evaluate(
  program: Compiled,
  values: Values,
  signal?: AbortSignal,
): Promise<ReturnType<Evaluation['run']>> {
  if (fillTurn(costOfBeginning / costOfTurn)) await laterTurn();
  const evaluation = program.begin(values);
  return answered(() => {
    signal?.throwIfAborted();
    const outcome = evaluation.run();
    fillTurn(outcome === 'over budget' ? 1 : outcome.cost / costOfTurn);
    return outcome;
  });
}
