// Audits the writes of in-process clients. In a real cluster, controllers are ordinary API clients,
// and without their events the log could not show what deleted a Pod. Their reads are not audited.
import { randomUUID } from 'node:crypto';
import { ApiError, internalError, isNamespaces } from '../../apimachinery/api-error.ts';
import type { AuditHook } from '../../rest/rest-deps.ts';
import { withRequestChanges, type RestRequest, type RestReply } from '../../rest/rest-request.ts';
import type { Clock } from '../../../runtime/time/clock.ts';
import type { ResourceInfo } from '../filters/request-info.ts';
import type { AuditLog } from './audit-log.ts';
import type { AuditStage } from './policy.ts';
import { AuditRecord } from './audit-event.ts';
import { recordReply } from './reply.ts';

export const auditLoopbackWrites =
  (log: AuditLog, clock: Clock): AuditHook =>
  (request, work) =>
    log.track(runAudited(log, clock, request, work));

async function runAudited(
  log: AuditLog,
  clock: Clock,
  ...[request, work]: Parameters<AuditHook>
): Promise<RestReply> {
  const { user, userAgent, query } = request;
  const info = toRequestInfo(request);
  const auditing = log.policy(user, info);
  if (auditing.level === 'None') return work(request);
  log.admit();
  const record = new AuditRecord(auditing, info);
  const url = query.size === 0 ? info.path : `${info.path}?${query.toString()}`;
  const details = {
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
      log.write(record.toLine({ ...details, code }, stage, log));
  };
  write('RequestReceived', 0);
  try {
    const auditHooks = {
      annotate: record.annotate.bind(record),
      auditRequestObject: record.recordRequest.bind(record),
    };
    const reply = await work(withRequestChanges(request, auditHooks));
    recordReply(record, reply, request);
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
function toRequestInfo(request: RestRequest): ResourceInfo {
  const { verb, resource, namespace = '', name = '', subresource = '' } = request;
  const { group, version, plural } = resource;
  const root = group === '' ? ['api'] : ['apis', group];
  const scope = namespace === '' ? [] : ['namespaces', namespace];
  const segments = [...root, version, ...scope, plural, name, subresource];
  const path = `/${segments.filter((segment) => segment !== '').join('/')}`;
  return {
    type: 'resource',
    verb,
    path,
    group,
    version,
    plural,
    subresource,
    name,
    trailingSegments: [],
    namespace: isNamespaces(resource) ? name : namespace,
  };
}
