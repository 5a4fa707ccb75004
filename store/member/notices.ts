// Warnings for the operator that, unlike cluster events, also concern a member without peers.
import { sleep } from '../../runtime/clock.js';
import type { BaseMemberDeps } from './member-deps.js';

const pollIntervalMs = 1_000;

/** Reports each change of the NOSPACE alarm, and one that is active at the start. */
export async function reportNoSpaceAlarm(
  { options, machine, proposer, clock }: BaseMemberDeps,
  signal: AbortSignal,
): Promise<void> {
  let wasActive = false;
  while (options.onNotice && !signal.aborted) {
    const isActive = machine.hasAlarm('nospace');
    if (isActive !== wasActive)
      options.onNotice(isActive ? 'NOSPACE alarm is active' : 'NOSPACE alarm has ended', {
        usedBytes: String(proposer.usedBytes),
        'quota-backend-bytes': String(options.quotaBytes),
      });
    wasActive = isActive;
    await sleep(clock, pollIntervalMs, signal);
  }
}

/** This is not an error, because the log may still hold the removal of the other members. */
export function reportMissingTransport({ options, replica, machine }: BaseMemberDeps): void {
  const self = machine.members.get(replica.identity.memberId);
  if (options.transport || self === undefined || replica.membership.voters.length < 2) return;
  options.onNotice?.('this cluster member cannot become ready without its peer flags', {
    restartWith: `--name=${self.name} --listen-peer-urls=${self.peerUrls.join()}`,
  });
}
