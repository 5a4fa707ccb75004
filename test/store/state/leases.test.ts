import { openInMemoryStore } from '../../support/stores/in-memory-store.ts';
import type { StateMachine } from '../../../store/state/state-machine.ts';
import { memoryBackend } from '../../../store/backend/backend.ts';
import { bytes, get, putOp, write } from '../../contracts/operations.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';
import { apply, command, openMachine } from './machines.ts';

const grant = (machine: StateMachine, id: bigint, ttlSeconds: number) =>
  apply(machine, { type: 'lease-grant', id, ttlSeconds })[0];

describe('leases', () => {
  it('have deadlines only on the primary', () => {
    const clock = new SteppedClock();
    const { leases, ...machine } = withLeases(clock);
    grant(machine.of, 1n, 10);
    clock.advance(20_000);
    expect(leases.expired()).toEqual([]);
    leases.promote();
    expect(leases.expired()).toEqual([]);
    clock.advance(10_000);
    expect(leases.expired()).toEqual([1n]);
    leases.demote();
    expect(leases.expired()).toEqual([]);
    expect(() => leases.renew(1n)).toThrow('not leader');
  });

  it('resume from their checkpoint on a new primary, extended by an election timeout', () => {
    const clock = new SteppedClock();
    const { leases, of } = withLeases(clock);
    grant(of, 1n, 100);
    grant(of, 2n, 100);
    apply(of, { type: 'lease-checkpoint', id: 2n, remainingSeconds: 30 });
    leases.promote(clock.monotonic(), 1_000);
    expect(leases.remaining(1n)).toEqual({ id: 1n, ttlSeconds: 101, grantedTtlSeconds: 100 });
    expect(leases.remaining(2n)?.ttlSeconds).toBe(31);
    expect(leases.list().map(({ id }) => id)).toEqual([2n, 1n]);
    expect(leases.remaining(3n)).toBeUndefined();
  });

  it('are renewed to their full TTL unless they have expired', () => {
    const clock = new SteppedClock();
    const { leases, of } = withLeases(clock);
    leases.promote();
    grant(of, 1n, 10);
    clock.advance(9_000);
    expect(leases.renew(1n).ttlSeconds).toBe(10);
    clock.advance(9_999);
    expect(leases.expired()).toEqual([]);
    clock.advance(1);
    expect(leases.expired()).toEqual([1n]);
    expect(() => leases.renew(1n)).toThrow('requested lease not found');
  });

  it('are reported as expired until revoked, oldest first', () => {
    const clock = new SteppedClock();
    const { leases, of } = withLeases(clock);
    leases.promote();
    grant(of, 1n, 20);
    grant(of, 2n, 10);
    clock.advance(30_000);
    expect(leases.expired()).toEqual([2n, 1n]);
    apply(of, { type: 'lease-revoke', id: 2n });
    expect(leases.expired()).toEqual([1n]);
  });

  it('are not reported as expired until the last renewal has released them', () => {
    const clock = new SteppedClock();
    const { leases, of } = withLeases(clock);
    leases.promote();
    grant(of, 1n, 10);
    const releases = [leases.hold(1n), leases.hold(1n)];
    clock.advance(30_000);
    for (const release of releases) {
      expect(leases.expired()).toEqual([]);
      release();
    }
    expect(leases.expired()).toEqual([1n]);
  });

  it('report whether a checkpoint must be cleared before a renewal is acknowledged', () => {
    const clock = new SteppedClock();
    const { leases, of } = withLeases(clock);
    grant(of, 1n, 3_600);
    apply(of, { type: 'lease-checkpoint', id: 1n, remainingSeconds: 60 });
    expect(leases.hasCheckpoint(1n)).toBe(false);
    leases.promote();
    expect(leases.hasCheckpoint(1n)).toBe(true);
    expect(leases.hasCheckpoint(2n)).toBe(false);
    apply(of, { type: 'lease-checkpoint', id: 1n, remainingSeconds: 0 });
    leases.renew(1n);
    expect(leases.hasCheckpoint(1n)).toBe(false);
    apply(of, { type: 'lease-checkpoint', id: 1n, remainingSeconds: 60 });
    clock.advance(3_600_000);
    expect(leases.hasCheckpoint(1n)).toBe(false);
  });

  it('count as checkpointed as soon as a checkpoint is proposed, before it is applied', () => {
    const clock = new SteppedClock();
    const { leases, of } = withLeases(clock);
    leases.promote();
    grant(of, 1n, 3_600);
    clock.advance(300_000);
    expect(leases.checkpoints()).toEqual([{ id: 1n, remainingSeconds: 3_300 }]);
    expect(leases.hasCheckpoint(1n)).toBe(true);
    apply(of, { type: 'lease-checkpoint', id: 1n, remainingSeconds: 3_300 });
    apply(of, { type: 'lease-checkpoint', id: 1n, remainingSeconds: 0 });
    expect(leases.hasCheckpoint(1n)).toBe(false);
  });

  it('are not checkpointed after expiry while awaiting revocation', () => {
    const clock = new SteppedClock();
    const { leases, of } = withLeases(clock);
    leases.promote();
    grant(of, 1n, 301);
    clock.advance(400_000);
    expect(leases.expired()).toEqual([1n]);
    expect(leases.checkpoints()).toEqual([]);
  });

  it('can be loaded after a negative checkpoint, which earlier versions wrote to the log', async () => {
    const backend = memoryBackend();
    const machine = openMachine(backend);
    grant(machine, 1n, 301);
    apply(machine, { type: 'lease-checkpoint', id: 1n, remainingSeconds: -99 });
    await machine.flush();
    expect(openMachine(backend).leases.remaining(1n)?.ttlSeconds).toBe(1);
  });

  it('with a long TTL are checkpointed every five minutes, and renewal clears the checkpoint', () => {
    const clock = new SteppedClock();
    const { leases, of } = withLeases(clock);
    leases.promote();
    grant(of, 1n, 3_600);
    grant(of, 2n, 200);
    expect(leases.checkpoints()).toEqual([]);
    clock.advance(300_000);
    expect(leases.checkpoints()).toEqual([{ id: 1n, remainingSeconds: 3_300 }]);
    expect(leases.checkpoints()).toEqual([]);
    apply(of, { type: 'lease-checkpoint', id: 1n, remainingSeconds: 3_300 });
    leases.renew(1n);
    expect(leases.checkpoints()).toEqual([{ id: 1n, remainingSeconds: 0 }]);
    apply(of, { type: 'lease-checkpoint', id: 1n, remainingSeconds: 0 });
    leases.demote();
    expect(leases.remaining(1n)?.ttlSeconds).toBe(3_600);
  });

  it('recover their attached keys after a restart', async () => {
    const backend = memoryBackend();
    const machine = openMachine(backend);
    grant(machine, 1n, 60);
    grant(machine, 2n, 60);
    apply(machine, command(putOp('b', '', { lease: 1n }), putOp('a', '', { lease: 1n })));
    apply(machine, command(putOp('moved', '', { lease: 1n })));
    apply(machine, command(putOp('moved', '', { lease: 2n })));
    await machine.flush();
    const again = openMachine(backend);
    expect(again.leases.keysOf(1n)).toEqual(['a', 'b']);
    expect(again.leases.keysOf(2n)).toEqual(['moved']);
    apply(again, { type: 'lease-revoke', id: 1n });
    expect(again.reader.range({ key: bytes('a') }).count).toBe(0);
    expect(again.reader.range({ key: bytes('moved') }).count).toBe(1);
  });

  it('expire with their keys in the in-memory store unless kept alive', async () => {
    const clock = new SteppedClock();
    const store = openInMemoryStore(clock);
    const short = await store.grantLease(1);
    expect(short.ttlSeconds).toBe(2); // etcd's minimum TTL.
    const kept = await store.grantLease(2);
    await write(
      store,
      putOp('short', '', { lease: short.id }),
      putOp('kept', '', { lease: kept.id }),
    );
    for (let i = 0; i < 5; i++) {
      clock.advance(1_000);
      await store.keepLeaseAlive(kept.id);
    }
    expect(await get(store, 'short')).toBeUndefined();
    expect(await get(store, 'kept')).toBeDefined();
    clock.advance(3_000);
    expect(await get(store, 'kept')).toBeUndefined();
    await store.close();
  });
});

function withLeases(clock: SteppedClock) {
  const of = openMachine(memoryBackend(), { clock });
  return { of, leases: of.leases };
}
