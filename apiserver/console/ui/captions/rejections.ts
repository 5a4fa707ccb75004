// Captions for rejected requests, with the reason and the error that the client prints.
import { isInteractive, isWrite } from './client-kinds.js';
import { statusReasons } from './kubectl-commands.js';
import { big, plain, errorLine, terminal, type DetailPanel } from './detail-panel.js';
import { formatDuration, kindOf, describeObject, subjectOf, requesterName } from './format.js';
import type { RequestCaptionContext, RequestCaptionTemplate } from './types.js';

const code = ({ request }: RequestCaptionContext): number => request.response?.code ?? 0;
/** Shortens the error message. The object's name is already on screen. */
const message = ({ request }: RequestCaptionContext): string =>
  (request.response?.message ?? '')
    .replace(/^Operation cannot be fulfilled on [^:]+:/, '…')
    .replace(/; please apply your changes to the latest version.*$/, '; …');

const panel = (context: RequestCaptionContext): DetailPanel => {
  const { request } = context;
  const text = `Error from server (${statusReasons[code(context)] ?? code(context)}): ${message(context)}`;
  if (isInteractive(request)) return terminal(request, errorLine(text));
  return big(plain(`${request.method} ${request.path}`), errorLine(text));
};

export const rejectionCaptions: readonly RequestCaptionTemplate[] = [
  {
    scene: 'rejected',
    when: (context) => code(context) === 409 && /already exists/.test(message(context)),
    headline: ({ request }) =>
      `${kindOf(request.plural)} ${request.name} already exists.`.replace('  ', ' '),
    description: () =>
      'A create succeeds only if the key does not exist. The stored object is unchanged.',
    panel,
  },
  {
    scene: 'rejected',
    when: (context) => code(context) === 409 && /modified/.test(message(context)),
    headline: ({ eventStore, request, frame }) => {
      const history = eventStore.key(request.txn?.key ?? keyOfRequest(request)) ?? undefined;
      const revision = history?.states.findLast(
        (state) => state.revision <= frame.revision,
      )?.revision;
      return revision === undefined
        ? 'Conflict: the object has changed.'
        : `Conflict: the key is at revision ${revision}.`;
    },
    description: ({ request }) => {
      const copy = request.response?.expected;
      const read = copy === undefined ? '' : `${subjectOf(request)} sent resourceVersion ${copy}. `;
      return `${read}The write would overwrite a newer change, so it is rejected.`;
    },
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
    when: (context) => code(context) === 503 && /no leader/.test(message(context)),
    headline: () => 'The cluster has no leader.',
    description: ({ members, request }) =>
      request.place === undefined
        ? `An election needs a quorum: more than half of the ${members.length} members. Recover a member, then retry.`
        : 'The entry is in the log but is not committed. It may still be committed when a quorum is back.',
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

/**
 * Derives the key from the request, because a stale resourceVersion is rejected before any
 * transaction names the key.
 */
export const keyOfRequest = ({
  plural,
  namespace,
  name,
}: RequestCaptionContext['request']): string =>
  ['/registry', plural, namespace, name].filter((part) => part !== '').join('/');
