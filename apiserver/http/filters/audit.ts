// The audit filter. Evaluates the audit policy and writes an event at each stage of a request.
// Long-running requests also get ResponseStarted when their headers are sent. As in kube-apiserver's
// blocking mode, a response leaves only after its events have been written.
import type { AuditLog } from '../audit/audit-log.ts';
import type { AuditStage } from '../audit/policy.ts';
import { AuditRecord } from '../audit/audit-event.ts';
import { nameFromFieldSelector } from '../../auth/authorization/request-selectors.ts';
import type { UserInfo } from '../../apimachinery/user-info.ts';
import { timeout } from '../../apimachinery/api-error.ts';
import type { RequestContext, Filter, Handler } from '../request-context.ts';
import { isHealthPath } from '../endpoints/healthz.ts';
import { inspectedObject } from './authorize.ts';
import { statusReply } from './error-to-status.ts';
import { isLongRunning, type RequestInfo } from './request-info.ts';

export const audit =
  (log: AuditLog | undefined): Filter =>
  (context) => {
    if (log !== undefined) beginAudit(log, context);
  };

/**
 * Wraps a filter so that requests which it rejects before the user is known are audited too, with a
 * single event. Such requests may be attempts to guess a token.
 */
export const withFailedAuthenticationAudit =
  (log: AuditLog | undefined, filter: Filter): Filter =>
  (context) => {
    if (log === undefined) return filter(context);
    const onRejected = (error: unknown): never => {
      context.user = unknownUser;
      auditRejection(log, context);
      throw error;
    };
    try {
      return filter(context)?.catch(onRejected);
    } catch (error) {
      return onRejected(error);
    }
  };

/** Holds back each reply until its events are in the log, so that a crash cannot lose them. */
export function withAuditFlush(log: AuditLog | undefined, handler: Handler): Handler {
  if (log === undefined) return handler;
  return async (context) => {
    const reply = await handler(context);
    if (context.record === undefined || isMonitoring(context.info)) return reply;
    if ((await log.flush()) === 'written' || reply.code >= 400) return reply;
    const error = timeout('the audit log is stalled; the request may have taken effect');
    context.code = error.code;
    return statusReply(context, error);
  };
}

const unknownUser: UserInfo = { name: '', uid: '', groups: [], extra: {} };

function auditRejection(log: AuditLog, context: RequestContext): void {
  const info = auditedRequestInfo(context);
  const auditing = log.policy(context.user, info);
  if (auditing.level === 'None' || auditing.omitted.includes('ResponseStarted')) return;
  const record = new AuditRecord(auditing, info);
  context.record = record;
  context.onReply(() => {
    log.writeIfPossible(record.toLine(context, 'ResponseStarted', log));
  });
}

const timeoutCode = 504;

function beginAudit(log: AuditLog, context: RequestContext): void {
  const info = auditedRequestInfo(context);
  const auditing = log.policy(context.user, info);
  if (auditing.level === 'None') return;
  const isExempt = isMonitoring(context.info);
  if (!isExempt) log.admit();
  const record = new AuditRecord(auditing, info);
  context.record = record;
  for (const [key, value] of Object.entries(context.authenticationAudit?.annotations ?? {}))
    record.annotate(key, value);
  const write = (stage: AuditStage): void => {
    if (auditing.omitted.includes(stage)) return;
    const line = record.toLine(context, stage, log);
    if (isExempt) log.writeIfPossible(line);
    else log.write(line);
  };
  write('RequestReceived');
  let isComplete = false;
  const complete = (): void => {
    if (!isComplete) write('ResponseComplete');
    isComplete = true;
  };
  context.onReply(({ code }) => {
    if (isLongRunning(context.info)) write('ResponseStarted');
    else if (code !== timeoutCode) complete();
  });
  // After a timeout, this waits for the handler, so that a client cannot hide the outcome.
  context.onSettled(complete);
}

/** A stalled log must not get the server restarted, or hide the metrics that report the stall. */
const isMonitoring = ({ path }: RequestInfo): boolean => isHealthPath(path) || path === '/metrics';

/**
 * Treats a list that selects one name, or a history request, as a read of that object. Otherwise a
 * policy rule for the object would miss it.
 */
function auditedRequestInfo(context: RequestContext): RequestInfo {
  const { info, search } = context;
  if (info.type === 'path') return inspectedObject(context) ?? info;
  if (info.name !== '' || search === '') return info;
  return {
    ...info,
    name: nameFromFieldSelector(info.verb, context.query.get('fieldSelector') ?? ''),
  };
}
