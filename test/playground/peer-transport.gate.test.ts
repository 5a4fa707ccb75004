import { applyChange, emptyDisk } from '../../playground/cluster/disk-image.ts';
import { diskStorage } from '../../playground/cluster/disk-storage.ts';
import { PeerTransport } from '../../playground/cluster/peer-transport.ts';
import { systemClock } from '../../runtime/time/clock.ts';
import { encodeUtf8 } from '../../runtime/text/utf8.ts';
import { openMember, StoreError } from '../../store/index.ts';
import { onTestFinished } from '../support/cleanup.ts';
import { until } from '../support/until.ts';

const urls = [1, 2, 3].map((n) => `http://127.0.0.1:${n}`);

/** Three members in this process, with the supervisor's part reduced to passing messages on. */
function createCluster() {
  const disks = urls.map(emptyDisk);
  const transports = new Map<string, PeerTransport>();
  const peerCalls: string[] = [];
  const announce = () => transports.forEach((each) => each.setReachable([...transports.keys()]));

  async function start(n: number) {
    const transport = new PeerTransport(
      {
        notify: (_method, url, messages) =>
          setImmediate(() => transports.get(url)?.receive(structuredClone(messages))),
        async call(method, url, call) {
          if (method === 'listen') return announce(transports.set(urls[n], transport));
          if (!transports.has(url)) throw new StoreError('timeout');
          peerCalls.push(call.type);
          return transports.get(url)!.answer(structuredClone(call));
        },
      },
      systemClock,
    );
    const member = await openMember({
      name: urls[n],
      peerUrls: [urls[n]],
      initialCluster: new Map(urls.map((url) => [url, [url]])),
      transport,
      storage: diskStorage(structuredClone(disks[n]), {
        write: (change) => applyChange(disks[n], structuredClone(change)),
        sync: () => Promise.resolve(),
      }),
      onFatal: (error) => {
        throw error;
      },
    });
    const stop = () => {
      if (transports.get(urls[n]) === transport) announce(transports.delete(urls[n]));
      return member.close();
    };
    onTestFinished(stop);
    return { n, member, stop };
  }
  return { start, peerCalls, disks };
}

describe('PeerTransport', () => {
  it('sends a snapshot to a member that has missed the log, and the member restarts from it', async () => {
    const { start, peerCalls, disks } = createCluster();
    const members = await Promise.all([0, 1, 2].map(start));
    const [lagging, writer] = members.filter(({ member }) => !member.isLeader);
    await lagging.stop();
    // The log keeps 8 MiB for slow followers, and is compacted at 12 MiB.
    for (let n = 0; n < 20; n++) {
      const put = {
        type: 'put',
        key: encodeUtf8(`k${n}`),
        value: new Uint8Array(2 ** 20),
      } as const;
      await writer.member.store.txn({ compare: [], success: [put], failure: [] });
    }
    const hasAll = (n: number) =>
      [...disks[n].current.keys()].filter((id) => id.startsWith('key/')).length === 20;
    await until(() => members.every(({ n }) => n === lagging.n || hasAll(n)));
    await writer.member.store.txn({
      compare: [],
      success: [{ type: 'put', key: encodeUtf8('last'), value: encodeUtf8('') }],
      failure: [],
    });

    await (await start(lagging.n)).stop();
    expect(peerCalls).toEqual(expect.arrayContaining(['forward', 'snapshot']));
    const { member } = await start(lagging.n);
    const query = { key: encodeUtf8('k'), end: encodeUtf8('l'), countOnly: true };
    expect((await member.store.range(query)).count).toBe(20);
  }, 120_000);
});
