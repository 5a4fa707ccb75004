// The in-memory state built from one backend, at startup and again whenever a snapshot replaces it.
// The key index is loaded beforehand by mvcc/index-restore.ts.
import type { PermissionCheckDeps } from '../auth/permission-checks.ts';
import { AuthStore } from '../auth/auth-store.ts';
import { SimpleTokens, defaultSimpleTokenTtlMs } from '../auth/simple-tokens.ts';
import type { Clock } from '../../runtime/time/clock.ts';
import { Alarms } from './alarms.ts';
import {
  Compaction,
  defaultCompactionPace,
  readCompactionRevisions,
  type CompactionPace,
} from './mvcc/compaction.ts';
import { computeHashKv } from './mvcc/hash-kv.ts';
import { Keyspace } from './mvcc/keyspace.ts';
import { defaultLeaseCheckpointMs, Leases } from './leases.ts';
import { Members } from './members.ts';
import { defaultRecentLimits, type RecentLimits } from './mvcc/recent-revisions.ts';
import { ActiveReads } from './mvcc/active-reads.ts';
import type { RestoredIndex } from './mvcc/index-restore.ts';
import { readCounter, type Backend, type BackendView } from '../backend/backend.ts';
import {
  defaultFlushLimits,
  indexKey,
  termKey,
  WriteBuffer,
  type FlushLimits,
} from '../backend/write-buffer.ts';
import { defaultSliceBudget } from './work-meter.ts';
import type { Scheduler } from '../../runtime/scheduler/scheduler.ts';

export interface StateOptions {
  readonly clock: Clock;
  readonly flush?: FlushLimits;
  readonly recent?: RecentLimits;
  readonly compaction?: CompactionPace;
  /** The work budget of one slice of a long read or write. See work-meter.ts. */
  readonly sliceBudget?: number;
  /** Runs the slices of long reads. Defaults to the process's scheduler. */
  readonly scheduler?: Scheduler;
  /** Aborts loading the backend at startup. */
  readonly signal?: AbortSignal | undefined;
  /**
   * How long an unused simple token stays valid. A restart or a snapshot invalidates all tokens.
   */
  readonly tokenTtlMs?: number;
  /** How often the remaining TTL of long leases is checkpointed. Defaults to 5 minutes. */
  readonly leaseCheckpointMs?: number;
  /** Called with the duration of each backend commit. */
  readonly onCommit?: (seconds: number) => void;
}

export interface State {
  readonly backend: Backend;
  readonly buffer: WriteBuffer;
  readonly keyspace: Keyspace;
  readonly reads: ActiveReads;
  readonly leases: Leases;
  readonly alarms: Alarms;
  readonly members: Members;
  readonly auth: AuthStore;
  readonly access: PermissionCheckDeps;
  readonly compaction: Compaction;
}

/** @param stored the result of restoreIndex() for the same backend. */
export function loadState(backend: Backend, options: StateOptions, stored: RestoredIndex): State {
  const { clock } = options;
  const compacted = readCompactionRevisions(backend);
  const revision = Math.max(stored.revision, compacted.scheduled, compacted.finished);
  const buffer = new WriteBuffer(backend, clock, options.flush ?? defaultFlushLimits, {
    position: { ...readApplied(backend), revision },
    onCommit: (position, seconds) => {
      keyspace.recent.trim(position.revision);
      options.onCommit?.(seconds);
    },
  });
  const leases = new Leases(
    stored.leases,
    buffer,
    clock,
    options.leaseCheckpointMs ?? defaultLeaseCheckpointMs,
  );
  const keyspace = new Keyspace(
    { backend, buffer, leases },
    { ...stored, revision },
    { recent: options.recent ?? defaultRecentLimits, sliceBudget: getSliceBudget(options) },
  );
  const reads = new ActiveReads();
  const tokens = new SimpleTokens(clock, options.tokenTtlMs ?? defaultSimpleTokenTtlMs);
  const auth = new AuthStore(backend, buffer, tokens);
  return {
    backend,
    buffer,
    keyspace,
    reads,
    leases,
    alarms: new Alarms(backend, buffer),
    members: new Members(backend),
    auth,
    access: { auth, keysOfLease: (id) => leases.keysOf(id) },
    compaction: new Compaction(
      {
        keyspace,
        buffer,
        clock,
        reads,
        hash: (request) => computeHashKv({ backend, buffer, keyspace, reads }, request),
      },
      {
        revisions: compacted,
        pace: options.compaction ?? defaultCompactionPace,
      },
    ),
  };
}

export const getSliceBudget = ({ sliceBudget }: StateOptions): number =>
  sliceBudget ?? defaultSliceBudget;

/** Returns the index and term of the last log entry in the backend, or zeros if there is none. */
export function readApplied(backend: Pick<BackendView, 'get'>): { index: number; term: number } {
  const read = (key: Uint8Array): number => {
    const value = backend.get('meta', key);
    return value === undefined ? 0 : readCounter(value);
  };
  return { index: read(indexKey), term: read(termKey) };
}
