// Captions for each stage of a request, from the command to the response.

import { isInteractive } from './client-kinds.js';
import { formatStatusLine, keyOfRequest } from './http.js';
import {
  added,
  largePanel,
  dim,
  diskTimingPanel,
  columnsPanel,
  plain,
  errorLine,
  httpPanel,
  transactionPanel,
  formatYamlDiff,
  type DetailPanel,
} from './detail-panel.js';
import { quorumSize } from '../view-model/members.js';
import {
  formatDuration,
  kindOf,
  numberWord,
  describeObject,
  subjectOf,
  requesterName,
} from './format.js';
import type { RequestRecord } from '../state/records.js';
import type { RequestCaptionContext, RequestCaptionTemplate } from './types.js';
import { pausedCaption, disconnectedCaption } from './breakpoints.js';
import { rejectionCaptions } from './rejections.js';

const isStatus = ({ request }: RequestCaptionContext): boolean =>
  /\/status(?:\?|$)/.test(request.path);

const describeHttpRequest = (): string => 'The client sends an HTTP request to the API server.';

function describeRead({ request }: RequestCaptionContext): string {
  const revision = /^\/at\/(\d+)\//.exec(request.path)?.[1];
  if (revision !== undefined)
    return `The value comes from the store’s history, as of revision ${revision}.`;
  return request.verb === 'list' && request.name === ''
    ? `A list is a range read of the keys under \`${keyOfRequest(request)}\`. It creates no revision.`
    : 'A read adds no log entry and creates no revision.';
}

function appliedPanel({ eventStore, request, revision }: RequestCaptionContext): DetailPanel {
  const key = request.txn?.key ?? '';
  const state = eventStore.key(key)?.states.find((each) => each.revision === revision);
  if (state === undefined) return largePanel(plain(key));
  return largePanel(
    plain(key),
    state.isDeleted
      ? errorLine('deleted')
      : dim(`mod_revision ${revision}, version ${state.version}`),
  );
}

export const requestCaptions: readonly RequestCaptionTemplate[] = [
  {
    scene: 'request',
    when: (context) => !isInteractive(context.request) && isStatus(context),
    headline: () => 'A controller updates a status.',
    description: ({ request }) =>
      `The client is ${requesterName(request)}. Controllers use the same API as kubectl.`,
    panel: ({ request }) => httpPanel(request),
  },
  {
    scene: 'request',
    when: ({ request }) => !isInteractive(request),
    headline: ({ request }) =>
      `A controller ${verbPhrases[request.verb] ?? 'updates'} ${describeTarget(request)}.`,
    description: ({ request }) =>
      `The client is ${requesterName(request)}. Controllers use the same API as kubectl.`,
    panel: ({ request }) => httpPanel(request),
  },
  {
    scene: 'request',
    when: ({ request, summary }) => request.verb === 'create' && /^\d+ × /.test(summary),
    headline: ({ request, summary }) =>
      `${subjectOf(request)} requests ${summary.split(',')[0] ?? ''}.`,
    description: describeHttpRequest,
    panel: ({ request }) => httpPanel(request),
  },
  {
    scene: 'request',
    headline: ({ request }) =>
      `${subjectOf(request)} ${verbPhrases[request.verb] ?? 'updates'} ${describeTarget(request)}.`,
    description: describeHttpRequest,
    panel: ({ request }) => httpPanel(request),
  },
  {
    scene: 'auth',
    headline: () => 'Authentication and authorization',
    description: ({ request }) =>
      `The API server identifies the user, \`${request.user ?? 'unknown'}\`, and checks the permission to ${request.verb} ${request.plural}.`,
    panel: ({ request }) => httpPanel(request),
  },
  {
    scene: 'defaulted',
    headline: () => 'Defaults and admission',
    description: () =>
      'Omitted fields get default values. Admission plugins can then change or reject the object.',
    panel: ({ request }) => columnsPanel(formatYamlDiff(request.defaulted ?? [])),
  },
  {
    scene: 'validation',
    headline: () => 'Validation',
    description: () => 'The API server checks that the object’s fields have allowed values.',
    panel: ({ request }) => columnsPanel(formatYamlDiff(request.defaulted ?? [])),
  },
  {
    scene: 'compare',
    headline: () => 'Write only if the key is unchanged.',
    description: () =>
      'The store compares and writes in one transaction. This is called compare-and-swap.',
    panel: ({ request }) => transactionPanel(request),
  },
  {
    scene: 'appended',
    when: ({ members }) => members.length > 1,
    headline: () => 'The leader replicates the write.',
    description: ({ leader }) =>
      `${leader?.name ?? 'The leader'} appends an entry to its Raft log and sends it to the followers.`,
    panel: ({ eventStore, request, frame }) => diskTimingPanel(eventStore, request, frame.realTime),
  },
  {
    scene: 'appended',
    headline: () => 'The write is added to the log.',
    description: () => 'The entry is saved to disk before it is applied.',
    panel: ({ eventStore, request, frame }) => diskTimingPanel(eventStore, request, frame.realTime),
  },
  {
    scene: 'committed',
    when: ({ members }) => members.length > 1,
    headline: describeCommit,
    description: ({ members }) => {
      const spare = members.length - quorumSize(members.length);
      const failures = `${numberWord(spare)} member${spare === 1 ? '' : 's'}`;
      return `A quorum (a majority) has the entry on disk. A cluster of ${numberWord(members.length)} tolerates the failure of ${failures}.`;
    },
    panel: ({ eventStore, request, frame }) => diskTimingPanel(eventStore, request, frame.realTime),
  },
  {
    scene: 'committed',
    headline: () => 'Committed: the entry is on disk.',
    description: () =>
      'A single member is its own quorum. A cluster of three tolerates one failure.',
    panel: ({ eventStore, request, frame }) => diskTimingPanel(eventStore, request, frame.realTime),
  },
  {
    scene: 'revision',
    headline: ({ revision }) => `Applied as revision ${revision}.`,
    description: () => 'The store has applied the write. Each change gets the next revision.',
    panel: appliedPanel,
  },
  {
    scene: 'delivered',
    headline: () => 'Watches receive an event.',
    description: () => 'A watch delivers each matching change, in revision order.',
    panel: ({ frame }) =>
      largePanel(
        ...frame.watchers.map(({ name, lastEvent }) =>
          lastEvent === '' ? dim(name) : plain(`${name}: ${lastEvent}`),
        ),
      ),
  },
  {
    scene: 'response',
    headline: ({ request }) =>
      `${formatStatusLine(request)} in ${formatDuration((request.response?.at ?? 0) - request.at)}.`,
    description: () =>
      'The request is complete. Each change to a key is a dot in the store’s history.',
    panel: ({ request }) => httpPanel(request, added(formatStatusLine(request))),
  },
  {
    scene: 'read',
    when: ({ request }) => request.verb === 'watch' && (request.response?.code ?? 0) >= 400,
    headline: ({ request }) => `${subjectOf(request)} asks to watch ${request.plural}.`,
    description: () => 'A watch can name a resourceVersion to receive the changes after it.',
    panel: ({ request }) => httpPanel(request),
  },
  {
    scene: 'read',
    when: ({ request }) => request.verb === 'watch',
    headline: ({ request }) => `${subjectOf(request)} watches ${request.plural}.`,
    description: () => 'The request stays open, and the API server sends an event for each change.',
    panel: ({ request }) => httpPanel(request),
  },
  {
    scene: 'read',
    headline: ({ request }) => `${subjectOf(request)} reads ${describeObject(request)}.`,
    description: describeRead,
    panel: ({ request }) => httpPanel(request),
  },
  pausedCaption,
  disconnectedCaption,
  {
    scene: 'no leader',
    headline: ({ request }) => `${subjectOf(request)} waits for a leader.`,
    description: ({ members }) =>
      `The request cannot continue until a quorum of ${numberWord(quorumSize(members.length))} members elects a leader.`,
    panel: ({ request }) => httpPanel(request),
  },
  {
    scene: 'no quorum',
    headline: () => 'No quorum: the write must wait.',
    description: ({ members }) =>
      `The entry is not committed until more than half of the ${members.length} members have it on disk.`,
    panel: ({ eventStore, request, frame }) => diskTimingPanel(eventStore, request, frame.realTime),
  },
  {
    scene: 'connection lost',
    headline: ({ request }) => `${subjectOf(request)} gets no response.`,
    description: ({ request }) =>
      `The connection to ${request.member} closed. The client cannot tell whether the write was committed.`,
    panel: ({ request }) => httpPanel(request, errorLine('connection closed')),
  },
  ...rejectionCaptions,
];

const verbPhrases: Readonly<Record<string, string>> = {
  create: 'creates',
  update: 'updates',
  patch: 'updates',
  delete: 'deletes',
  deletecollection: 'deletes',
};

function describeTarget({ verb, plural, name }: RequestRecord): string {
  if (verb === 'create') return `a new ${kindOf(plural)}`;
  return name === '' ? plural : `the ${kindOf(plural)} ${name}`;
}

/**
 * Builds the quorum caption. More members than a quorum may have persisted the entry by the time it
 * commits.
 */
function describeCommit({ eventStore, request, members, cue }: RequestCaptionContext): string {
  const index = eventStore.column(request.columnNumber ?? Infinity)?.index ?? Infinity;
  const disks = [...eventStore.members.values()].filter(
    ({ saved }) => (saved.whenReached(index) ?? Infinity) <= cue.at,
  );
  return `Committed: ${disks.length} of ${members.length} members have it.`;
}
