// The duration of a write on three members: frontdesk's own, or etcd's behind one kube-apiserver.
import type { Case } from '../case.ts';
import { createPod } from '../objects.ts';

function replicatedCase(clients: number, countPerServer: number): Case {
  return {
    name: `replicated-${clients}`,
    isReplicated: true,
    async prepare(server, scale) {
      let next = 0;
      const count = scale(countPerServer);
      const { client, clientsByPort } = server;
      // One client visits each member in turn, so that the result does not depend on which leads.
      const load = async (): Promise<void> => {
        for (let turn = 0; turn < 3; turn++) {
          const sender = clients === 1 ? clientsByPort[turn % clientsByPort.length]! : client;
          await sender.sendAll(count, () => createPod(next++), clients);
        }
      };
      await load();
      return async () => {
        const { elapsedMs, cpuMs } = await server.measure(load);
        const label = `Create a Pod on three members, ${clients === 1 ? '1 client' : `${clients} clients`}`;
        const perPod = (ms: number): number => (ms * 1000) / (3 * count);
        return [
          { label: `${label}: elapsed time`, value: perPod(elapsedMs), unit: 'µs' },
          { label: `${label}: CPU`, value: perPod(cpuMs), unit: 'µs', isAmortized: true },
        ];
      };
    },
  };
}

export const replicatedCases: readonly Case[] = [replicatedCase(1, 500), replicatedCase(32, 1000)];
