// Captions for a write that is paused at a breakpoint, and for the writes queued behind it.
import { breakpointNames } from '../../events.js';
import {
  largePanel,
  dim,
  diskTimingPanel,
  columnsPanel,
  plain,
  httpPanel,
  transactionPanel,
  formatYamlDiff,
  type DetailPanel,
} from './detail-panel.js';
import { pluralize, subjectOf, requesterName } from './format.js';
import type { RequestCaptionContext, RequestCaptionTemplate } from './types.js';

export const pausedCaption: RequestCaptionTemplate = {
  scene: 'held',
  headline: ({ request }) =>
    `Held before ${breakpointNames[request.holds.at(-1)?.breakpoint ?? 'admission']}.`,
  description: (context) =>
    `${requesterName(context.request)} is waiting. The write resumes after five minutes at most. ${describeQueue(context)}`,
  panel: (context) => pausedPanel(context),
};

export const disconnectedCaption: RequestCaptionTemplate = {
  scene: 'disconnected',
  headline: ({ request }) => `${subjectOf(request)} disconnected.`,
  description: ({ request }) =>
    ['disk', 'followers'].includes(request.holds.at(-1)?.breakpoint ?? '')
      ? 'The write was already submitted to Raft, so it continues without the client.'
      : 'The request is canceled. Nothing was written.',
  panel: ({ request }) => httpPanel(request),
};

/** Builds the detail panel for the request's state at its breakpoint. */
function pausedPanel({ eventStore, request, frame }: RequestCaptionContext): DetailPanel {
  switch (request.holds.at(-1)?.breakpoint) {
    case 'transaction':
      return request.defaulted
        ? columnsPanel(formatYamlDiff(request.defaulted))
        : transactionPanel(request);
    case 'disk':
      return transactionPanel(request);
    case 'followers':
      return diskTimingPanel(eventStore, request, frame.realTime);
    default:
      return largePanel(
        plain(`${request.method} ${request.path.split('?')[0] ?? ''}`),
        dim('the request as sent, before admission'),
      );
  }
}

/**
 * Describes the effect on other writes. They queue behind a write that is paused at the Raft log,
 * and overtake one that is paused earlier.
 */
function describeQueue({
  eventStore,
  request,
  frame: { realTime },
}: RequestCaptionContext): string {
  const breakpoint = request.holds.at(-1)?.breakpoint;
  if (breakpoint === 'admission' || breakpoint === 'transaction')
    return 'Other writes are not blocked.';
  const waiting = [...eventStore.requests.values()].filter(
    ({ id, txn, response, endedAt }) =>
      id !== request.id &&
      txn !== undefined &&
      txn.at <= realTime &&
      (response?.at ?? endedAt ?? Infinity) > realTime,
  ).length;
  return waiting === 0
    ? 'Later writes queue behind it.'
    : `${pluralize(waiting, 'later write queues', 'later writes queue')} behind it.`;
}
