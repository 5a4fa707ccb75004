// The details of a selected request: its command, HTTP call, defaulted fields, transaction, log
// entry, notified watchers and timings.
import { revisionOf } from '../state/entry-revisions.ts';
import { requestStages, type RequestStage } from '../../events.ts';
import { dim, formatDefaults, plain, transactionPanel, type PanelLine } from './detail-panel.ts';
import type { EventStore } from '../state/event-store.ts';
import { formatDuration } from './format.ts';
import type { RequestRecord, RevisionRecord } from '../state/records.ts';
import type { SelectionCaption } from './selection.ts';
import { formatLatency, formatRequestLine, formatStatusLine, requesterName } from './requests.ts';

const stageLabels: Readonly<Record<RequestStage, string>> = {
  client: 'received',
  auth: 'authentication, authorization',
  admission: 'defaults and admission',
  validation: 'validation',
  transaction: 'transaction',
};

interface Milestone {
  readonly label: string;
  readonly at: number;
}

function listMilestones(eventStore: EventStore, request: RequestRecord): readonly Milestone[] {
  const { passed, response, txn, holds } = request;
  const column = eventStore.column(request.columnNumber);
  const index = column?.index;
  const milestones: { label: string; at: number | undefined }[] = [
    ...requestStages.map((stage) => ({ label: stageLabels[stage], at: passed[stage] })),
    { label: 'sent to the store', at: txn?.at },
    ...holds.flatMap(({ breakpoint, from, to }) => [
      { label: `held: ${breakpoint}`, at: from },
      { label: 'released', at: breakpoint === 'followers' ? undefined : to },
    ]),
    { label: `response ${response?.code ?? ''}`, at: response?.at },
  ];
  if (index !== undefined) {
    milestones.push({ label: `entry ${index} in the log`, at: column?.at });
    for (const { name, saved } of eventStore.members.values())
      milestones.push({ label: `on disk at ${name}`, at: saved.whenReached(index) });
    milestones.push({
      label: `applied as revision ${column?.revision ?? ''}`,
      at: column?.appliedAt,
    });
  }
  milestones.push({
    label: 'watch events sent',
    at: revisionOf(eventStore, request)?.delivered?.at,
  });
  return milestones
    .filter((milestone): milestone is Milestone => milestone.at !== undefined)
    .sort((a, b) => a.at - b.at);
}

function watcherLines(eventStore: EventStore, { delivered }: RevisionRecord): readonly PanelLine[] {
  if (delivered === undefined) return [dim('no watch received this change')];
  const names = [...delivered.ids].map((id) => {
    const watch = eventStore.requests.get(id);
    return watch ? `${requesterName(watch)} watches ${watch.plural}` : 'a watch opened earlier';
  });
  const counts = new Map<string, number>();
  for (const name of names) counts.set(name, (counts.get(name) ?? 0) + 1);
  const lines = [...counts].map(([name, count]) =>
    plain(count > 1 ? `${name} (${count} times)` : name),
  );
  return delivered.more > 0 ? [...lines, dim(`and ${delivered.more} more`)] : lines;
}

export function requestCaption(eventStore: EventStore, request: RequestRecord): SelectionCaption {
  const { at, response, txn, defaulted = [], member, path, method, agent, user } = request;
  const column = eventStore.column(request.columnNumber);
  const record = revisionOf(eventStore, request);
  const milestones = listMilestones(eventStore, request);
  // Show the time since the request arrived and since the previous milestone.
  const times = milestones.map(({ label, at: when }, n) => {
    const sincePrevious = formatDuration(when - (milestones[n - 1]?.at ?? at));
    return plain(
      `${formatDuration(when - at).padStart(8)} ${`+${sincePrevious}`.padStart(9)}  ${label}`,
    );
  });
  const httpLines = [
    `${method} ${path}`,
    `User-Agent: ${agent}`,
    `user: ${user ?? 'unknown'}`,
    `member: ${member}`,
  ];
  const entry =
    column?.index === undefined || column.term === undefined
      ? []
      : [
          plain(`entry ${column.index}, term ${column.term}`),
          plain(`revision ${record?.revision ?? 'none yet'}`),
        ];
  // The panel shows the API server's compare-and-swap, which a call to the etcd API does not have.
  const condition = request.etcdCall ? [] : [...transactionPanel(request).columns.flat(), dim(' ')];
  const written = txn ? [...condition, ...entry] : [];
  return {
    headline: formatRequestLine(request),
    description: response
      ? `${formatStatusLine(request)}, after ${formatLatency(request)}.`
      : 'There is no response yet.',
    sheet: {
      lists: [
        { title: 'Timing', lines: times },
        { title: 'HTTP request', lines: httpLines.map(plain) },
        ...(written.length > 0 ? [{ title: 'Store transaction', lines: written }] : []),
        ...(defaulted.length > 0
          ? [{ title: 'Defaults and admission', lines: formatDefaults(defaulted) }]
          : []),
        ...(record ? [{ title: 'Watches notified', lines: watcherLines(eventStore, record) }] : []),
      ],
    },
  };
}
