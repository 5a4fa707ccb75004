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
  sentenceCase,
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
  return `The ${from} becomes one request: \`${formatRequestLine(context)}\``;
};

export const requestCaptions: readonly RequestCaptionTemplate[] = [
  {
    scene: 'asks for',
    when: (context) => !isInteractive(context.request) && isStatus(context),
    say: () => 'A controller saw it and reports back.',
    more: ({ request }) =>
      `Programs write the same way as people. This one is ${requesterName(request)}.`,
    evidence: (context) => big(plain(formatRequestLine(context))),
  },
  {
    scene: 'asks for',
    when: ({ request }) => !isInteractive(request),
    say: ({ request }) =>
      `A controller ${verbPhrases[request.verb] ?? 'changes'} ${describeTarget(request)}.`,
    more: ({ request }) =>
      `It is ${requesterName(request)}. Programs write the same way as people.`,
    evidence: (context) => big(plain(formatRequestLine(context))),
  },
  {
    scene: 'asks for',
    when: ({ request, summary }) => request.verb === 'create' && /^\d+ × /.test(summary),
    say: ({ request, summary }) => `${subjectOf(request)} asks for ${summary.split(',')[0] ?? ''}.`,
    more: describeHttpRequest,
    evidence: ({ request }) => terminal(request),
  },
  {
    scene: 'asks for',
    say: ({ request }) =>
      `${subjectOf(request)} ${verbPhrases[request.verb] ?? 'changes'} ${describeTarget(request)}.`,
    more: describeHttpRequest,
    evidence: ({ request }) => terminal(request),
  },
  {
    scene: 'may',
    say: () => 'Who is this, and is it allowed?',
    more: ({ request }) =>
      `The request is signed by \`${request.user ?? 'nobody'}\`, who may ${request.verb} ${request.plural} here.`,
    evidence: ({ request }) => terminal(request),
  },
  {
    scene: 'filled',
    say: () => 'What was left out is filled in.',
    more: () => 'First the defaults, then admission, which may change or refuse.',
    evidence: ({ request }) => inColumns(formatYamlDiff(request.filled ?? [])),
  },
  {
    scene: 'rules',
    say: () => 'Does it keep all rules?',
    more: () => 'Every mistake would be told at once. There is none.',
    evidence: ({ request }) => inColumns(formatYamlDiff(request.filled ?? [])),
  },
  {
    scene: 'compare',
    say: () => 'Write it, unless somebody was faster.',
    more: () =>
      'Compare and put are one transaction. Until it is decided, the dot is only pencilled in.',
    evidence: ({ request }) => transactionPanel(request),
  },
  {
    scene: 'written',
    when: ({ members }) => members.length > 1,
    say: () => 'The leader writes it down first.',
    more: ({ leader }) =>
      `It goes into the log of ${leader?.name ?? 'the leader'} and onto its disk. Meanwhile the others get a copy.`,
    evidence: ({ eventStore, request, frame }) => diskTimingPanel(eventStore, request, frame.real),
  },
  {
    scene: 'written',
    say: () => 'It is written down first.',
    more: () => 'The entry goes into the log, and onto the disk.',
    evidence: ({ eventStore, request, frame }) => diskTimingPanel(eventStore, request, frame.real),
  },
  {
    scene: 'enough',
    when: ({ members }) => members.length > 1,
    say: describeCommit,
    more: ({ members }) => {
      const spare = members.length - quorumSize(members.length);
      const machines = `${sentenceCase(numberWord(spare))} machine${spare === 1 ? '' : 's'}`;
      return `${machines} may burn down now, and the entry is still there.`;
    },
    evidence: ({ eventStore, request, frame }) => diskTimingPanel(eventStore, request, frame.real),
  },
  {
    scene: 'enough',
    say: () => 'It is on the disk. That is enough.',
    more: () => 'There is one member only. With three, one may burn down.',
    evidence: ({ eventStore, request, frame }) => diskTimingPanel(eventStore, request, frame.real),
  },
  {
    scene: 'revision',
    say: ({ revision }) => `Now it is true: revision ${revision}.`,
    more: ({ members }) =>
      members.length > 1
        ? 'Each member applies the entry to its own copy of the registry.'
        : 'The entry is applied to the registry.',
    evidence: (context) =>
      big(
        plain(`$ etcdctl get ${shellQuote(context.request.asks?.key ?? '')}`),
        dim(`revision ${context.revision}  ${context.summary}`),
      ),
  },
  {
    scene: 'told',
    say: () => 'Whoever watches is told.',
    more: () => 'A watch is a walk along the revisions, one dot after the other.',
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
      `${subjectOf(request)} has the answer after ${formatDuration((request.answered?.at ?? 0) - request.at)}.`,
    more: () => 'The request is history now: one column, which nobody can change.',
    evidence: ({ request }) => terminal(request, added(formatOutcome(request))),
  },
  {
    scene: 'read',
    when: ({ request }) => request.verb === 'watch' && (request.answered?.code ?? 0) >= 400,
    say: ({ request }) => `${subjectOf(request)} wants to watch ${request.plural}.`,
    more: () => 'It names the revision after which it wants to be told of every change.',
    evidence: ({ request }) => terminal(request),
  },
  {
    scene: 'read',
    when: ({ request }) => request.verb === 'watch',
    say: ({ request }) => `${subjectOf(request)} watches ${request.plural}.`,
    more: () => 'The request stays open. From now on every change is told at once.',
    evidence: ({ request }) => terminal(request),
  },
  {
    scene: 'read',
    say: ({ request }) => `${subjectOf(request)} reads ${describeObject(request)}.`,
    more: () => 'Reading changes nothing: no entry, no new revision, no disk.',
    evidence: ({ request }) => terminal(request),
  },
  pausedCaption,
  disconnectedCaption,
  {
    scene: 'waits',
    say: ({ request }) => `${subjectOf(request)} has to wait.`,
    more: ({ members }) =>
      `The command hangs: nobody leads. ${sentenceCase(numberWord(quorumSize(members.length)))} members must agree on a leader first.`,
    evidence: ({ request }) => terminal(request, dim('▏')),
  },
  {
    scene: 'no majority',
    say: () => 'Not enough disks. The write has to wait.',
    more: ({ members }) =>
      `More than half of ${members.length} must have it. Nothing is lost, and nothing is promised.`,
    evidence: ({ eventStore, request, frame }) => diskTimingPanel(eventStore, request, frame.real),
  },
  {
    scene: 'lost',
    say: ({ request }) => `${subjectOf(request)} gets no answer.`,
    more: ({ request }) =>
      `The connection ended with ${request.member}. Whether the write counts, only the log knows.`,
    evidence: ({ request }) => terminal(request, errorLine('error: the connection was closed')),
  },
  ...rejectionCaptions,
];

const verbPhrases: Readonly<Record<string, string>> = {
  create: 'makes',
  update: 'changes',
  patch: 'changes',
  delete: 'deletes',
  deletecollection: 'deletes',
};

const describeTarget = ({ verb, plural, name }: RequestRecord): string =>
  verb === 'create' || name === '' ? `a new ${kindOf(plural)}` : `the ${kindOf(plural)} ${name}`;

/**
 * Builds the quorum caption. More members than a quorum may have persisted the entry by the time it
 * commits.
 */
function describeCommit({ eventStore, request, members, beat }: RequestCaptionContext): string {
  const index = eventStore.column(request.place ?? Infinity)?.index ?? Infinity;
  const disks = [...eventStore.members.values()].filter(
    ({ saved }) => (saved.whenReached(index) ?? Infinity) <= beat.at,
  );
  const all = numberWord(members.length);
  const needed = numberWord(quorumSize(members.length));
  return disks.length === members.length
    ? `All ${all} disks have it. ${sentenceCase(needed)} were enough.`
    : `${sentenceCase(numberWord(disks.length))} of ${all} disks have it. That is enough.`;
}
