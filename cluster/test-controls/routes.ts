// The JSON routes of --enable-test-controls. They only translate HTTP to calls of TestControls.
import { errorMessage } from '../../runtime/text/error-message.ts';
import { InputError } from '../../runtime/options/fields.ts';
import { aString, type NarrowingOptionType } from '../../runtime/options/option-validation.ts';
import { ApiError, badRequest, timeout } from '../../apiserver/apimachinery/api-error.ts';
import type { JsonObject } from '../../apiserver/apimachinery/kube-object.ts';
import type { ObjectRef } from '../../apiserver/apimachinery/local-client-types.ts';
import { decodeText } from '../../apiserver/apimachinery/text-encoding.ts';
import {
  authorizationError,
  type Authorizer,
} from '../../apiserver/auth/authorization/authorizer.ts';
import { isAdministrator } from '../../apiserver/auth/authorization/impersonation.ts';
import { methodNotAllowedError } from '../../apiserver/http/endpoints/resource-routes.ts';
import type { TestHooks } from '../../apiserver/http/filter-chain.ts';
import { testControlsPrefix } from '../../apiserver/http/filters/request-info.ts';
import { receiveBody } from '../../apiserver/http/request-body.ts';
import type { Handler, RequestContext } from '../../apiserver/http/request-context.ts';
import { jsonReply } from '../../apiserver/http/response/json-body.ts';
import { ClusterError, WaitTimeoutError } from '../cluster-error.ts';
import type { PodBehavior } from '../../simulation/behaviors/types.ts';
import type { TestControls } from './test-controls.ts';
import type { FaultHandle, TestFailure } from '../../apiserver/apimachinery/test-control-types.ts';
import { readFields, readOptional, readRequired } from './read-fields.ts';

interface RouteInput {
  readonly controls: TestControls;
  readonly hooks: TestHooks;
  readonly body: JsonObject;
  readonly query: URLSearchParams;
  /** The `ID` in the path. */
  readonly id: string;
}

export interface Route {
  /** The fields that the body may have. If undefined, `run` checks them. */
  readonly fields?: readonly string[];
  /** Returns the response, or undefined for `{}`. */
  readonly run: (input: RouteInput) => unknown;
}

const aNumber: NarrowingOptionType<number> = {
  description: 'a number',
  accepts: (value) => typeof value === 'number',
};
const anything: NarrowingOptionType<unknown> = {
  description: 'a value',
  accepts: (value) => value !== undefined,
};
const readName = (body: JsonObject): string => readRequired(body, 'name', aString);

const readPodRef = (body: JsonObject): ObjectRef => ({
  apiVersion: 'v1',
  kind: 'Pod',
  namespace: readOptional(body, 'namespace', aString) ?? 'default',
  name: readName(body),
});

const readFailure = (body: JsonObject): TestFailure => ({
  title: readRequired(body, 'title', aString),
  error: readOptional(body, 'error', aString),
});

function findFault({ controls, id }: RouteInput): FaultHandle {
  const fault = controls.faults().find((candidate) => String(candidate.id) === id);
  if (fault === undefined) throw new ApiError(404, 'NotFound', `fault ${id} not found`);
  return fault;
}

const faultRoute = (fields: string[], act: (fault: FaultHandle, body: JsonObject) => unknown) => ({
  fields,
  run: async (input: RouteInput): Promise<FaultHandle> => {
    const fault = findFault(input);
    await act(fault, input.body);
    return fault;
  },
});

/** Converts the parameters that are not strings. Other text is left for `requests` to reject. */
function queryOf(parameters: URLSearchParams): Record<string, unknown> {
  const nonStringKeys = ['code', 'rejected', 'afterId', 'hasPrecondition'];
  const entries = [...new Set(parameters.keys())].map((key): [string, unknown] => {
    const values = parameters
      .getAll(key)
      .map((text): unknown =>
        nonStringKeys.includes(key) && /^(?:true|false|0|[1-9]\d*)$/.test(text)
          ? JSON.parse(text)
          : text,
      );
    return [key, values.length === 1 ? values[0] : values];
  });
  return Object.fromEntries(entries);
}

const routes: Readonly<Record<string, Route>> = {
  'POST reset': {
    fields: [],
    run: async ({ controls }) => ({ unmatchedRules: await controls.reset() }),
  },
  'POST settled': {
    fields: ['quietMs', 'timeoutMs'],
    run: ({ controls, body }) => controls.settled(body),
  },
  'POST advance-time': {
    fields: ['ms', 'timeoutMs'],
    run: ({ controls, body }) =>
      controls.advanceTime(readRequired(body, 'ms', anything), { ...body, ms: undefined }),
  },
  'POST set-pod-behavior': {
    fields: ['namespace', 'name', 'behavior'],
    run: ({ controls, body }) =>
      // Safe because setPodBehavior validates the behavior.
      controls.setPodBehavior(
        readPodRef(body),
        readRequired(body, 'behavior', anything) as PodBehavior,
      ),
  },
  'POST fail-pod': {
    fields: ['namespace', 'name', 'exitCode', 'reason', 'message'],
    run: ({ controls, body }) =>
      controls.failPod(readPodRef(body), {
        exitCode: readOptional(body, 'exitCode', aNumber),
        reason: readOptional(body, 'reason', aString),
        message: readOptional(body, 'message', aString),
      }),
  },
  'POST stop-node': {
    fields: ['name'],
    run: ({ controls, body }) => controls.stopNode(readName(body)),
  },
  'POST start-node': {
    fields: ['name'],
    run: ({ controls, body }) => controls.startNode(readName(body)),
  },
  'POST console-link': {
    fields: ['title', 'error'],
    run: async ({ hooks, body }) => ({
      url: await hooks.consoleLink?.(Object.keys(body).length > 0 ? readFailure(body) : undefined),
    }),
  },
  'POST failure-report': {
    fields: ['title', 'error'],
    run: async ({ hooks, body }) => ({ html: await hooks.failureReport?.(readFailure(body)) }),
  },
  'POST get': {
    fields: ['apiVersion', 'kind', 'namespace', 'name'],
    run: async ({ controls, body }) => {
      const object = await controls.get({
        apiVersion: readRequired(body, 'apiVersion', aString),
        kind: readRequired(body, 'kind', aString),
        namespace: readOptional(body, 'namespace', aString),
        name: readName(body),
      });
      return { object };
    },
  },
  'POST apply': { run: async ({ controls, body }) => ({ object: await controls.apply(body) }) },
  'GET requests': { run: ({ controls, query }) => ({ items: controls.requests(queryOf(query)) }) },
  'GET diagnosis': { run: async ({ controls }) => ({ lines: await controls.diagnose() }) },
  'GET unmatched-rules': {
    run: ({ controls }) => ({
      items: controls.unmatchedRules(),
      execRules: controls.unusedExecRules(),
    }),
  },
  'POST faults': { run: ({ controls, body }) => controls.inject(body) },
  'POST exec-rules': { run: ({ controls, body }) => ({ id: controls.scriptExec(body).id }) },
  'DELETE exec-rules/ID': {
    run: ({ controls, id }) => {
      if (!controls.removeExecScript(Number(id)))
        throw new ApiError(404, 'NotFound', `exec rule ${id} not found`);
    },
  },
  'GET faults': { run: ({ controls }) => ({ items: controls.faults() }) },
  'GET faults/ID': { run: findFault },
  'POST faults/ID/applied': faultRoute(['count', 'timeoutMs'], (fault, body) =>
    fault.applied(body),
  ),
  'POST faults/ID/release': faultRoute([], (fault) => {
    fault.release();
  }),
  'DELETE faults/ID': {
    // kubectl sends DeleteOptions as the body.
    run: (input) => {
      const fault = findFault(input);
      fault.remove();
      return fault;
    },
  },
};

export const createTestControlRoutes =
  (controls: TestControls, authorizer: Authorizer, hooks: TestHooks): Handler =>
  async (context) => {
    const { user, info, query } = context;
    if (!(await isAdministrator(authorizer, user))) {
      const attributes = { user, verb: info.verb, resource: undefined, path: info.path };
      throw authorizationError(attributes, { reason: 'only administrators can use test controls' });
    }
    const { route, id } = findRoute(context);
    const body = parseBody(await receiveBody(context));
    try {
      if (route.fields) readFields(body, 'a request', route.fields);
      const result = await route.run({ controls, hooks, body, query, id });
      return jsonReply(context, result ?? {});
    } catch (error) {
      if (error instanceof WaitTimeoutError) throw timeout(error.message);
      const isInvalid = error instanceof ClusterError || error instanceof InputError;
      throw isInvalid ? badRequest(error.message) : error;
    }
  };

function findRoute({ method, info }: RequestContext): { route: Route; id: string } {
  const [version, ...segments] = info.path.slice(testControlsPrefix.length).split('/');
  // The second segment is always an ID: `faults/7/release` is the route `faults/ID/release`.
  const path = segments.map((segment, index) => (index === 1 ? 'ID' : segment)).join('/');
  const names = Object.keys(routes);
  if (version !== 'v1' || !names.some((name) => name.endsWith(` ${path}`))) {
    const message = `no such test control; ${testControlsPrefix}v1/ has ${names.join(', ')}`;
    throw new ApiError(404, 'NotFound', message);
  }
  const route = routes[`${method} ${path}`];
  if (route === undefined) throw methodNotAllowedError();
  return { route, id: segments[1] ?? '' };
}

/** Ignores the Content-Type, which `curl -d` and `kubectl create --raw` do not set to JSON. */
function parseBody(bytes: Uint8Array): JsonObject {
  let value: unknown;
  try {
    value = JSON.parse(decodeText(bytes).trim() || '{}');
  } catch (error) {
    throw badRequest(`the body is not JSON: ${errorMessage(error)}`);
  }
  if (typeof value !== 'object' || Array.isArray(value))
    throw badRequest('the body must be a JSON object');
  // Safe because the value is parsed JSON. Go encodes a nil map as null.
  return (value ?? {}) as JsonObject;
}
