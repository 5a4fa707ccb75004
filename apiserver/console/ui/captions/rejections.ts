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
      `There is a ${kindOf(request.plural)} ${request.name} already.`.replace('  ', ' '),
    more: () => 'A key is made once. So it is refused, and reaches no disk.',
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
        ? 'But the key has moved on.'
        : `But the key has moved on to ${revision}.`;
    },
    more: ({ request }) => {
      const copy = request.answered?.expected;
      const read = copy === undefined ? '' : `${subjectOf(request)} had read it at ${copy}. `;
      return `${read}To write now would undo what came since. So it is refused, and reaches no disk.`;
    },
    evidence,
  },
  {
    scene: 'refused',
    when: (context) => code(context) === 403 && /is forbidden: User/.test(message(context)),
    say: ({ request }) => `${subjectOf(request)} may not do this.`,
    more: ({ request }) =>
      `No role lets \`${request.user ?? requesterName(request)}\` ${request.verb} ${request.plural} here. The way ends at the second station.`,
    evidence,
  },
  {
    scene: 'refused',
    when: (context) => code(context) === 404,
    say: ({ request }) => `There is no ${describeObject(request)}.`,
    more: ({ request }) =>
      isWrite(request) ? 'What is not stored cannot be changed.' : 'No key has this name.',
    evidence,
  },
  {
    scene: 'refused',
    when: (context) => code(context) === 410,
    say: () => 'That is too long ago.',
    more: () =>
      'What came after that revision is compacted away. A controller lists everything now, and watches from there.',
    evidence,
  },
  {
    scene: 'refused',
    when: (context) => code(context) === 422 || code(context) === 400,
    say: () => 'It breaks a rule.',
    more: () => 'All mistakes are told at once. Nothing was written.',
    evidence,
  },
  {
    scene: 'refused',
    when: (context) => code(context) === 503 && /no leader/.test(message(context)),
    say: () => 'Nobody can write now.',
    more: ({ members, request }) =>
      request.place === undefined
        ? `More than half of ${members.length} members must have a write. Start one again, and try once more.`
        : 'Its entry is in one log, and that is too few. When others are back, it may still come true.',
    evidence,
  },
  {
    scene: 'refused',
    when: (context) => code(context) >= 500,
    say: ({ request }) =>
      `It did not work, after ${formatDuration((request.answered?.at ?? 0) - request.at)}.`,
    more: () => 'The server says why. The client may try again.',
    evidence,
  },
  {
    scene: 'refused',
    say: () => 'Admission says no.',
    more: () => 'What a rule of this cluster refuses never reaches the store.',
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
