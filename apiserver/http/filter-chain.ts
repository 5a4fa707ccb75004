// The HTTP filter chain. Every request passes through these filters in order and then reaches the
// handler. Only filters that return a promise are awaited.
import type { Authenticator } from '../auth/authentication/authenticator.ts';
import type { Authorizer } from '../auth/authorization/authorizer.ts';
import type { FaultInjector, Trace } from '../../store/index.ts';
import type { RequestContext, Handler, Reply, Filter } from './request-context.ts';
import type { AuditLog } from './audit/audit-log.ts';
import type { FlowController } from './flow-control/controller.ts';
import { audit, withAuditFlush, withFailedAuthenticationAudit } from './filters/audit.ts';
import { authenticate, type AnonymousMode, type IdentifyJoiner } from './filters/authenticate.ts';
import { authorize } from './filters/authorize.ts';
import { setDeadline } from './filters/deadline.ts';
import { priorityAndFairness } from './filters/priority-and-fairness.ts';
import { breakpoint } from './filters/breakpoint.ts';
import { impersonate } from './filters/impersonate.ts';
import { rejectHistoricalWrites, parseRevisionPrefix } from './filters/time-travel.ts';
import { failureReply, type FailureLog } from './filters/error-to-status.ts';
import { parseRequestInfo, testControlsPrefix } from './filters/request-info.ts';
import { recordMetrics, type RequestMetrics } from './filters/request-metrics.ts';
import type { TestFailure } from '../apimachinery/test-control-types.ts';
import { parseTraceParent } from './trace-parent.ts';

/** The fields are set when the request log and the test controls are switched on. */
export interface TestHooks {
  onRequest?: (context: RequestContext) => void;
  /** Serves the paths under /test-controls/. */
  routes?: Handler;
  /** Returns a new single-use link to the console, which opens on the failure if there is one. */
  consoleLink?: (failure?: TestFailure) => Promise<string>;
  /** Returns a report as HTML. */
  failureReport?: (failure: TestFailure) => Promise<string>;
}

export interface FilterChainDeps {
  readonly testHooks?: TestHooks | undefined;
  readonly authenticator: Authenticator;
  readonly identifyJoiner?: IdentifyJoiner;
  readonly anonymous: AnonymousMode;
  readonly authorizer: Authorizer;
  readonly constrainedImpersonation: boolean;
  readonly auditLog: AuditLog | undefined;
  readonly metrics: RequestMetrics;
  readonly flowControl: FlowController;
  readonly requestTimeoutMs: number;
  readonly failures: FailureLog;
  readonly trace: Trace;
  readonly faultInjector?: FaultInjector | undefined;
}

/** The returned handler never rejects. */
export function createFilterChain(deps: FilterChainDeps, handler: Handler): Handler {
  const { trace, failures, faultInjector, testHooks } = deps;
  const filters = toFilterList({
    metrics: recordMetrics(deps.metrics),
    'request info': readRequestInfo,
    deadline: withFailedAuthenticationAudit(
      deps.auditLog,
      setDeadline(deps.requestTimeoutMs, faultInjector?.requestClock),
    ),
    authentication: withFailedAuthenticationAudit(
      deps.auditLog,
      authenticate(deps.authenticator, deps.anonymous, deps.identifyJoiner),
    ),
    audit: audit(deps.auditLog),
    impersonation: impersonate(deps.authorizer, deps.constrainedImpersonation),
    fairness: priorityAndFairness(deps.flowControl, deps.metrics, deps.requestTimeoutMs),
    authorization: authorize(deps.authorizer),
    'read-only history': rejectHistoricalWrites,
    breakpoint: breakpoint(faultInjector),
  });
  const runFilters = async (context: RequestContext): Promise<void> => {
    for (const { name, stage } of filters) {
      const pending = stage(context);
      if (pending !== undefined) {
        await pending;
        // Do not start more work if the client has disconnected in the meantime.
        if (context.isFinished) context.signal.throwIfAborted();
      }
      if (context.isTraced)
        trace.mark?.('filterPassed', { id: context.auditId, name, user: context.user });
    }
  };
  const serve = async (context: RequestContext): Promise<void> => {
    try {
      await runFilters(context);
      const testControlRoutes = testHooks?.routes;
      const isTestControl =
        testControlRoutes !== undefined && context.rawPath.startsWith(testControlsPrefix);
      context.setReply(await (isTestControl ? testControlRoutes : handler)(context));
    } catch (error) {
      // Errors after the deadline are dropped, because the client already has its response.
      if (!context.hasReply) context.setReply(safeFailureReply(context, error, failures));
    }
    context.endWork();
  };
  return withAuditFlush(
    deps.auditLog,
    (context) =>
      new Promise((resolve) => {
        context.onReply(resolve);
        testHooks?.onRequest?.(context);
        if (trace.mark !== undefined) context.isTraced = startTracing(context, trace);
        void serve(context);
      }),
  );
}

/**
 * An error can contain external data that fails to serialize. That is reported as an internal error
 * instead of crashing the process.
 */
function safeFailureReply(context: RequestContext, error: unknown, failures: FailureLog): Reply {
  try {
    return failureReply(context, error, failures);
  } catch (serializationError) {
    return failureReply(context, serializationError, failures);
  }
}

const toFilterList = (
  filters: Readonly<Record<string, Filter>>,
): readonly { readonly name: string; readonly stage: Filter }[] =>
  Object.entries(filters).map(([name, stage]) => ({ name, stage }));

const readRequestInfo: Filter = (context) => {
  const { revision, path } = parseRevisionPrefix(context.rawPath);
  context.revision = revision;
  context.info = parseRequestInfo(context.method, path, context.search);
};

/**
 * Traces the start and end of a request; other steps are marked where they happen. Returns false if
 * the request is not being traced.
 */
function startTracing(context: RequestContext, trace: Trace): boolean {
  const { auditId: id, method, rawPath: path, search, userAgent } = context;
  const parent = parseTraceParent(context.request.headers);
  const received = { id, method, path, search, userAgent, ...(parent && { parent }) };
  if (trace.mark?.('received', received) !== true) return false;
  context.onReply((reply) => {
    const { code } = reply;
    const message = reply.type === 'bytes' ? reply.error?.message : undefined;
    trace.mark?.('responded', { id, code, ...(message !== undefined && { message }) });
  });
  context.onFinish(() => {
    trace.mark?.('closed', { id });
  });
  return true;
}
