// audit: asks the policy how much of a request is written down, and writes a line at each of its stages; a watch has one more,
// when its headers leave.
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

/** Whom a stage turns away before his name is known is written down, too, in one line: somebody may be guessing tokens. */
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
  // Who leaves at once does not hide what became of his request.
  call.onOver(() => {
    write('ResponseComplete');
  });
  if (isLongRunning(call.info)) followStart(call, write);
}

/** Who lists the one object with a name, or looks into its past, reads that object: else a policy for it would not see him. */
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
