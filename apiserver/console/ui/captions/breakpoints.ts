// Captions for a write that is paused at a breakpoint, and for the writes queued behind it.
import {
  big,
  dim,
  disksOf,
  inColumns,
  plain,
  terminal,
  transactionOf,
  yamlOf,
  type Evidence,
} from './detail-panel.js';
import { plus, subjectOf, whoOf } from './format.js';
import type { About, RequestSentence } from './types.js';

const gates: Readonly<Record<string, string>> = {
  admission: 'before admission',
  transaction: 'before the transaction',
  disk: 'before the leader’s disk',
  followers: 'before the followers answer',
};

export const heldSentence: RequestSentence = {
  scene: 'held',
  say: ({ request }) => `Held ${gates[request.holds.at(-1)?.gate ?? ''] ?? 'on its way'}.`,
  more: (about) =>
    `${whoOf(about.request)} really waits, for at most five minutes. ${behind(about)}`,
  evidence: (about) => held(about),
};

export const leftSentence: RequestSentence = {
  scene: 'left',
  say: ({ request }) => `${subjectOf(request)} did not wait for the answer.`,
  more: ({ request }) =>
    ['disk', 'followers'].includes(request.holds.at(-1)?.gate ?? '')
      ? 'The write was on its way into the log already, and goes on without it.'
      : 'So the request ends here. It has written nothing.',
  evidence: ({ request }) => terminal(request, dim('^C')),
};

/** Builds the detail panel for the request's state at its breakpoint. */
function held({ memory, request, picture }: About): Evidence {
  switch (request.holds.at(-1)?.gate) {
    case 'transaction':
      return request.filled ? inColumns(yamlOf(request.filled)) : transactionOf(request);
    case 'disk':
      return transactionOf(request);
    case 'followers':
      return disksOf(memory, request, picture.real);
    default:
      return big(
        plain(`${request.method} ${request.path.split('?')[0] ?? ''}`),
        dim('as it was sent: nothing is filled in yet'),
      );
  }
}

/**
 * Describes the effect on other writes. They queue behind a write that is paused at the Raft log,
 * and overtake one that is paused earlier.
 */
function behind({ memory, request, picture: { real } }: About): string {
  const gate = request.holds.at(-1)?.gate;
  if (gate === 'admission' || gate === 'transaction') return 'Other writes overtake it.';
  const waiting = [...memory.requests.values()].filter(
    ({ id, asks, answered, endedAt }) =>
      id !== request.id &&
      asks !== undefined &&
      asks.at <= real &&
      (answered?.at ?? endedAt ?? Infinity) > real,
  ).length;
  return waiting === 0
    ? 'Later writes queue behind it.'
    : `${plus(waiting, 'later write queues', 'later writes queue')} behind it.`;
}
