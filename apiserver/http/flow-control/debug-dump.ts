// Serves /debug/api_priority_and_fairness/: plain-text tables of priority levels, queues and
// requests, with kube-apiserver's columns.
import { alignColumns } from '../../../runtime/text/columns.ts';
import { formatTime } from '../../apimachinery/time.ts';
import { textReply } from '../response/util.ts';
import type { RequestContext, Reply } from '../request-context.ts';
import type { FlowController } from './controller.ts';
import type { PriorityLevel, Queue, Ticket } from './priority-level.ts';

type Columns<T> = Readonly<Record<string, (row: T) => string | number | boolean>>;

const countRejected = (
  { counts }: FlowController,
  level: PriorityLevel,
  reasons: readonly string[],
): number =>
  counts
    .filter((counters) => counters.level === level.name)
    .flatMap(({ rejected }) => Object.entries(rejected))
    .reduce((sum, [reason, count]) => sum + (reasons.includes(reason) ? count : 0), 0);

const levelColumns = (flowControl: FlowController): Columns<PriorityLevel> => ({
  PriorityLevelName: ({ name }) => name,
  ActiveQueues: ({ queues }) => queues.filter(isActive).length,
  IsIdle: ({ isIdle, isExempt }) => isIdle && !isExempt,
  IsQuiescing: ({ isQuiescing }) => isQuiescing,
  WaitingRequests: ({ waiting }) => waiting,
  ExecutingRequests: ({ running }) => running,
  DispatchedRequests: ({ name }) =>
    flowControl.counts
      .filter(({ level }) => level === name)
      .reduce((sum, { dispatched }) => sum + dispatched, 0),
  RejectedRequests: (level) =>
    countRejected(flowControl, level, ['queue-full', 'concurrency-limit']),
  TimedoutRequests: (level) => countRejected(flowControl, level, ['time-out']),
  CancelledRequests: (level) => countRejected(flowControl, level, ['cancelled']),
});

const isActive = ({ running, waiting }: Queue): boolean => running + waiting.length > 0;

const queueColumns: Columns<readonly [PriorityLevel, Queue]> = {
  PriorityLevelName: ([{ name }]) => name,
  Index: ([, { index }]) => index,
  PendingRequests: ([, { waiting }]) => waiting.length,
  ExecutingRequests: ([, { running }]) => running,
  SeatsInUse: ([, { seatsUsed }]) => seatsUsed,
  NextDispatchR: ([, { virtualTimeMs }]) => `${(virtualTimeMs / 1000).toFixed(8)}ss`,
};

/** `formatAt` formats a monotonic timestamp as wall-clock time. */
const requestColumns = (formatAt: (ms: number) => string): Columns<Ticket> => ({
  PriorityLevelName: ({ level }) => level.name,
  FlowSchemaName: ({ flow }) => flow.schema.name,
  QueueIndex: ({ queue }) => queue?.index ?? -1,
  RequestIndexInQueue: (ticket) => ticket.queue?.waiting.indexOf(ticket) ?? -1,
  // The misspelling is kube-apiserver's.
  FlowDistingsher: ({ flow }) => flow.distinguisher,
  ArriveTime: ({ arrivedMs }) => formatAt(arrivedMs),
  InitialSeats: ({ seats }) => seats,
  StartTime: ({ state, startedMs }) => (state === 'running' ? formatAt(startedMs) : ''),
});

const detailColumns: Columns<Ticket> = {
  UserName: ({ request }) => request.user.name,
  Verb: ({ request }) => request.info.verb,
  APIPath: ({ request }) => request.info.path,
};

/** Returns undefined if the path names no dump. */
export function dumpReply(context: RequestContext, flowControl: FlowController): Reply | undefined {
  const { clock, info, query } = context;
  const formatAt = (ms: number): string => formatTime(clock.now() - (clock.monotonic() - ms));
  switch (info.path.split('/').at(-1)) {
    case 'dump_priority_levels':
      return textReply(200, formatTable(levelColumns(flowControl), flowControl.levels));
    case 'dump_queues': {
      // Queues that have never been used are omitted, because they are all identical.
      const queues = flowControl.levels.flatMap((level) =>
        level.queues.map((queue) => [level, queue] as const),
      );
      return textReply(200, formatTable(queueColumns, queues));
    }
    case 'dump_requests': {
      const details = query.has('includeRequestDetails') ? detailColumns : {};
      return textReply(
        200,
        formatTable({ ...requestColumns(formatAt), ...details }, flowControl.tickets),
      );
    }
    default:
      return undefined;
  }
}

function formatTable<T>(columns: Columns<T>, rows: readonly T[]): string {
  const names = Object.keys(columns);
  const cells = [
    names,
    ...rows.map((row) => Object.values(columns).map((read) => String(read(row)))),
  ].map((line) => line.map((cell, index) => (index < names.length - 1 ? `${cell},` : cell)));
  return `${alignColumns(cells, 1).join('\n')}\n`;
}
