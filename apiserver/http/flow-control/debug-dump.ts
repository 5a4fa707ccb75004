// Serves /debug/api_priority_and_fairness/: plain-text tables of priority levels, queues and
// requests, with kube-apiserver's columns.
import { formatTime } from '../../apimachinery/time.js';
import { textReply } from '../response/text-reply.js';
import type { Call, Reply } from '../request-context.js';
import type { Fairness } from './controller.js';
import type { Level, Queue, Ticket } from './priority-level.js';

type Columns<T> = Readonly<Record<string, (row: T) => string | number | boolean>>;

const refusedBy = ({ counts }: Fairness, level: Level, why: readonly string[]): number =>
  counts
    .filter((one) => one.level === level.name)
    .flatMap(({ refused }) => Object.entries(refused))
    .reduce((sum, [reason, count]) => sum + (why.includes(reason) ? count : 0), 0);

const levelColumns = (fairness: Fairness): Columns<Level> => ({
  PriorityLevelName: ({ name }) => name,
  ActiveQueues: ({ queues }) => queues.filter(isActive).length,
  IsIdle: ({ isIdle, isExempt }) => isIdle && !isExempt,
  IsQuiescing: ({ isEnding }) => isEnding,
  WaitingRequests: ({ waiting }) => waiting,
  ExecutingRequests: ({ running }) => running,
  DispatchedRequests: ({ name }) =>
    fairness.counts
      .filter(({ level }) => level === name)
      .reduce((sum, { dispatched }) => sum + dispatched, 0),
  RejectedRequests: (level) => refusedBy(fairness, level, ['queue-full', 'concurrency-limit']),
  TimedoutRequests: (level) => refusedBy(fairness, level, ['time-out']),
  CancelledRequests: (level) => refusedBy(fairness, level, ['cancelled']),
});

const isActive = ({ running, waiting }: Queue): boolean => running + waiting.length > 0;

const queueColumns: Columns<readonly [Level, Queue]> = {
  PriorityLevelName: ([{ name }]) => name,
  Index: ([, { index }]) => index,
  PendingRequests: ([, { waiting }]) => waiting.length,
  ExecutingRequests: ([, { running }]) => running,
  SeatsInUse: ([, { seatsUsed }]) => seatsUsed,
  NextDispatchR: ([, { clockMs }]) => `${(clockMs / 1000).toFixed(8)}ss`,
};

/** `formatAt` formats a monotonic timestamp as wall-clock time. */
const requestColumns = (at: (ms: number) => string): Columns<Ticket> => ({
  PriorityLevelName: ({ level }) => level.name,
  FlowSchemaName: ({ flow }) => flow.schema.name,
  QueueIndex: ({ queue }) => queue?.index ?? -1,
  RequestIndexInQueue: (ticket) => ticket.queue?.waiting.indexOf(ticket) ?? -1,
  FlowDistingsher: ({ flow }) => flow.distinguisher,
  ArriveTime: ({ arrivedMs }) => at(arrivedMs),
  InitialSeats: ({ seats }) => seats,
  StartTime: ({ state, startedMs }) => (state === 'running' ? at(startedMs) : ''),
});

const detailColumns: Columns<Ticket> = {
  UserName: ({ asked }) => asked.user.name,
  Verb: ({ asked }) => asked.info.verb,
  APIPath: ({ asked }) => asked.info.path,
};

/** Returns undefined if the path names no dump. */
export function dumpReply(call: Call, fairness: Fairness): Reply | undefined {
  const { clock, info, query } = call;
  const at = (ms: number): string => formatTime(clock.now() - (clock.monotonic() - ms));
  switch (info.path.split('/').at(-1)) {
    case 'dump_priority_levels':
      return textReply(200, table(levelColumns(fairness), fairness.levels));
    case 'dump_queues': {
      // Queues that have never been used are omitted, because they are all identical.
      const queues = fairness.levels.flatMap((level) =>
        level.queues.map((queue) => [level, queue] as const),
      );
      return textReply(200, table(queueColumns, queues));
    }
    case 'dump_requests': {
      const details = query.has('includeRequestDetails') ? detailColumns : {};
      return textReply(200, table({ ...requestColumns(at), ...details }, fairness.open));
    }
    default:
      return undefined;
  }
}

/** Formats a table, padding each column to its widest cell. */
function table<T>(columns: Columns<T>, rows: readonly T[]): string {
  const names = Object.keys(columns);
  const cells = [
    names,
    ...rows.map((row) => Object.values(columns).map((read) => String(read(row)))),
  ].map((line) => line.map((cell, at) => (at < names.length - 1 ? `${cell},` : cell)));
  const widths = names.map((_name, at) =>
    cells.reduce((most, line) => Math.max(most, line[at]?.length ?? 0), 0),
  );
  return cells
    .map(
      (line) =>
        `${line
          .map((cell, at) => cell.padEnd(widths[at] ?? 0))
          .join(' ')
          .trimEnd()}\n`,
    )
    .join('');
}
