// Tests that large entries are applied over many event-loop iterations, yet atomically.
import type { StateMachine } from '../../../store/state/state-machine.ts';
import { memoryBackend } from '../../../store/backend/backend.ts';
import { all, deleteOp, putOp, text } from '../../contracts/operations.ts';
import { apply, command, openMachine } from './machines.ts';
import { fill, keys, openSlow } from './slow-machine.ts';

describe('an entry that writes many keys', () => {
  const wipe = command(deleteOp('k', 'l'), putOp('z'));

  it('yields often, while readers and watchers still see the previous state', async () => {
    const { machine } = openSlow();
    fill(machine);
    const before = machine.reader.range(all);
    const stop = new AbortController();
    const watch = machine.watch(all, stop.signal);
    const steps = machine.applySteps(machine.appliedIndex + 1, 1, [wipe]);
    let yieldCount = 0;
    const late: ReturnType<StateMachine['watch']>[] = [];
    let step = steps.next();
    for (; !step.done; step = steps.next()) {
      yieldCount++;
      expect(machine.reader.range(all)).toEqual(before);
      expect(watch.take()).toBeUndefined();
      late.push(machine.watch(all, stop.signal));
    }
    expect(yieldCount).toBeGreaterThan(20);
    expect(step.value).toMatchObject([
      { result: { revision: 52, responses: [{ deleted: 50 }, {}] } },
    ]);
    expect(machine.reader.range(all).count).toBe(1);
    // Watches that started during the apply also receive all its events.
    for (const each of [watch, ...late]) {
      let taken = each.take();
      while (taken === undefined) {
        await new Promise((resolve) => setImmediate(resolve));
        taken = each.take();
      }
      expect(taken.events).toHaveLength(51);
    }
    stop.abort();
  });

  it.each([
    ['in one command', [command(...keys.map((key) => putOp(key)))]],
    ['in many', keys.map((key) => command(putOp(key)))],
    ['deleted one by one', [command(...keys.map((key) => deleteOp(key)))]],
  ])('also yields for many small operations: %s', (_, commands) => {
    const { machine } = openSlow();
    fill(machine);
    const steps = machine.applySteps(machine.appliedIndex + 1, 1, commands);
    let yieldCount = 0;
    while (!steps.next().done) yieldCount++;
    expect(yieldCount).toBeGreaterThan(20);
  });

  it('yields while sorting the keys of a revoked lease', () => {
    const { machine } = openSlow();
    apply(machine, { type: 'lease-grant', id: 5n, ttlSeconds: 60 });
    const many = Array.from({ length: 5_000 }, (_, index) => `k${(index * 7) % 5_000}`);
    apply(machine, command(...many.map((key) => putOp(key, '', { lease: 5n }))));
    const revoke = { type: 'lease-revoke', id: 5n } as const;
    const steps = machine.applySteps(machine.appliedIndex + 1, 1, [revoke]);
    let yieldCount = 0;
    while (machine.status().deletes === 0 && !steps.next().done) yieldCount++;
    expect(yieldCount).toBeGreaterThan(2);
    while (!steps.next().done);
    expect(machine.reader.range(all).count).toBe(0);
  });

  it('yields while removing many leases', () => {
    const { machine } = openSlow();
    const grant = (id: number) =>
      ({ type: 'lease-grant', id: BigInt(id), ttlSeconds: 60 }) as const;
    apply(machine, ...Array.from({ length: 50 }, (_, index) => grant(index + 1)));
    const steps = machine.applySteps(machine.appliedIndex + 1, 1, [{ type: 'reset', rows: [] }]);
    expect([...steps].length).toBeGreaterThan(10);
    expect(machine.leases.size).toBe(0);
  });

  it('is persisted atomically', async () => {
    const backend = memoryBackend();
    const { machine } = openSlow(backend);
    fill(machine);
    const steps = machine.applySteps(machine.appliedIndex + 1, 1, [wipe]);
    for (let turn = 0; turn < 5; turn++) {
      steps.next();
      await machine.flush();
      expect(openMachine(backend).reader.range(all)).toEqual(machine.reader.range(all));
    }
    while (!steps.next().done);
    await machine.flush();
    expect(openMachine(backend).reader.range(all)).toEqual(machine.reader.range(all));
  });

  it('lets HashKV at an intermediate revision complete once the entry is persisted', async () => {
    const { machine } = openSlow();
    fill(machine);
    const steps = machine.applySteps(machine.appliedIndex + 1, 1, [command(putOp('a')), wipe]);
    while (machine.revision === 51) steps.next();
    const hashing = machine.reader.hashKv();
    await machine.flush();
    while (!steps.next().done);
    const hash = await hashing;
    expect(hash).toMatchObject({ hashRevision: 52 });
    expect(hash).toEqual(await machine.reader.hashKv(52));
  });

  it('rejects a pending HashKV when the store closes during the apply', async () => {
    const { machine } = openSlow();
    fill(machine);
    machine.applySteps(machine.appliedIndex + 1, 1, [wipe]).next();
    const hashing = machine.reader.hashKv();
    const closed = machine.close();
    await expect(hashing).rejects.toMatchObject({ code: 'stopped' });
    await closed;
  });

  it('is read from the backend in several steps by a watch that starts before it', async () => {
    const backend = memoryBackend();
    const machine = openMachine(backend);
    const many = Array.from({ length: 20_000 }, (_, index) => `k${10_000 + index}`);
    apply(machine, command(...many.map((key) => putOp(key))));
    apply(machine, command(putOp('after')));
    await machine.flush();
    const watch = openMachine(backend).watch(
      { ...all, startRevision: 2 },
      new AbortController().signal,
    );
    let iterations = 0;
    let batch = watch.take();
    for (; !batch; iterations++) {
      await new Promise(setImmediate);
      batch = watch.take();
    }
    expect(iterations).toBeGreaterThan(2);
    expect(batch.events.map(({ kv }) => text(kv.key))).toEqual(many);
    expect((await watch.next()).value).toMatchObject({ revision: 3 });
  });
});
