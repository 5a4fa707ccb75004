// Captions for a write that is paused at a breakpoint, and for the writes queued behind it.
import {
  big,
  dim,
  diskTimingPanel,
  inColumns,
  plain,
  terminal,
  transactionPanel,
  formatYamlDiff,
  type DetailPanel,
} from './detail-panel.js';
import { pluralize, subjectOf, requesterName } from './format.js';
import type { RequestCaptionContext, RequestCaptionTemplate } from './types.js';

const breakpointLabels: Readonly<Record<string, string>> = {
  admission: 'before admission',
  transaction: 'before the transaction',
  disk: 'before the leader’s disk',
  followers: 'before the followers answer',
};

export const pausedCaption: RequestCaptionTemplate = {
  scene: 'held',
  say: ({ request }) =>
    `Held ${breakpointLabels[request.holds.at(-1)?.gate ?? ''] ?? 'on its way'}.`,
  more: (context) =>
    `${requesterName(context.request)} really waits, for at most five minutes. ${describeQueue(context)}`,
  evidence: (context) => pausedPanel(context),
};

export const disconnectedCaption: RequestCaptionTemplate = {
  scene: 'left',
  say: ({ request }) => `${subjectOf(request)} did not wait for the answer.`,
  more: ({ request }) =>
    ['disk', 'followers'].includes(request.holds.at(-1)?.gate ?? '')
      ? 'The write was on its way into the log already, and goes on without it.'
      : 'So the request ends here. It has written nothing.',
  evidence: ({ request }) => terminal(request, dim('^C')),
};

/** Builds the detail panel for the request's state at its breakpoint. */
function pausedPanel({ eventStore, request, frame }: RequestCaptionContext): DetailPanel {
  switch (request.holds.at(-1)?.gate) {
    case 'transaction':
      return request.filled ? inColumns(formatYamlDiff(request.filled)) : transactionPanel(request);
    case 'disk':
      return transactionPanel(request);
    case 'followers':
      return diskTimingPanel(eventStore, request, frame.real);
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
function describeQueue({ eventStore, request, frame: { real } }: RequestCaptionContext): string {
  const gate = request.holds.at(-1)?.gate;
  if (gate === 'admission' || gate === 'transaction') return 'Other writes overtake it.';
  const waiting = [...eventStore.requests.values()].filter(
    ({ id, asks, answered, endedAt }) =>
      id !== request.id &&
      asks !== undefined &&
      asks.at <= real &&
      (answered?.at ?? endedAt ?? Infinity) > real,
  ).length;
  return waiting === 0
    ? 'Later writes queue behind it.'
    : `${pluralize(waiting, 'later write queues', 'later writes queue')} behind it.`;
}
