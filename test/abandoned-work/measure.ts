// The two measurements that server-main.ts takes of its own process.
import { EventEmitter } from 'node:events';
import { readdirSync } from 'node:fs';
import { Session } from 'node:inspector/promises';
import { types } from 'node:util';
import { allDbs } from 'lmdb';
import { RequestMetrics } from '../../apiserver/http/filters/request-metrics.ts';
import { FlowController } from '../../apiserver/http/flow-control/controller.ts';
import { WatchCache } from '../../apiserver/storage/cache/watch-cache.ts';
import { ResponseBudget } from '../../runtime/memory/response-budget.ts';
import { WatchBudget } from '../../runtime/memory/watch-budget.ts';
import { EtcdMetrics } from '../../store/etcd-server/metrics.ts';
import { schema } from '../../store/etcd-server/schema.ts';
import { ActiveReads } from '../../store/state/mvcc/active-reads.ts';
import { WatchHub } from '../../store/state/watch/watch-hub.ts';

const inspector = new Session();
inspector.connect();

// oxlint-disable-next-line frontdesk/deterministic -- Node.js does not export this class.
const Timeout = setTimeout(() => undefined).constructor;
const sum = (items, valueOf) => [...items].reduce((total, item) => total + valueOf(item), 0);

/** Collects garbage, and returns the live instances of each class. One query takes about a second. */
async function findInstances(...classes) {
  const objectGroup = 'instances';
  const expression = 'Object.prototype';
  const { result } = await inspector.post('Runtime.evaluate', { expression, objectGroup });
  const query = { prototypeObjectId: result.objectId, objectGroup };
  const { objects } = await inspector.post('Runtime.queryObjects', query);
  const functionDeclaration = 'function () { globalThis.liveObjects = this; }';
  await inspector.post('Runtime.callFunctionOn', {
    objectId: objects.objectId,
    functionDeclaration,
  });
  await inspector.post('Runtime.releaseObjectGroup', { objectGroup });
  // The result includes the prototypes of subclasses.
  const all = globalThis.liveObjects.filter(
    (each) => !types.isProxy(each) && !Object.hasOwn(each, 'constructor'),
  );
  delete globalThis.liveObjects;
  return classes.map((type) => all.filter((each) => each instanceof type));
}

/** Counts what survives a garbage collection. */
export async function countObjects() {
  const descriptors = readdirSync('/dev/fd').length;
  const [timers, promises, emitters, signals, maps, sets] = await findInstances(
    Timeout,
    Promise,
    EventEmitter,
    AbortSignal,
    Map,
    Set,
  );
  return {
    descriptors,
    timers: timers.filter((timer) => !timer._destroyed).length,
    promises: promises.length,
    emitters: emitters.length,
    signals: signals.length,
    mapEntries: sum(maps, ({ size }) => size),
    setEntries: sum(sets, ({ size }) => size),
  };
}

/** A line of the reader table ends with the ID of its transaction, or with `-` if it has none. */
function countLmdbReaders() {
  const [database] = allDbs.values();
  return database?.readerList().match(/\d$/gm)?.length ?? 0;
}

const countGrpcCalls = (metrics) =>
  sum(schema.methods.values(), (method) => {
    const { started, handled } = metrics.of(method);
    return started - sum(handled.values(), Number);
  });

/**
 * Returns a function that tells what is in use. That function collects no garbage, which would close
 * leaked cursors. /metrics has only some of these values, and is too slow to poll.
 */
export async function createUsageReader() {
  const [[flowControl], [requests], caches, hubs, reads, etcd, budgets, responses] =
    await findInstances(
      FlowController,
      RequestMetrics,
      WatchCache,
      WatchHub,
      ActiveReads,
      EtcdMetrics,
      WatchBudget,
      ResponseBudget,
    );
  return () => ({
    requests: requests.inFlight.readOnly + requests.inFlight.mutating,
    seats: sum(flowControl.levels, ({ seatsUsed }) => seatsUsed),
    queued: sum(flowControl.levels, ({ waiting }) => waiting),
    watches: sum(requests.longRunning.values(), Number),
    watchBytes: sum(budgets, ({ usedBytes }) => usedBytes),
    responseBytes: sum(responses, ({ usedBytes }) => usedBytes),
    queuedResponses: sum(responses, ({ queuedCount }) => queuedCount),
    cacheWatchers: sum(caches, ({ watcherCount }) => watcherCount),
    storeWatchers: sum(hubs, ({ watcherCount }) => watcherCount),
    pinnedRevisions: reads.filter(({ oldestRevision }) => oldestRevision < Infinity).length,
    lmdbReaders: countLmdbReaders(),
    watchStreams: sum(etcd, ({ watchStreams }) => watchStreams),
    grpcCalls: sum(etcd, countGrpcCalls),
  });
}
