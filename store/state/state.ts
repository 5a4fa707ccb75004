// What a state machine holds of one set of tables: made of them at the start, and anew when a snapshot from the leader has
// taken their place. The keys are read before, in slices: store/state/mvcc/index-restore.ts.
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
import { turnEffortDefault, type Defer } from './incremental.js';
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
  /** What one slice of a long read or write may spend (incremental.ts). */
  readonly turnEffort?: number;
  /** When the next slice runs; default: setImmediate. */
  readonly defer?: Defer;
  /** Ends the reading of the tables at the start. */
  readonly signal?: AbortSignal | undefined;
  /** How long a login by password lasts unused; it ends with this state (a restart, a snapshot) in any case. */
  readonly tokenTtlMs?: number;
  /** How often the time left of long leases is noted for the next leader. Default 5 minutes. */
  readonly leaseCheckpointMs?: number;
  /** Told how long each commit of the tables took. */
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

/** `stored`: what readStoredKeys found in these very rows. */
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
    { recent: options.recent ?? recentLimitsDefault, turnEffort: turnEffortOf(options) },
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

export const turnEffortOf = ({ turnEffort }: StateOptions): number =>
  turnEffort ?? turnEffortDefault;

/** Index and term of the last log entry these rows hold; zeros when there was none. */
export function readApplied(tables: Pick<TablesView, 'get'>): { index: number; term: number } {
  const read = (key: Uint8Array): number => {
    const row = tables.get('meta', key);
    return row === undefined ? 0 : readCounter(row);
  };
  return { index: read(indexKey), term: read(termKey) };
}
