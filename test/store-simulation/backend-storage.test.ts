import { SimulatedBackendStorage } from './backend-storage.ts';
import { Process } from './process.ts';
import { World } from './world.ts';

it.each(['stage', 'discard', 'adopt'] as const)(
  '%s() removes a sealed snapshot only if its process is alive',
  async (method) => {
    const world = new World(1);
    const storage = new SimulatedBackendStorage(world.random, 1);
    const clock = { rate: 1, wallOffsetMs: 0 };
    const process = new Process(world, clock);
    const killed = storage.mount(process);
    process.kill();
    const restarted = storage.mount(new Process(world, clock));
    await restarted.stage();
    await Promise.all([restarted.seal(7), world.run(1_000)]);

    void killed[method]();
    await world.run(2_000);
    expect(restarted.sealedIndex()).toBe(7);

    await Promise.all([restarted[method](), world.run(3_000)]);
    expect(restarted.sealedIndex()).toBeUndefined();
  },
);
