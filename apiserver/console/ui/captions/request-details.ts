// The details of a selected request: its command, HTTP call, defaulted fields, transaction, log
// entry, notified watchers and timings.
import { revisionOf } from '../state/entry-revisions.js';
import { stations, type Station } from '../../events.js';
import { commandOf, outcomeOf } from './kubectl-commands.js';
import { dim, plain, transactionOf, yamlOf, type Line } from './detail-panel.js';
import type { Memory } from '../state/event-store.js';
import { duration, whoOf } from './format.js';
import type { Request, Revision } from '../state/records.js';
import type { ChosenWords } from './selection.js';

const left: Readonly<Record<Station, string>> = {
  client: 'received',
  permission: 'who and may',
  admission: 'defaults and admission',
  rules: 'rules',
  transaction: 'transaction',
};

interface Moment {
  readonly what: string;
  readonly at: number;
}

function momentsOf(memory: Memory, request: Request): readonly Moment[] {
  const { passed, answered, asks, holds } = request;
  const column = memory.column(request.place ?? Infinity);
  const index = column?.index;
  const moments: { what: string; at: number | undefined }[] = [
    ...stations.map((station) => ({ what: left[station], at: passed[station] })),
    { what: 'asks the store', at: asks?.at },
    ...holds.flatMap(({ gate, from, to }) => [
      { what: `held: ${gate}`, at: from },
      { what: 'let go', at: gate === 'followers' ? undefined : to },
    ]),
    { what: `answer ${answered?.code ?? ''}`, at: answered?.at },
  ];
  if (index !== undefined) {
    moments.push({ what: `entry ${index} in the log`, at: column?.at });
    for (const { name, saved } of memory.members.values())
      moments.push({ what: `on the disk of ${name}`, at: saved.whenReached(index) });
    moments.push({ what: `revision ${column?.revision ?? ''} counts`, at: column?.appliedAt });
  }
  moments.push({ what: 'watchers are told', at: revisionOf(memory, request)?.told?.at });
  return moments
    .filter((moment): moment is Moment => moment.at !== undefined)
    .sort((a, b) => a.at - b.at);
}

function toldOf(memory: Memory, { told }: Revision): readonly Line[] {
  if (told === undefined) return [dim('nobody: no watch is open for it')];
  const names = [...told.ids].map((id) => {
    const watch = memory.requests.get(id);
    return watch ? `${whoOf(watch)} watches ${watch.plural}` : 'a watcher from before';
  });
  const counts = new Map<string, number>();
  for (const name of names) counts.set(name, (counts.get(name) ?? 0) + 1);
  const lines = [...counts].map(([name, count]) =>
    plain(count > 1 ? `${name} (${count} times)` : name),
  );
  return told.more > 0 ? [...lines, dim(`and ${told.more} more`)] : lines;
}

export function requestWords(memory: Memory, request: Request): ChosenWords {
  const { at, answered, asks, filled = [], member, path, method, agent, user } = request;
  const column = memory.column(request.place ?? Infinity);
  const made = revisionOf(memory, request);
  const moments = momentsOf(memory, request);
  // Show the time since the request arrived and since the previous milestone.
  const times = moments.map(({ what, at: when }, n) => {
    const took = duration(when - (moments[n - 1]?.at ?? at));
    return plain(`${duration(when - at).padStart(8)} ${`+${took}`.padStart(9)}  ${what}`);
  });
  const call = [
    `${method} ${path}`,
    `User-Agent: ${agent}`,
    `user: ${user ?? 'unknown'}`,
    `through: ${member}`,
  ];
  const entry =
    column?.index === undefined
      ? []
      : [
          plain(`entry ${column.index}, term ${column.term}`),
          plain(`revision ${made?.revision ?? 'none yet'}`),
        ];
  const written = asks ? [...transactionOf(request).columns.flat(), dim(' '), ...entry] : [];
  return {
    say: commandOf(request),
    more: answered
      ? `${outcomeOf(request)}, after ${duration(answered.at - at)}.`
      : 'It has no answer yet.',
    sheet: {
      lists: [
        { title: 'When', lines: times },
        { title: 'The HTTP call', lines: call.map(plain) },
        ...(written.length > 0 ? [{ title: 'What the store was asked', lines: written }] : []),
        ...(filled.length > 0 ? [{ title: 'What was filled in', lines: yamlOf(filled) }] : []),
        ...(made ? [{ title: 'Who was told', lines: toldOf(memory, made) }] : []),
      ],
    },
  };
}
