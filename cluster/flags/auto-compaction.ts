// Parses --auto-compaction-mode and --auto-compaction-retention as etcd does. A plain number means
// hours in periodic mode and revisions in revision mode. 0 disables auto-compaction.
import { hourMs } from '../../runtime/time/time-units.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import { parseGoDuration } from '../../apiserver/apimachinery/duration.ts';
import type { AutoCompactionPolicy } from '../../store/index.ts';

/** Ten years. A longer retention indicates a wrong unit. */
const maxRetentionMs = 10 * 365 * 24 * hourMs;

export function autoCompaction(
  mode: AutoCompactionPolicy['mode'],
  retention: string,
): { readonly autoCompaction?: AutoCompactionPolicy } {
  const count = Number(retention);
  const isCount = /^\d+$/.test(retention) && Number.isSafeInteger(count);
  if (isCount && count === 0) return {};
  if (mode === 'revision') {
    if (!isCount) throw invalidRetention(retention, 'expected a number of revisions');
    return { autoCompaction: { mode, retentionRevisions: count } };
  }
  const retentionMs = isCount ? count * hourMs : parseGoDuration(retention);
  if (retentionMs === undefined || retentionMs < 0) {
    throw invalidRetention(retention, 'expected a duration such as 5m, or a number of hours');
  }
  if (retentionMs === 0) return {};
  if (retentionMs < 1000 || retentionMs > maxRetentionMs) {
    throw invalidRetention(retention, 'must be between 1s and 87600h');
  }
  return { autoCompaction: { mode, retentionMs } };
}

const invalidRetention = (retention: string, reason: string): UsageError =>
  new UsageError(
    `invalid value ${JSON.stringify(retention)} for --auto-compaction-retention: ${reason}`,
  );
