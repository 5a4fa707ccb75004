// Audits the writes of in-process clients. In a real cluster, controllers are ordinary API clients,
// and without their events the log could not show what deleted a Pod. Their reads are not audited.
import { randomUUID } from 'node:crypto';
import { ApiError, internalError } from '../../apimachinery/api-error.js';
import type { AuditHook } from '../../rest/rest-deps.js';
import { withRequestChanges, type RestRequest, type RestReply } from '../../rest/rest-request.js';
import type { Clock } from '../../../store/index.js';
import type { ResourceInfo } from '../filters/request-info.js';
import type { AuditLog } from './audit-log.js';
import type { AuditStage } from './policy.js';
import { AuditRecord } from './audit-event.js';
import { recordReply } from './reply.js';

export const auditLoopbackWrites =
  (log: AuditLog, clock: Clock): AuditHook =>
  (call, work) =>
    log.track(runAudited(log, clock, call, work));

async function runAudited(
  log: AuditLog,
  clock: Clock,
  ...[call, work]: Parameters<AuditHook>
): Promise<RestReply> {
  const { user, userAgent, query } = call;
  const info = toRequestInfo(call);
  const auditing = log.policy(user, info);
  if (auditing.level === 'None') return work(call);
  const record = new AuditRecord(auditing, info);
  const url = query.size === 0 ? info.path : `${info.path}?${query.toString()}`;
  const request = {
    auditId: randomUUID(),
    user,
    userAgent,
    impersonator: undefined,
    isAuthorized: true,
    request: { url, headers: {}, socket: loopbackSocket },
    receivedAtMs: clock.now(),
    clock,
  };
  const write = (stage: AuditStage, code: number): void => {
    if (!auditing.omitted.includes(stage))
      log.write(record.toLine({ ...request, code }, stage, log));
  };
  write('RequestReceived', 0);
  try {
    const notes = {
      annotate: record.annotate.bind(record),
      noteBody: record.recordRequest.bind(record),
    };
    const reply = await work(withRequestChanges(call, notes));
    recordReply(record, reply, call);
    write('ResponseComplete', 'code' in reply ? reply.code : 200);
    return reply;
  } catch (error) {
    const apiError = error instanceof ApiError ? error : internalError('unexpected failure');
    record.recordStatus(apiError.toStatus());
    write('ResponseComplete', apiError.code);
    throw error;
  }
}

const loopbackSocket = { remoteAddress: '127.0.0.1' };

/** Builds the RequestInfo that the call would have had over HTTPS. */
function toRequestInfo(call: RestRequest): ResourceInfo {
  const { verb, resource, namespace = '', name = '', subresource = '' } = call;
  const { group, version, plural } = resource;
  const root = group === '' ? ['api'] : ['apis', group];
  const scope = namespace === '' ? [] : ['namespaces', namespace];
  const segments = [...root, version, ...scope, plural, name, subresource];
  const path = `/${segments.filter((segment) => segment !== '').join('/')}`;
  const isNamespace = group === '' && plural === 'namespaces';
  return {
    type: 'resource',
    verb,
    path,
    group,
    version,
    plural,
    subresource,
    name,
    rest: [],
    namespace: isNamespace ? name : namespace,
  };
}
