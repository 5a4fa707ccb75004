import { setTimeout as delay } from 'node:timers/promises';
import { large } from './set-up.ts';
import {
  download,
  limitMib,
  readRevisions,
  stallClients,
  startLimitedServer,
} from './stalled-clients.ts';
import { stalledRoutes } from './stalled-routes.ts';

const timeoutMs = 300_000;
const countPerProtocol = () => 100;

// The memory of a process is read from /proc.
(process.platform === 'linux' ? describe : describe.skip)('a server with 512 MiB', () => {
  let server;
  beforeAll(async () => (server = await startLimitedServer()), timeoutMs);
  afterAll(() => server.stop());

  it(
    'sends a resumed watch every change while others are stalled',
    async () => {
      const [first, ...later] = server.revisions;
      const whileStalled = async () => {
        const watch = await download(server, `${large}?watch=1&resourceVersion=${first}`);
        expect(await readRevisions(watch, later.length)).toEqual(later);
      };
      const route = stalledRoutes['resumed watch'];
      await stallClients(server, route, { countPerProtocol, whileStalled });
    },
    timeoutMs,
  );

  it(
    'lets a slow client finish a list while stalled ones wait for its memory',
    async () => {
      const route = stalledRoutes['exact list'];
      const response = await download(server, route.request(0, server).path);
      const readSlowly = async () => {
        const chunks = [];
        for await (const chunk of response) {
          chunks.push(chunk);
          // This is at most 2 MB a second, so the list takes 20 s or more.
          await delay(chunk.length / 2000);
        }
        return JSON.parse(Buffer.concat(chunks)).items.length;
      };
      const reading = readSlowly();
      // The namespace also has kube-root-ca.crt.
      const whileStalled = () => expect(reading).resolves.toBe(81);
      await stallClients(server, route, { countPerProtocol, whileStalled });
    },
    timeoutMs,
  );

  it.each(Object.entries(stalledRoutes))(
    'serves others beside 100 stalled clients for each protocol of: %s',
    async (name, route) => {
      const peakMib = await stallClients(server, route, { countPerProtocol });
      process.stdout.write(`${peakMib} MiB at the peak: ${name}\n`);
      expect(peakMib).toBeLessThan(limitMib);
    },
    timeoutMs,
  );
});
