// Captions for rejected requests, with the reason and the error that the client prints.
import { isPerson, isWrite } from './client-kinds.js';
import { reasons } from './kubectl-commands.js';
import { big, plain, refused, terminal, type Evidence } from './detail-panel.js';
import { duration, kindOf, objectOf, subjectOf, whoOf } from './format.js';
import type { About, RequestSentence } from './types.js';

const code = ({ request }: About): number => request.answered?.code ?? 0;
/** Shortens the error message. The object's name is already on screen. */
const message = ({ request }: About): string =>
  (request.answered?.message ?? '')
    .replace(/^Operation cannot be fulfilled on [^:]+:/, '…')
    .replace(/; please apply your changes to the latest version.*$/, '; …');

const evidence = (about: About): Evidence => {
  const { request } = about;
  const text = `Error from server (${reasons[code(about)] ?? code(about)}): ${message(about)}`;
  if (isPerson(request)) return terminal(request, refused(text));
  return big(plain(`${request.method} ${request.path}`), refused(text));
};

export const refusals: readonly RequestSentence[] = [
  {
    scene: 'refused',
    when: (about) => code(about) === 409 && /already exists/.test(message(about)),
    say: ({ request }) =>
      `There is a ${kindOf(request.plural)} ${request.name} already.`.replace('  ', ' '),
    more: () => 'A key is made once. So it is refused, and reaches no disk.',
    evidence,
  },
  {
    scene: 'refused',
    when: (about) => code(about) === 409 && /modified/.test(message(about)),
    say: ({ memory, request, picture }) => {
      const past = memory.key(request.asks?.key ?? keyOfRequest(request)) ?? undefined;
      const revision = past?.states.findLast(
        (state) => state.revision <= picture.revision,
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
    when: (about) => code(about) === 403 && /is forbidden: User/.test(message(about)),
    say: ({ request }) => `${subjectOf(request)} may not do this.`,
    more: ({ request }) =>
      `No role lets \`${request.user ?? whoOf(request)}\` ${request.verb} ${request.plural} here. The way ends at the second station.`,
    evidence,
  },
  {
    scene: 'refused',
    when: (about) => code(about) === 404,
    say: ({ request }) => `There is no ${objectOf(request)}.`,
    more: ({ request }) =>
      isWrite(request) ? 'What is not stored cannot be changed.' : 'No key has this name.',
    evidence,
  },
  {
    scene: 'refused',
    when: (about) => code(about) === 410,
    say: () => 'That is too long ago.',
    more: () =>
      'What came after that revision is compacted away. A controller lists everything now, and watches from there.',
    evidence,
  },
  {
    scene: 'refused',
    when: (about) => code(about) === 422 || code(about) === 400,
    say: () => 'It breaks a rule.',
    more: () => 'All mistakes are told at once. Nothing was written.',
    evidence,
  },
  {
    scene: 'refused',
    when: (about) => code(about) === 503 && /no leader/.test(message(about)),
    say: () => 'Nobody can write now.',
    more: ({ members, request }) =>
      request.place === undefined
        ? `More than half of ${members.length} members must have a write. Start one again, and try once more.`
        : 'Its entry is in one log, and that is too few. When others are back, it may still come true.',
    evidence,
  },
  {
    scene: 'refused',
    when: (about) => code(about) >= 500,
    say: ({ request }) =>
      `It did not work, after ${duration((request.answered?.at ?? 0) - request.at)}.`,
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
export const keyOfRequest = ({ plural, namespace, name }: About['request']): string =>
  ['/registry', plural, namespace, name].filter((part) => part !== '').join('/');
