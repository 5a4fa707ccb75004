// The in-memory state built from one backend, at startup and again whenever a snapshot replaces it.
// The key index is loaded beforehand by mvcc/index-restore.ts.
import type { AccessParts } from '../auth/permission-checks.js';
import { AuthStore } from '../auth/auth-store.js';
import { SimpleTokens, simpleTokenTtlMsDefault } from '../auth/simple-tokens.js';
import type { Clock } from '../../runtime/clock.js';
import { Alarms } from './alarms.js';
import {
  Compaction,
  compactionPaceDefault,
  readCompactionMarks,
  type CompactionPace,
} from './mvcc/compaction.js';
import { hashFlushed } from './mvcc/hash-kv.js';
import { Keyspace } from './mvcc/keyspace.js';
import { leaseCheckpointMsDefault, Leases } from './leases.js';
import { Members } from './members.js';
import { recentLimitsDefault, type RecentLimits } from './mvcc/recent-revisions.js';
import { RunningReads } from './mvcc/active-reads.js';
import { defaultSliceBudget, type Defer } from './incremental.js';
import type { StoredKeys } from './mvcc/index-restore.js';
import { readCounter } from '../backend/counter.js';
import type { Tables, TablesView } from '../backend/backend.js';
import {
  flushLimitsDefault,
  indexKey,
  termKey,
  WriteBuffer,
  type FlushLimits,
} from '../backend/write-buffer.js';

export interface StateOptions {
  readonly clock: Clock;
  readonly flush?: FlushLimits;
  readonly recent?: RecentLimits;
  readonly compaction?: CompactionPace;
  /** The work budget of one slice of a long read or write. See incremental.ts. */
  readonly sliceBudget?: number;
  /** Schedules the next slice. Defaults to setImmediate. */
  readonly defer?: Defer;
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
  readonly tables: Tables;
  readonly buffer: WriteBuffer;
  readonly keyspace: Keyspace;
  readonly reads: RunningReads;
  readonly leases: Leases;
  readonly alarms: Alarms;
  readonly members: Members;
  readonly auth: AuthStore;
  readonly access: AccessParts;
  readonly compaction: Compaction;
}

/** @param stored the result of restoreIndex() for the same backend. */
export function loadState(tables: Tables, options: StateOptions, stored: StoredKeys): State {
  const { clock } = options;
  const marks = readCompactionMarks(tables);
  const revision = Math.max(stored.revision, marks.scheduled, marks.finished);
  const buffer = new WriteBuffer(tables, clock, options.flush ?? flushLimitsDefault, {
    mark: { ...readApplied(tables), revision },
    onCommit: (mark, seconds) => {
      keyspace.recent.trim(mark.revision);
      options.onCommit?.(seconds);
    },
  });
  const leases = new Leases(
    stored.leases,
    buffer,
    clock,
    options.leaseCheckpointMs ?? leaseCheckpointMsDefault,
  );
  const keyspace = new Keyspace(
    { tables, buffer, leases },
    { ...stored, revision },
    { recent: options.recent ?? recentLimitsDefault, sliceBudget: getSliceBudget(options) },
  );
  const reads = new RunningReads();
  const tokens = new SimpleTokens(clock, options.tokenTtlMs ?? simpleTokenTtlMsDefault);
  const auth = new AuthStore(tables, buffer, tokens);
  return {
    tables,
    buffer,
    keyspace,
    reads,
    leases,
    alarms: new Alarms(tables, buffer),
    members: new Members(tables),
    auth,
    access: { auth, keysOfLease: (id) => leases.keysOf(id) },
    compaction: new Compaction(
      {
        keyspace,
        buffer,
        clock,
        reads,
        hash: (revision, compactRevision) =>
          hashFlushed({ tables, buffer, keyspace, reads }, revision, compactRevision),
      },
      {
        marks,
        pace: options.compaction ?? compactionPaceDefault,
      },
    ),
  };
}

export const getSliceBudget = ({ sliceBudget }: StateOptions): number =>
  sliceBudget ?? defaultSliceBudget;

/** Returns the index and term of the last log entry in the backend, or zeros if there is none. */
export function readApplied(tables: Pick<TablesView, 'get'>): { index: number; term: number } {
  const read = (key: Uint8Array): number => {
    const row = tables.get('meta', key);
    return row === undefined ? 0 : readCounter(row);
  };
  return { index: read(indexKey), term: read(termKey) };
}
