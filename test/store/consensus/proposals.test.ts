import { Proposals } from '../../../store/consensus/proposals.ts';
import { putOp } from '../../contracts/operations.ts';
import { command } from '../state/machines.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';

const limits = {
  maxRequestBytes: 1_000_000,
  maxBatchBytes: 1_000_000,
  maxBatchCommands: 100,
  maxPending: 100,
  maxPendingBytes: 250_000,
  maxInflightForwards: 1,
  timeoutMs: 1_000,
};
const big = command(putOp('k', 'v'.repeat(100_000)));

describe('pending proposals', () => {
  it('are rejected above the byte limit until earlier ones settle', async () => {
    const clock = new SteppedClock();
    const proposals = new Proposals(limits, clock, () => 0.5);
    const waiting = [proposals.add(big), proposals.add(big)];
    await expect(proposals.add(big)).rejects.toMatchObject({ code: 'too-many-requests' });
    clock.advance(limits.timeoutMs);
    proposals.tick();
    for (const each of waiting) await expect(each).rejects.toMatchObject({ code: 'timeout' });
    const later = proposals.add(big);
    proposals.close();
    await expect(later).rejects.toMatchObject({ code: 'stopped' });
  });

  it('do not time out together with an older one that waited for a leader', async () => {
    const clock = new SteppedClock();
    const proposals = new Proposals(limits, clock, () => 0.5);
    const old = proposals.add(command(putOp('old')));
    clock.advance(900);
    const young = proposals.add(command(putOp('young')));
    const batches: Uint8Array[] = [];
    proposals.drain(1, (payload) => {
      batches.push(payload);
      return 'accepted';
    });
    clock.advance(200);
    proposals.tick();
    await expect(old).rejects.toMatchObject({ code: 'timeout' });
    for (const batch of batches) proposals.settle(batch, [{ type: 'revoked', revision: 2 }]);
    await expect(young).resolves.toMatchObject({ revision: 2 });
  });
});
