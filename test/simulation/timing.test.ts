// Runs the manifests in inputs/ in a cluster whose clock moves only through advanceTime.
import { fileURLToPath } from 'node:url';
import { isPodReady } from '../../apiserver/kinds/objects.ts';
import { start } from '../support/servers/cluster-in-process.ts';
import { frozenClock } from '../support/clocks/frozen-clock.ts';

async function startWith(file, options = {}) {
  const url = `inputs/${file}.yaml`;
  const objects = fileURLToPath(new URL(url, import.meta.url));
  const cluster = await start({ simulatedNodes: 1, clock: frozenClock(), objects, ...options });
  const pods = { apiVersion: 'v1', kind: 'Pod', namespace: 'default' };
  const describePod = (pod) => {
    const { waiting, terminated } = pod.status.containerStatuses[0].state;
    return waiting?.reason ?? terminated?.exitCode ?? (isPodReady(pod) ? 'ready' : 'running');
  };
  return {
    /** Returns the state of each Pod, in the order of their names. */
    after: async (ms) => {
      await cluster.advanceTime(ms);
      return (await cluster.client().list(pods)).items.map(describePod);
    },
    deleteAll: () => cluster.client().deleteCollection(pods),
  };
}

describe('with instant timing', () => {
  it('a volume that no container mounts does not block a Pod', async () => {
    const { after } = await startWith('unmounted-secret', { simulationStrict: true });
    expect(await after(0)).toEqual(['ready']);
  });

  it('a command is predicted after its variables are expanded', async () => {
    expect(await (await startWith('env-echo')).after(0)).toEqual([3]);
  });

  it('probes and hooks take no time', async () => {
    const { after, deleteAll } = await startWith('start-delays');
    expect(await after(0)).toEqual(['ready', 'ready']);
    await deleteAll();
    expect(await after(0)).toEqual([]);
  });

  it('a pull fails after its delay', async () => {
    const { after } = await startWith('slow-pull-error');
    expect(await after(19_999)).toEqual(['ContainerCreating']);
    expect(await after(1)).toEqual(['ImagePullBackOff']);
  });

  it('one container can be slow to start and slow to stop', async () => {
    const { after, deleteAll } = await startWith('slow-start-and-stop');
    expect([await after(19_999), await after(1)]).toEqual([['running'], ['ready']]);
    await deleteAll();
    expect([await after(19_999), await after(1)]).toEqual([['ready'], []]);
  });
});

describe('with realistic timing', () => {
  const realistic = { simulationTiming: 'realistic' };

  it('probes and hooks take the time that the spec gives', async () => {
    const { after, deleteAll } = await startWith('start-delays', realistic);
    expect(await after(1499)).toEqual(['ContainerCreating', 'ContainerCreating']);
    expect(await after(20_000)).toEqual(['ContainerCreating', 'running']);
    expect(await after(1)).toEqual(['ready', 'ready']);
    await deleteAll();
    expect([await after(19_999), await after(1)]).toEqual([['ready'], []]);
  });

  it('a behavior begins after ContainerCreating', async () => {
    const { after } = await startWith('slow-start-and-stop', realistic);
    expect(await after(1499)).toEqual(['ContainerCreating']);
    expect([await after(20_000), await after(1)]).toEqual([['running'], ['ready']]);
  });
});
