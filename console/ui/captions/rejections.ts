// Captions for rejected requests, with the reason and the error that the client prints.
import { errorLine, httpPanel, type Caption, type RequestContext } from './detail-panel.ts';
import {
  describeObject,
  formatLatency,
  formatStatusLine,
  isWrite,
  keyOfRequest,
  requesterName,
  subjectOf,
} from './requests.ts';
import {
  isMissingNamespace,
  isRejectedByStore,
  isUnknownResource,
} from '../playback/rejection-stage.ts';
import {
  countReachable,
  describeAvailability,
  hasQuorum,
  leaderOf,
  countVoters,
  describeVoters,
  quorumSize,
} from '../view-model/members.ts';

export function rejectionCaption(context: RequestContext): Caption {
  const { request } = context;
  const { code = 0, message: fullMessage = '' } = request.response ?? {};
  // The object's name is already on screen.
  const message = fullMessage
    .replace(/^Operation cannot be fulfilled on [^:]+: /, '')
    .replace(/; please apply your changes to the latest version.*$/, '');
  const explain = code >= 500 ? explainServerError : explainClientError;
  const [headline, description] = explain(context, code, message);
  const panel = httpPanel(request, errorLine(`${formatStatusLine(request)}: ${message}`));
  return { headline, description, panel };
}

type Explanation = readonly [headline: string, description: string];

function explainClientError(context: RequestContext, code: number, message: string): Explanation {
  const { request } = context;
  if (code === 409 && message.includes('already exists'))
    return [
      `${describeObject(request)} already exists.`,
      'A create succeeds only if the key does not exist. The stored object is unchanged.',
    ];
  if (code === 409 && message.includes('modified'))
    return [
      `409 Conflict: ${describeConflict(context)}.`,
      'The key has changed since the client read it. The write would undo that change, so it is rejected.',
    ];
  if (code === 409 && message.startsWith('Apply failed'))
    return [
      '409 Conflict: the field has an owner.',
      'The stored `managedFields` name another manager. Nothing was written.',
    ];
  if (code === 401)
    return ['The client is not authenticated.', 'Its credentials are missing or invalid.'];
  if (code === 404 && isUnknownResource(request))
    return ['The API has no such resource.', 'The URL matches none of this server’s resources.'];
  if (code === 404 && isMissingNamespace(request))
    return [
      `Namespace ${request.namespace} was not found.`,
      'Admission rejects a new object whose namespace does not exist.',
    ];
  if (code === 403 && message.includes('is forbidden: User'))
    return [
      `${subjectOf(request)} is not authorized.`,
      `User \`${request.user ?? requesterName(request)}\` has no permission to ${request.verb} ${request.plural} here, so the response is 403 Forbidden.`,
    ];
  if (code === 404)
    return [
      `${describeObject(request)} was not found.`,
      isWrite(request)
        ? 'The request refers to an object that does not exist.'
        : 'The store has no such key.',
    ];
  if (code === 410)
    return [
      '410 Gone: the revision is too old.',
      'That part of the history was compacted. The client must list again and start a new watch.',
    ];
  if (code === 422 || code === 400)
    return ['The request is invalid.', 'The error describes what is wrong. Nothing was written.'];
  return [
    'The request was rejected.',
    'The API server returned an error, for example from admission.',
  ];
}

function describeConflict({ eventStore, request, frame }: RequestContext): string {
  const history = eventStore.key(request.txn?.key ?? keyOfRequest(request));
  const current = history?.states.findLast(({ revision }) => revision <= frame.revision);
  const sent = request.response?.expected;
  return current === undefined || sent === undefined
    ? 'the object has changed'
    : `resourceVersion ${sent} is not ${current.revision}`;
}

function explainServerError(context: RequestContext, code: number, message: string): Explanation {
  const { request, frame } = context;
  if (message.includes('database space exceeded'))
    return [
      'The store is full.',
      'While the NOSPACE alarm is active, no key can be created or updated.',
    ];
  if (frame.members.length > 0 && !hasQuorum(frame.members)) {
    const ofWrite =
      request.columnNumber === undefined
        ? 'Without a quorum there is no leader, and nothing can be committed.'
        : 'The entry is in the log but is not committed. It may still be committed when a quorum is back.';
    const ofRead = 'Reads fail too, because one member cannot know that its copy is current.';
    return [
      `No quorum: ${describeAvailability(frame.members)}.`,
      isWrite(request) ? ofWrite : ofRead,
    ];
  }
  if (frame.members.some(({ name, state }) => name === request.member && state === 'cut off'))
    return [
      `${request.member} cannot reach a quorum.`,
      'It is cut off from the other members, so the request failed.',
    ];
  const reachable = countReachable(frame.members, request.member);
  const quorum = quorumSize(countVoters(frame.members));
  if (isRejectedByStore(request) && reachable > 0 && reachable < quorum)
    return [
      `${request.member} cannot reach a quorum.`,
      `Its side of the partition has ${reachable} of ${describeVoters(frame.members)}, and a quorum is ${quorum}.`,
    ];
  if (code === 503 && message.includes('no leader'))
    return [
      leaderOf(frame.members)
        ? `${request.member} knew of no leader.`
        : 'The cluster has no leader.',
      'The election has not finished in time. The client can retry.',
    ];
  return [
    `The request failed after ${formatLatency(request)}.`,
    'The server could not complete it. The client can retry.',
  ];
}
