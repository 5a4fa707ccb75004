// The pipeline: every request passes these stages in this order, then a handler, in one straight line that waits only
// for what really is asynchronous. Read next: listener.ts (who calls it).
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

/** The result never throws. */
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
        // Its client has left meanwhile: for nobody nothing is begun.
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
      // Nobody hears of what fails after its deadline.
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

/** An error may hold what others have said; what cannot be told of it is a failure of ours, and not the end of the process. */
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

/** Both ends of its way; what lies between is marked where it happens. False: nobody wants to know. */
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

/** Of a Status, which is what refusals are. */
function messageOf(reply: Reply): string | undefined {
  if (reply.type !== 'bytes' || reply.contentType !== 'application/json') return undefined;
  const status: unknown = JSON.parse(Buffer.from(reply.body).toString());
  if (typeof status !== 'object' || status === null || !('message' in status)) return undefined;
  return typeof status.message === 'string' ? status.message : undefined;
}
