import { large } from './set-up.ts';
import { limitMib, stallClients, startLimitedServer } from './stalled-clients.ts';
import { stalledRoutes } from './stalled-routes.ts';

const timeoutMs = 120_000;
/** Each of these holds its memory in another way. The full tier has all routes. */
const sample = [
  'resumed watch',
  'exact list',
  'historical watch',
  'list as protobuf',
  'streaming list',
  'list of keys',
  'Range',
  'Watch from an old revision',
];

// The memory of a process is read from /proc.
(process.platform === 'linux' ? describe : describe.skip)('a server with 512 MiB', () => {
  let server;
  beforeAll(async () => (server = await startLimitedServer()), timeoutMs);
  afterAll(() => server.stop());

  it.each(sample)(
    'accepts writes and serves an ordinary list beside 100 stalled clients of: %s',
    async (name) => {
      const peakMib = await stallClients(server, stalledRoutes[name], {
        countPerProtocol: (protocolCount) => 100 / protocolCount,
        async whileStalled() {
          expect((await server.api('GET', `${large}?limit=2`)).items).toHaveLength(2);
        },
      });
      expect(peakMib).toBeLessThan(limitMib);
    },
    timeoutMs,
  );
});
