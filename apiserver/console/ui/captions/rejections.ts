// Captions for rejected requests, with the reason and the error that the client prints.
import { isInteractive, isWrite } from './client-kinds.js';
import { statusReasons } from './kubectl-commands.js';
import { big, plain, errorLine, terminal, type DetailPanel } from './detail-panel.js';
import { formatDuration, kindOf, describeObject, subjectOf, requesterName } from './format.js';
import type { RequestCaptionContext, RequestCaptionTemplate } from './types.js';

const code = ({ request }: RequestCaptionContext): number => request.answered?.code ?? 0;
/** Shortens the error message. The object's name is already on screen. */
const message = ({ request }: RequestCaptionContext): string =>
  (request.answered?.message ?? '')
    .replace(/^Operation cannot be fulfilled on [^:]+:/, '…')
    .replace(/; please apply your changes to the latest version.*$/, '; …');

const evidence = (context: RequestCaptionContext): DetailPanel => {
  const { request } = context;
  const text = `Error from server (${statusReasons[code(context)] ?? code(context)}): ${message(context)}`;
  if (isInteractive(request)) return terminal(request, errorLine(text));
  return big(plain(`${request.method} ${request.path}`), errorLine(text));
};

export const rejectionCaptions: readonly RequestCaptionTemplate[] = [
  {
    scene: 'refused',
    when: (context) => code(context) === 409 && /already exists/.test(message(context)),
    say: ({ request }) =>
      `${kindOf(request.plural)} ${request.name} already exists.`.replace('  ', ' '),
    more: () => 'A create succeeds only if the key does not exist. The stored object is unchanged.',
    evidence,
  },
  {
    scene: 'refused',
    when: (context) => code(context) === 409 && /modified/.test(message(context)),
    say: ({ eventStore, request, frame }) => {
      const history = eventStore.key(request.asks?.key ?? keyOfRequest(request)) ?? undefined;
      const revision = history?.states.findLast(
        (state) => state.revision <= frame.revision,
      )?.revision;
      return revision === undefined
        ? 'Conflict: the object has changed.'
        : `Conflict: the key is at revision ${revision}.`;
    },
    more: ({ request }) => {
      const copy = request.answered?.expected;
      const read = copy === undefined ? '' : `${subjectOf(request)} sent resourceVersion ${copy}. `;
      return `${read}The write would overwrite a newer change, so it is rejected.`;
    },
    evidence,
  },
  {
    scene: 'refused',
    when: (context) => code(context) === 403 && /is forbidden: User/.test(message(context)),
    say: ({ request }) => `${subjectOf(request)} is not authorized.`,
    more: ({ request }) =>
      `User \`${request.user ?? requesterName(request)}\` has no permission to ${request.verb} ${request.plural} here, so the response is 403 Forbidden.`,
    evidence,
  },
  {
    scene: 'refused',
    when: (context) => code(context) === 404,
    say: ({ request }) => `${describeObject(request)} was not found.`,
    more: ({ request }) =>
      isWrite(request)
        ? 'The request refers to an object that does not exist.'
        : 'The store has no such key.',
    evidence,
  },
  {
    scene: 'refused',
    when: (context) => code(context) === 410,
    say: () => '410 Gone: the revision is too old.',
    more: () =>
      'That part of the history was compacted. The client must list again and start a new watch.',
    evidence,
  },
  {
    scene: 'refused',
    when: (context) => code(context) === 422 || code(context) === 400,
    say: () => 'The request is invalid.',
    more: () => 'The error describes what is wrong. Nothing was written.',
    evidence,
  },
  {
    scene: 'refused',
    when: (context) => code(context) === 503 && /no leader/.test(message(context)),
    say: () => 'The cluster has no leader.',
    more: ({ members, request }) =>
      request.place === undefined
        ? `An election needs a quorum: more than half of the ${members.length} members. Recover a member, then retry.`
        : 'The entry is in the log but is not committed. It may still be committed when a quorum is back.',
    evidence,
  },
  {
    scene: 'refused',
    when: (context) => code(context) >= 500,
    say: ({ request }) =>
      `The request failed after ${formatDuration((request.answered?.at ?? 0) - request.at)}.`,
    more: () => 'The server could not complete it. The client can retry.',
    evidence,
  },
  {
    scene: 'refused',
    say: () => 'The request was rejected.',
    more: () => 'The API server returned an error, for example from admission.',
    evidence,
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
