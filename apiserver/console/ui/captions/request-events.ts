// Captions for each stage of a request, from the command to the response.
import { shellQuote } from '../../../apimachinery/shell-quote.js';
import { isInteractive } from './client-kinds.js';
import { formatCommand, formatOutcome } from './kubectl-commands.js';
import {
  added,
  big,
  dim,
  diskTimingPanel,
  inColumns,
  plain,
  errorLine,
  terminal,
  transactionPanel,
  formatYamlDiff,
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
/** Longer paths are shortened from the start, so that they do not need a line of their own. */
const maxPathLength = 46;
function formatRequestLine({ request }: RequestCaptionContext): string {
  const [path = ''] = request.path.split('?');
  const tail = path.slice(path.indexOf('/namespaces/'));
  return `${request.method} ${path.length > maxPathLength && tail !== path ? `…${tail}` : path}`;
}

const describeHttpRequest = (context: RequestCaptionContext): string => {
  const from = / -f /.test(formatCommand(context.request)) ? 'file' : 'command';
  return `The ${from} becomes an API server request: \`${formatRequestLine(context)}\``;
};

export const requestCaptions: readonly RequestCaptionTemplate[] = [
  {
    scene: 'asks for',
    when: (context) => !isInteractive(context.request) && isStatus(context),
    say: () => 'A controller updates a status.',
    more: ({ request }) =>
      `The client is ${requesterName(request)}. Controllers use the same API as kubectl.`,
    evidence: (context) => big(plain(formatRequestLine(context))),
  },
  {
    scene: 'asks for',
    when: ({ request }) => !isInteractive(request),
    say: ({ request }) =>
      `A controller ${verbPhrases[request.verb] ?? 'updates'} ${describeTarget(request)}.`,
    more: ({ request }) =>
      `The client is ${requesterName(request)}. Controllers use the same API as kubectl.`,
    evidence: (context) => big(plain(formatRequestLine(context))),
  },
  {
    scene: 'asks for',
    when: ({ request, summary }) => request.verb === 'create' && /^\d+ × /.test(summary),
    say: ({ request, summary }) => `${subjectOf(request)} requests ${summary.split(',')[0] ?? ''}.`,
    more: describeHttpRequest,
    evidence: ({ request }) => terminal(request),
  },
  {
    scene: 'asks for',
    say: ({ request }) =>
      `${subjectOf(request)} ${verbPhrases[request.verb] ?? 'updates'} ${describeTarget(request)}.`,
    more: describeHttpRequest,
    evidence: ({ request }) => terminal(request),
  },
  {
    scene: 'may',
    say: () => 'Authentication and authorization',
    more: ({ request }) =>
      `The API server identifies the user, \`${request.user ?? 'unknown'}\`, and checks the permission to ${request.verb} ${request.plural}.`,
    evidence: ({ request }) => terminal(request),
  },
  {
    scene: 'filled',
    say: () => 'Defaults and admission',
    more: () =>
      'Omitted fields get default values. Admission plugins can then change or reject the object.',
    evidence: ({ request }) => inColumns(formatYamlDiff(request.filled ?? [])),
  },
  {
    scene: 'rules',
    say: () => 'Validation',
    more: () => 'The API server checks that the object’s fields have allowed values.',
    evidence: ({ request }) => inColumns(formatYamlDiff(request.filled ?? [])),
  },
  {
    scene: 'compare',
    say: () => 'Write only if the key is unchanged.',
    more: () =>
      'The store compares and writes in one transaction. This is called compare-and-swap.',
    evidence: ({ request }) => transactionPanel(request),
  },
  {
    scene: 'written',
    when: ({ members }) => members.length > 1,
    say: () => 'The leader replicates the write.',
    more: ({ leader }) =>
      `${leader?.name ?? 'The leader'} appends an entry to its Raft log and sends it to the followers.`,
    evidence: ({ eventStore, request, frame }) => diskTimingPanel(eventStore, request, frame.real),
  },
  {
    scene: 'written',
    say: () => 'The write is added to the log.',
    more: () => 'The entry is saved to disk before it is applied.',
    evidence: ({ eventStore, request, frame }) => diskTimingPanel(eventStore, request, frame.real),
  },
  {
    scene: 'enough',
    when: ({ members }) => members.length > 1,
    say: describeCommit,
    more: ({ members }) => {
      const spare = members.length - quorumSize(members.length);
      const failures = `${numberWord(spare)} member${spare === 1 ? '' : 's'}`;
      return `A quorum (a majority) has the entry on disk. The cluster tolerates the failure of ${failures}.`;
    },
    evidence: ({ eventStore, request, frame }) => diskTimingPanel(eventStore, request, frame.real),
  },
  {
    scene: 'enough',
    say: () => 'Committed: the entry is on disk.',
    more: () => 'A single member is its own quorum. A cluster of three tolerates one failure.',
    evidence: ({ eventStore, request, frame }) => diskTimingPanel(eventStore, request, frame.real),
  },
  {
    scene: 'revision',
    say: ({ revision }) => `Applied as revision ${revision}.`,
    more: ({ members }) =>
      members.length > 1
        ? 'Each member applies the entry to its own copy of the key-value store.'
        : 'The entry is applied to the key-value store.',
    evidence: (context) =>
      big(
        plain(`$ etcdctl get ${shellQuote(context.request.asks?.key ?? '')}`),
        dim(`revision ${context.revision}  ${context.summary}`),
      ),
  },
  {
    scene: 'told',
    say: () => 'Watches receive an event.',
    more: () => 'A watch delivers each matching change, in revision order.',
    evidence: ({ frame }) =>
      big(
        ...frame.watchers.map(({ name, last }) =>
          last === '' ? dim(name) : plain(`${name}: ${last}`),
        ),
      ),
  },
  {
    scene: 'answered',
    say: ({ request }) =>
      `${subjectOf(request)} gets a response in ${formatDuration((request.answered?.at ?? 0) - request.at)}.`,
    more: () => 'The request is complete. Each change to a key is a dot in the store’s history.',
    evidence: ({ request }) => terminal(request, added(formatOutcome(request))),
  },
  {
    scene: 'read',
    when: ({ request }) => request.verb === 'watch' && (request.answered?.code ?? 0) >= 400,
    say: ({ request }) => `${subjectOf(request)} asks to watch ${request.plural}.`,
    more: () => 'A watch can name a resourceVersion to receive the changes after it.',
    evidence: ({ request }) => terminal(request),
  },
  {
    scene: 'read',
    when: ({ request }) => request.verb === 'watch',
    say: ({ request }) => `${subjectOf(request)} watches ${request.plural}.`,
    more: () => 'The request stays open, and the API server sends an event for each change.',
    evidence: ({ request }) => terminal(request),
  },
  {
    scene: 'read',
    say: ({ request }) => `${subjectOf(request)} reads ${describeObject(request)}.`,
    more: () => 'A read adds no log entry and creates no revision.',
    evidence: ({ request }) => terminal(request),
  },
  pausedCaption,
  disconnectedCaption,
  {
    scene: 'waits',
    say: ({ request }) => `${subjectOf(request)} waits for a leader.`,
    more: ({ members }) =>
      `The request cannot continue until a quorum of ${numberWord(quorumSize(members.length))} members elects a leader.`,
    evidence: ({ request }) => terminal(request, dim('▏')),
  },
  {
    scene: 'no majority',
    say: () => 'No quorum: the write must wait.',
    more: ({ members }) =>
      `The entry is not committed until more than half of the ${members.length} members have it on disk.`,
    evidence: ({ eventStore, request, frame }) => diskTimingPanel(eventStore, request, frame.real),
  },
  {
    scene: 'lost',
    say: ({ request }) => `${subjectOf(request)} gets no response.`,
    more: ({ request }) =>
      `The connection to ${request.member} closed. The client cannot tell whether the write was committed.`,
    evidence: ({ request }) => terminal(request, errorLine('error: the connection was closed')),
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
function describeCommit({ eventStore, request, members, beat }: RequestCaptionContext): string {
  const index = eventStore.column(request.place ?? Infinity)?.index ?? Infinity;
  const disks = [...eventStore.members.values()].filter(
    ({ saved }) => (saved.whenReached(index) ?? Infinity) <= beat.at,
  );
  return `Committed: ${disks.length} of ${members.length} members have it.`;
}
