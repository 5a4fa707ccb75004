// Captions for rejected requests, with the reason and the error that the client prints.
import { isWrite } from './client-kinds.js';
import { formatStatusLine, keyOfRequest } from './http.js';
import { errorLine, httpPanel, type DetailPanel } from './detail-panel.js';
import { hasQuorum } from '../view-model/members.js';
import {
  describeAvailability,
  formatDuration,
  describeObject,
  subjectOf,
  requesterName,
} from './format.js';
import type { RequestCaptionContext, RequestCaptionTemplate } from './types.js';

const code = ({ request }: RequestCaptionContext): number => request.response?.code ?? 0;
/** Shortens the error message. The object's name is already on screen. */
const message = ({ request }: RequestCaptionContext): string =>
  (request.response?.message ?? '')
    .replace(/^Operation cannot be fulfilled on [^:]+: /, '')
    .replace(/; please apply your changes to the latest version.*$/, '');

const panel = (context: RequestCaptionContext): DetailPanel =>
  httpPanel(
    context.request,
    errorLine(`${formatStatusLine(context.request)}: ${message(context)}`),
  );

export const rejectionCaptions: readonly RequestCaptionTemplate[] = [
  {
    scene: 'rejected',
    when: (context) => code(context) === 409 && /already exists/.test(message(context)),
    headline: ({ request }) => `${describeObject(request)} already exists.`,
    description: () =>
      'A create succeeds only if the key does not exist. The stored object is unchanged.',
    panel,
  },
  {
    scene: 'rejected',
    when: (context) => code(context) === 409 && /modified/.test(message(context)),
    headline: ({ eventStore, request, frame }) => {
      const history = eventStore.key(request.txn?.key ?? keyOfRequest(request));
      const revision = history?.states.findLast(
        (state) => state.revision <= frame.revision,
      )?.revision;
      const sent = request.response?.expected;
      return revision === undefined || sent === undefined
        ? '409 Conflict: the object has changed.'
        : `409 Conflict: resourceVersion ${sent} is not ${revision}.`;
    },
    description: () =>
      'The key has changed since the client read it. The write would undo that change, so it is rejected.',
    panel,
  },
  {
    scene: 'rejected',
    when: (context) => code(context) === 403 && /is forbidden: User/.test(message(context)),
    headline: ({ request }) => `${subjectOf(request)} is not authorized.`,
    description: ({ request }) =>
      `User \`${request.user ?? requesterName(request)}\` has no permission to ${request.verb} ${request.plural} here, so the response is 403 Forbidden.`,
    panel,
  },
  {
    scene: 'rejected',
    when: (context) => code(context) === 404,
    headline: ({ request }) => `${describeObject(request)} was not found.`,
    description: ({ request }) =>
      isWrite(request)
        ? 'The request refers to an object that does not exist.'
        : 'The store has no such key.',
    panel,
  },
  {
    scene: 'rejected',
    when: (context) => code(context) === 410,
    headline: () => '410 Gone: the revision is too old.',
    description: () =>
      'That part of the history was compacted. The client must list again and start a new watch.',
    panel,
  },
  {
    scene: 'rejected',
    when: (context) => code(context) === 422 || code(context) === 400,
    headline: () => 'The request is invalid.',
    description: () => 'The error describes what is wrong. Nothing was written.',
    panel,
  },
  {
    scene: 'rejected',
    when: (context) => code(context) >= 500 && !hasQuorum(context.members),
    headline: ({ members }) => `No quorum: ${describeAvailability(members)}.`,
    description: ({ request }) => {
      if (!isWrite(request))
        return 'Reads fail too, because one member cannot know that its copy is current.';
      return request.columnNumber === undefined
        ? 'Without a quorum there is no leader, and nothing can be committed.'
        : 'The entry is in the log but is not committed. It may still be committed when a quorum is back.';
    },
    panel,
  },
  {
    scene: 'rejected',
    when: (context) => code(context) === 503 && /no leader/.test(message(context)),
    headline: () => 'The cluster has no leader.',
    description: () => 'The election has not finished in time. The client can retry.',
    panel,
  },
  {
    scene: 'rejected',
    when: (context) => code(context) >= 500,
    headline: ({ request }) =>
      `The request failed after ${formatDuration((request.response?.at ?? 0) - request.at)}.`,
    description: () => 'The server could not complete it. The client can retry.',
    panel,
  },
  {
    scene: 'rejected',
    headline: () => 'The request was rejected.',
    description: () => 'The API server returned an error, for example from admission.',
    panel,
  },
];
