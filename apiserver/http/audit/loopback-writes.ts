// Audits the writes of in-process clients. In a real cluster, controllers are ordinary API clients,
// and without their events the log could not show what deleted a Pod. Their reads are not audited.
import { randomUUID } from 'node:crypto';
import { ApiError, internalError } from '../../apimachinery/api-error.js';
import type { Witness } from '../../rest/rest-deps.js';
import { callWith, type RestCall, type RestReply } from '../../rest/rest-request.js';
import type { Clock } from '../../../store/index.js';
import type { ResourceInfo } from '../filters/request-info.js';
import type { AuditLog } from './audit-log.js';
import type { AuditStage } from './policy.js';
import { AuditRecord } from './audit-event.js';
import { noteReply } from './reply.js';

export const auditLocalWrites =
  (log: AuditLog, clock: Clock): Witness =>
  (call, work) =>
    log.expect(audited(log, clock, call, work));

async function audited(
  log: AuditLog,
  clock: Clock,
  ...[call, work]: Parameters<Witness>
): Promise<RestReply> {
  const { user, userAgent, query } = call;
  const info = infoOf(call);
  const auditing = log.policy(user, info);
  if (auditing.level === 'None') return work(call);
  const record = new AuditRecord(auditing, info);
  const url = query.size === 0 ? info.path : `${info.path}?${query.toString()}`;
  const asked = {
    ...{ auditId: randomUUID(), user, userAgent, impersonator: undefined, isAllowed: true },
    ...{ request: { url, headers: {}, socket: ownSocket }, receivedAtMs: clock.now(), clock },
  };
  const write = (stage: AuditStage, code: number): void => {
    if (!auditing.omitted.includes(stage)) log.write(record.line({ ...asked, code }, stage, log));
  };
  write('RequestReceived', 0);
  try {
    const notes = { annotate: record.annotate.bind(record), noteBody: record.sent.bind(record) };
    const reply = await work(callWith(call, notes));
    noteReply(record, reply, call);
    write('ResponseComplete', 'code' in reply ? reply.code : 200);
    return reply;
  } catch (error) {
    const refusal = error instanceof ApiError ? error : internalError('unexpected failure');
    record.answeredStatus(refusal.toStatus());
    write('ResponseComplete', refusal.code);
    throw error;
  }
}

const ownSocket = { remoteAddress: '127.0.0.1' };

/** Builds the RequestInfo that the call would have had over HTTPS. */
function infoOf(call: RestCall): ResourceInfo {
  const { verb, resource, namespace = '', name = '', subresource = '' } = call;
  const { group, version, plural } = resource;
  const root = group === '' ? ['api'] : ['apis', group];
  const place = namespace === '' ? [] : ['namespaces', namespace];
  const steps = [...root, version, ...place, plural, name, subresource];
  const path = `/${steps.filter((step) => step !== '').join('/')}`;
  const isNamespace = group === '' && plural === 'namespaces';
  return {
    ...{ type: 'resource', verb, path, group, version, plural, subresource, name, rest: [] },
    namespace: isNamespace ? name : namespace,
  };
}
