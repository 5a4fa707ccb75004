// The audit filter. Evaluates the audit policy and writes an event at each stage of a request.
// Long-running requests also get ResponseStarted when their headers are sent.
import type { AuditLog } from '../audit/audit-log.js';
import type { AuditStage } from '../audit/policy.js';
import { AuditRecord } from '../audit/audit-event.js';
import { nameSelected } from '../../auth/authorization/request-selectors.js';
import type { UserInfo } from '../../apimachinery/user-info.js';
import type { Call, Stage } from '../request-context.js';
import { inspectedBy } from './authorize.js';
import { isLongRunning, type RequestInfo } from './request-info.js';

export const audit =
  (log: AuditLog | undefined): Stage =>
  (call) => {
    if (log !== undefined) begin(log, call);
  };

/**
 * Wraps a filter so that requests which it rejects before the user is known are audited too, with a
 * single event. Such requests may be attempts to guess a token.
 */
export const auditRefusals =
  (log: AuditLog | undefined, stage: Stage): Stage =>
  (call) => {
    if (log === undefined) return stage(call);
    const refused = (error: unknown): never => {
      call.user = unknown;
      noteRefused(log, call);
      throw error;
    };
    try {
      return stage(call)?.catch(refused);
    } catch (error) {
      return refused(error);
    }
  };

const unknown: UserInfo = { name: '', uid: '', groups: [], extra: {} };

function noteRefused(log: AuditLog, call: Call): void {
  const info = aimOf(call);
  const auditing = log.policy(call.user, info);
  if (auditing.level === 'None' || auditing.omitted.includes('ResponseStarted')) return;
  const record = new AuditRecord(auditing, info);
  call.record = record;
  call.onAnswer(() => {
    log.write(record.line(call, 'ResponseStarted', log));
  });
}

function begin(log: AuditLog, call: Call): void {
  const info = aimOf(call);
  const auditing = log.policy(call.user, info);
  if (auditing.level === 'None') return;
  const record = new AuditRecord(auditing, info);
  call.record = record;
  for (const [key, value] of Object.entries(call.tokenNotes?.annotations ?? {}))
    record.annotate(key, value);
  const write = (stage: AuditStage): void => {
    if (!auditing.omitted.includes(stage)) log.write(record.line(call, stage, log));
  };
  write('RequestReceived');
  // Wait for the handler too, so that a client cannot hide the outcome by disconnecting.
  call.onOver(() => {
    write('ResponseComplete');
  });
  if (isLongRunning(call.info)) followStart(call, write);
}

/**
 * Treats a list that selects one name, or a history request, as a read of that object. Otherwise a
 * policy rule for the object would miss it.
 */
function aimOf(call: Call): RequestInfo {
  const { info, search } = call;
  if (info.type === 'path') return inspectedBy(call) ?? info;
  if (info.name !== '' || search === '') return info;
  return { ...info, name: nameSelected(info.verb, call.query.get('fieldSelector') ?? '') };
}

const followStart = (call: Call, write: (stage: AuditStage) => void): void => {
  call.onAnswer(() => {
    write('ResponseStarted');
  });
};
