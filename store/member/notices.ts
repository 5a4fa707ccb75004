// Warnings for the operator that, unlike cluster events, also concern a member without peers.
import { sleep, type Clock } from '../../runtime/time/clock.ts';
import { isNearLimit } from '../../runtime/metrics/near-limit.ts';
import type { BaseMemberDeps } from './member-deps.ts';
import type { MemberOptions } from './options.ts';

const pollIntervalMs = 1_000;
const quotaWarningIntervalMs = 3_600_000;

/** A write waits for several fsyncs, so clients notice this long before the disk counts as stalled. */
const slowSyncMs = 500;
const slowSyncReportIntervalMs = 60_000;

/** Reports slow fsyncs of the WAL with etcd's message, at most once a minute. */
export class SlowSyncReporter {
  readonly #clock: Clock;
  readonly #onNotice: MemberOptions['onNotice'];
  #nextReportMs = -Infinity;
  /** The slow fsyncs since the last report. */
  #count = 0;

  constructor(clock: Clock, onNotice: MemberOptions['onNotice']) {
    this.#clock = clock;
    this.#onNotice = onNotice;
  }

  async measure(sync: () => Promise<void>): Promise<void> {
    const startedMs = this.#clock.monotonic();
    await sync();
    const nowMs = this.#clock.monotonic();
    if (nowMs - startedMs < slowSyncMs) return;
    this.#count++;
    if (nowMs < this.#nextReportMs) return;
    const tookMs = (nowMs - startedMs).toFixed();
    this.#onNotice?.('slow fdatasync', { tookMs, count: String(this.#count) });
    this.#count = 0;
    this.#nextReportMs = nowMs + slowSyncReportIntervalMs;
  }
}

/**
 * Warns hourly while the store is near its quota. Also reports each change of the NOSPACE alarm, and
 * one that is active at the start.
 */
export async function reportSpace(
  { options, machine, proposer, clock }: BaseMemberDeps,
  signal: AbortSignal,
): Promise<void> {
  const { onNotice, quotaBytes } = options;
  let wasActive = false;
  let nextWarningMs = -Infinity;
  while (onNotice && !signal.aborted) {
    const { usedBytes } = proposer;
    const fields = { usedBytes: String(usedBytes), 'quota-backend-bytes': String(quotaBytes) };
    const isActive = machine.hasAlarm('nospace');
    if (isActive !== wasActive)
      onNotice(isActive ? 'NOSPACE alarm is active' : 'NOSPACE alarm has ended', fields);
    wasActive = isActive;
    const isNear = !isActive && quotaBytes > 0 && isNearLimit(usedBytes, quotaBytes);
    if (isNear && clock.monotonic() >= nextWarningMs) {
      onNotice('store quota is near', fields);
      nextWarningMs = clock.monotonic() + quotaWarningIntervalMs;
    }
    await sleep(clock, pollIntervalMs, signal);
  }
}
