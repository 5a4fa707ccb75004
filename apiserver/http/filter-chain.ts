// The HTTP filter chain. Every request passes through these filters in order and then reaches the
// handler. Only filters that return a promise are awaited.
import type { Authenticator } from '../auth/authentication/authenticator.js';
import type { Authorizer } from '../auth/authorization/authorizer.js';
import type { Obstacles, Trace } from '../../store/index.js';
import type { Call, Handler, Reply, Stage } from './request-context.js';
import type { AuditLog } from './audit/audit-log.js';
import type { Fairness } from './flow-control/controller.js';
import { audit, auditRefusals } from './filters/audit.js';
import { authenticate, type AnonymousMode } from './filters/authenticate.js';
import { authorize } from './filters/authorize.js';
import { setDeadline } from './filters/deadline.js';
import { takeSeat } from './filters/priority-and-fairness.js';
import { hold } from './filters/breakpoint.js';
import { impersonate } from './filters/impersonate.js';
import { keepPast, momentOf } from './filters/time-travel.js';
import { failureReply, type FailureLog } from './filters/error-to-status.js';
import { parseRequestInfo } from './filters/request-info.js';
import { recordMetrics, type RequestMetrics } from './filters/request-metrics.js';
import { traceParentOf } from './trace-parent.js';

export interface PipelineParts {
  readonly authenticator: Authenticator;
  readonly anonymous: AnonymousMode;
  readonly authorizer: Authorizer;
  readonly constrainedImpersonation: boolean;
  readonly auditLog: AuditLog | undefined;
  readonly metrics: RequestMetrics;
  readonly fairness: Fairness;
  readonly requestTimeoutMs: number;
  readonly failures: FailureLog;
  readonly trace: Trace;
  readonly obstacles?: Obstacles | undefined;
}

/** The returned handler never rejects. */
export function createPipeline(parts: PipelineParts, handler: Handler): Handler {
  const { trace, failures, obstacles } = parts;
  const stages = inOrder({
    metrics: recordMetrics(parts.metrics),
    'request info': readRequestInfo,
    deadline: auditRefusals(
      parts.auditLog,
      setDeadline(parts.requestTimeoutMs, obstacles?.patience),
    ),
    authentication: auditRefusals(
      parts.auditLog,
      authenticate(parts.authenticator, parts.anonymous),
    ),
    audit: audit(parts.auditLog),
    impersonation: impersonate(parts.authorizer, parts.constrainedImpersonation),
    fairness: takeSeat(parts.fairness, parts.metrics, parts.requestTimeoutMs),
    authorization: authorize(parts.authorizer),
    past: keepPast,
    hold: hold(obstacles),
  });
  const pass = async (call: Call): Promise<void> => {
    for (const { name, stage } of stages) {
      const waits = stage(call);
      if (waits !== undefined) {
        await waits;
        // Do not start more work if the client has disconnected in the meantime.
        if (call.isFinished) call.signal.throwIfAborted();
      }
      if (call.isTold) trace.mark?.('passed', { id: call.auditId, name, user: call.user });
    }
  };
  const serve = async (call: Call): Promise<void> => {
    try {
      await pass(call);
      call.answer(await handler(call));
    } catch (error) {
      // Errors after the deadline are dropped, because the client already has its response.
      if (!call.isAnswered) call.answer(replyTo(call, error, failures));
    }
    call.endWork();
  };
  return (call) =>
    new Promise((resolve) => {
      call.onAnswer(resolve);
      if (trace.mark !== undefined) call.isTold = follow(call, trace);
      void serve(call);
    });
}

/**
 * An error can contain external data that fails to serialize. That is reported as an internal error
 * instead of crashing the process.
 */
function replyTo(call: Call, error: unknown, failures: FailureLog): Reply {
  try {
    return failureReply(call, error, failures);
  } catch (untold) {
    return failureReply(call, untold, failures);
  }
}

const inOrder = (
  stages: Readonly<Record<string, Stage>>,
): readonly { readonly name: string; readonly stage: Stage }[] =>
  Object.entries(stages).map(([name, stage]) => ({ name, stage }));

const readRequestInfo: Stage = (call) => {
  const { revision, path } = momentOf(call.rawPath);
  call.revision = revision;
  call.info = parseRequestInfo(call.method, path, call.search);
};

/**
 * Traces the start and end of a request; other steps are marked where they happen. Returns false if
 * the request is not being traced.
 */
function follow(call: Call, trace: Trace): boolean {
  const { auditId: id, method, rawPath: path, search, userAgent } = call;
  const parent = traceParentOf(call.request.headers);
  const received = { id, method, path, search, userAgent, ...(parent && { parent }) };
  if (trace.mark?.('received', received) !== true) return false;
  call.onAnswer((reply) => {
    const { code } = reply;
    const message = code >= 400 ? messageOf(reply) : undefined;
    trace.mark?.('answered', { id, code, ...(message !== undefined && { message }) });
  });
  call.onFinish(() => {
    trace.mark?.('ended', { id });
  });
  return true;
}

/** Returns the message of a JSON Status response. */
function messageOf(reply: Reply): string | undefined {
  if (reply.type !== 'bytes' || reply.contentType !== 'application/json') return undefined;
  const status: unknown = JSON.parse(Buffer.from(reply.body).toString());
  if (typeof status !== 'object' || status === null || !('message' in status)) return undefined;
  return typeof status.message === 'string' ? status.message : undefined;
}
