// Registers the tests of a table of operations, all on one server.
import { describeWithEtcd } from '../support/programs/describe-with-etcd.ts';
import { growth, runsOf } from './endings.ts';
import { ObservedServer } from './observed-server.ts';

/** A cache or a periodic task can raise a count in some rounds, but a leak does in all. */
const maxRounds = 4;
const roundTimeoutMs = 600_000;

export function describeAbandonedWork(title, setUp, operations) {
  const register = () => {
    let server;
    beforeAll(() => setUp((server = new ObservedServer())), roundTimeoutMs);
    afterAll(() => server.stop());

    /** Only the runs that have passed are repeated, so `-t 'ROW|counts'` selects a row. */
    const passed = [];
    const evictions = new Set();
    describe.each(Object.entries(operations))('%s', (name, operation) => {
      it.each(runsOf(operation))('leaves nothing in use when it %s', async (group, run) => {
        await run(server);
        if (!operation.fills) passed.push([`${name} ${group}`, run]);
        if (operation.evict) evictions.add(operation.evict);
      });
    });

    const countObjects = async () => {
      for (const evict of evictions) await evict(server);
      // Caches and idle timers expire.
      await server.advanceClock(600);
      return server.run('countObjects');
    };

    it(
      'keeps its counts of objects and descriptors in a further round',
      async () => {
        let before = await countObjects();
        let growing = before;
        for (let round = 0; round < maxRounds && Object.keys(growing).length > 0; round++) {
          for (const [name, run] of passed)
            await run(server).catch((cause) => Promise.reject(new Error(name, { cause })));
          const after = await countObjects();
          const grown = Object.entries(growth(before, after));
          growing = Object.fromEntries(grown.filter(([name]) => name in growing));
          before = after;
        }
        expect(growing).toEqual({});
      },
      maxRounds * roundTimeoutMs,
    );
  };
  describeWithEtcd(title, register, ['faketime']);
}
