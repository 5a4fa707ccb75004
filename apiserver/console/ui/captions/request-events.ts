// Captions for each stage of a request, from the command to the response.
import { shellWord } from '../../../apimachinery/shell-quote.js';
import { isPerson } from './client-kinds.js';
import { commandOf, outcomeOf } from './kubectl-commands.js';
import {
  added,
  big,
  dim,
  disksOf,
  inColumns,
  plain,
  refused,
  terminal,
  transactionOf,
  yamlOf,
} from './detail-panel.js';
import { majorityOf } from '../view-model/members.js';
import {
  duration,
  kindOf,
  numberWord,
  objectOf,
  startsSentence,
  subjectOf,
  whoOf,
} from './format.js';
import type { Request } from '../state/records.js';
import type { About, RequestSentence } from './types.js';
import { heldSentence, leftSentence } from './breakpoints.js';
import { refusals } from './rejections.js';

const isStatus = ({ request }: About): boolean => /\/status(?:\?|$)/.test(request.path);
/** Longer paths are shortened from the start, so that they do not need a line of their own. */
const pathMax = 46;
function http({ request }: About): string {
  const [path = ''] = request.path.split('?');
  const tail = path.slice(path.indexOf('/namespaces/'));
  return `${request.method} ${path.length > pathMax && tail !== path ? `…${tail}` : path}`;
}

const becomesOne = (about: About): string => {
  const from = / -f /.test(commandOf(about.request)) ? 'file' : 'command';
  return `The ${from} becomes one request: \`${http(about)}\``;
};

export const requestSentences: readonly RequestSentence[] = [
  {
    scene: 'asks for',
    when: (about) => !isPerson(about.request) && isStatus(about),
    say: () => 'A controller saw it and reports back.',
    more: ({ request }) => `Programs write the same way as people. This one is ${whoOf(request)}.`,
    evidence: (about) => big(plain(http(about))),
  },
  {
    scene: 'asks for',
    when: ({ request }) => !isPerson(request),
    say: ({ request }) => `A controller ${deeds[request.verb] ?? 'changes'} ${aThing(request)}.`,
    more: ({ request }) => `It is ${whoOf(request)}. Programs write the same way as people.`,
    evidence: (about) => big(plain(http(about))),
  },
  {
    scene: 'asks for',
    when: ({ request, summary }) => request.verb === 'create' && /^\d+ × /.test(summary),
    say: ({ request, summary }) => `${subjectOf(request)} asks for ${summary.split(',')[0] ?? ''}.`,
    more: becomesOne,
    evidence: ({ request }) => terminal(request),
  },
  {
    scene: 'asks for',
    say: ({ request }) =>
      `${subjectOf(request)} ${deeds[request.verb] ?? 'changes'} ${aThing(request)}.`,
    more: becomesOne,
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
    evidence: ({ request }) => inColumns(yamlOf(request.filled ?? [])),
  },
  {
    scene: 'rules',
    say: () => 'Does it keep all rules?',
    more: () => 'Every mistake would be told at once. There is none.',
    evidence: ({ request }) => inColumns(yamlOf(request.filled ?? [])),
  },
  {
    scene: 'compare',
    say: () => 'Write it, unless somebody was faster.',
    more: () =>
      'Compare and put are one transaction. Until it is decided, the dot is only pencilled in.',
    evidence: ({ request }) => transactionOf(request),
  },
  {
    scene: 'written',
    when: ({ members }) => members.length > 1,
    say: () => 'The leader writes it down first.',
    more: ({ leader }) =>
      `It goes into the log of ${leader?.name ?? 'the leader'} and onto its disk. Meanwhile the others get a copy.`,
    evidence: ({ memory, request, picture }) => disksOf(memory, request, picture.real),
  },
  {
    scene: 'written',
    say: () => 'It is written down first.',
    more: () => 'The entry goes into the log, and onto the disk.',
    evidence: ({ memory, request, picture }) => disksOf(memory, request, picture.real),
  },
  {
    scene: 'enough',
    when: ({ members }) => members.length > 1,
    say: enough,
    more: ({ members }) => {
      const spare = members.length - majorityOf(members.length);
      const machines = `${startsSentence(numberWord(spare))} machine${spare === 1 ? '' : 's'}`;
      return `${machines} may burn down now, and the entry is still there.`;
    },
    evidence: ({ memory, request, picture }) => disksOf(memory, request, picture.real),
  },
  {
    scene: 'enough',
    say: () => 'It is on the disk. That is enough.',
    more: () => 'There is one member only. With three, one may burn down.',
    evidence: ({ memory, request, picture }) => disksOf(memory, request, picture.real),
  },
  {
    scene: 'revision',
    say: ({ revision }) => `Now it is true: revision ${revision}.`,
    more: ({ members }) =>
      members.length > 1
        ? 'Each member applies the entry to its own copy of the registry.'
        : 'The entry is applied to the registry.',
    evidence: (about) =>
      big(
        plain(`$ etcdctl get ${shellWord(about.request.asks?.key ?? '')}`),
        dim(`revision ${about.revision}  ${about.summary}`),
      ),
  },
  {
    scene: 'told',
    say: () => 'Whoever watches is told.',
    more: () => 'A watch is a walk along the revisions, one dot after the other.',
    evidence: ({ picture }) =>
      big(
        ...picture.watchers.map(({ name, last }) =>
          last === '' ? dim(name) : plain(`${name}: ${last}`),
        ),
      ),
  },
  {
    scene: 'answered',
    say: ({ request }) =>
      `${subjectOf(request)} has the answer after ${duration((request.answered?.at ?? 0) - request.at)}.`,
    more: () => 'The request is history now: one column, which nobody can change.',
    evidence: ({ request }) => terminal(request, added(outcomeOf(request))),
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
    say: ({ request }) => `${subjectOf(request)} reads ${objectOf(request)}.`,
    more: () => 'Reading changes nothing: no entry, no new revision, no disk.',
    evidence: ({ request }) => terminal(request),
  },
  heldSentence,
  leftSentence,
  {
    scene: 'waits',
    say: ({ request }) => `${subjectOf(request)} has to wait.`,
    more: ({ members }) =>
      `The command hangs: nobody leads. ${startsSentence(numberWord(majorityOf(members.length)))} members must agree on a leader first.`,
    evidence: ({ request }) => terminal(request, dim('▏')),
  },
  {
    scene: 'no majority',
    say: () => 'Not enough disks. The write has to wait.',
    more: ({ members }) =>
      `More than half of ${members.length} must have it. Nothing is lost, and nothing is promised.`,
    evidence: ({ memory, request, picture }) => disksOf(memory, request, picture.real),
  },
  {
    scene: 'lost',
    say: ({ request }) => `${subjectOf(request)} gets no answer.`,
    more: ({ request }) =>
      `The connection ended with ${request.member}. Whether the write counts, only the log knows.`,
    evidence: ({ request }) => terminal(request, refused('error: the connection was closed')),
  },
  ...refusals,
];

const deeds: Readonly<Record<string, string>> = {
  create: 'makes',
  update: 'changes',
  patch: 'changes',
  delete: 'deletes',
  deletecollection: 'deletes',
};

const aThing = ({ verb, plural, name }: Request): string =>
  verb === 'create' || name === '' ? `a new ${kindOf(plural)}` : `the ${kindOf(plural)} ${name}`;

/**
 * Builds the quorum caption. More members than a quorum may have persisted the entry by the time it
 * commits.
 */
function enough({ memory, request, members, beat }: About): string {
  const index = memory.column(request.place ?? Infinity)?.index ?? Infinity;
  const disks = [...memory.members.values()].filter(
    ({ saved }) => (saved.whenReached(index) ?? Infinity) <= beat.at,
  );
  const all = numberWord(members.length);
  const needed = numberWord(majorityOf(members.length));
  return disks.length === members.length
    ? `All ${all} disks have it. ${startsSentence(needed)} were enough.`
    : `${startsSentence(numberWord(disks.length))} of ${all} disks have it. That is enough.`;
}
