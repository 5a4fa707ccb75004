// The members of the playground, set up like those of `frontdesk learn`. This class connects
// them to each other, and chooses the one that serves clients.
import { ConsoleRequestError } from '../../console/control-commands.ts';
import type { MemberState } from '../../console/events.ts';
import type { ConsoleStore } from '../../console/stored-value.ts';
import { iterate, type Channel } from './channel.ts';
import { defaultEndpoint } from './etcd-protocol.ts';
import { MemberWorker } from './member-worker.ts';
import type { Assets, MemberApi, MemberCount } from './protocol.ts';

/** The tab holds two copies of the data for each member: one in its worker, and one on its disk. */
const quotaBytes = 32 * 2 ** 20;

const sharedFlags = [
  `--quota-backend-bytes=${quotaBytes}`,
  // The console browses the history, so only the user compacts it.
  '--etcd-compaction-interval=0',
  // member-main.ts supplies the content of this file.
  '--encryption-provider-config=encryption.json',
  '--enable-test-controls',
  '--simulated-nodes=1',
  // Without heartbeats, the store changes only when the user causes it.
  '--controllers=*,-node-heartbeat',
];

export class Members {
  readonly all: readonly MemberWorker[];
  /** The running member that led last. */
  #preferred: MemberWorker | undefined;
  /** Aborts when another member becomes the preferred one. */
  #preference = new AbortController();
  #reachableUrls = '';

  constructor(
    assets: Assets,
    count: MemberCount,
    onStateChange: (member: string, state: MemberState) => void,
  ) {
    const scriptUrl = URL.createObjectURL(assets.workerScript);
    const addresses = Array.from({ length: count }, (_, n) => ({
      name: `member-${n + 1}`,
      peerUrl: `http://127.0.0.1:${2381 + n}`,
    }));
    const initialCluster = addresses.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join();
    this.all = addresses.map(
      ({ name, peerUrl }) =>
        new MemberWorker(name, peerUrl, {
          scriptUrl,
          packageFiles: assets.packageFiles,
          flags: [
            `--name=${name}`,
            `--listen-peer-urls=${peerUrl}`,
            `--advertise-client-urls=http://${name}:2379`,
            `--initial-cluster=${initialCluster}`,
            ...sharedFlags,
          ],
          findPeer: (url) =>
            this.all.find((peer) => peer.peerUrl === url && peer.isReachable)?.channel,
          onStateChange: (state) => {
            onStateChange(name, state);
          },
          onChange: () => {
            this.#announceReachable();
            this.#updatePreferred();
          },
        }),
    );
  }

  async startAll(): Promise<void> {
    await Promise.all(this.all.map((member) => member.start()));
  }

  /** @throws ConsoleRequestError if no member is running. */
  get serving(): Channel<MemberApi> {
    const channel = this.#preferred?.channel;
    if (channel === undefined)
      throw new ConsoleRequestError('no member is running: start them with `frontdesk learn heal`');
    return channel;
  }

  /**
   * Returns the first running member among etcdctl's endpoints, or else a paused one, which accepts
   * a call but does not answer. The scheme and the port of an endpoint are optional.
   */
  connect(endpoints: readonly string[]): Channel<MemberApi> {
    const candidates = endpoints.map((endpoint) => {
      const address = endpoint
        .replace(/^https?:\/\/|\/$/g, '')
        .replace(/^(?:localhost|\[127\.0\.0\.1\]|\[::1\]|):/, '127.0.0.1:');
      if (address === defaultEndpoint) return this.#preferred;
      const member = this.all.find(({ name }) => [name, `${name}:2379`].includes(address));
      if (member !== undefined) return member;
      const names = this.all.map(({ name }) => name).join(', ');
      throw new Error(
        `the playground has no endpoint ${endpoint}; choose from ${defaultEndpoint}, ${names}`,
      );
    });
    const chosen =
      candidates.find((member) => member?.state === 'running') ??
      candidates.find((member) => member?.state === 'paused');
    if (chosen?.channel !== undefined) return chosen.channel;
    throw new Error(`connection refused: no member is serving at ${endpoints.join(', ')}`);
  }

  /** The store, through whichever member serves. A watch fails when that changes. */
  readonly store: ConsoleStore = {
    range: (query) => this.#read((member) => member.call('range', query)),
    status: () => this.#read((member) => member.call('status')),
    compact: async (revision) => this.serving.call('compact', revision),
    watch: (query, signal) =>
      iterate(
        (sink) => this.serving.stream('watch', sink, query),
        AbortSignal.any([signal, this.#preference.signal]),
      ),
  };

  /** Repeats the read on the next member, if this one is paused, killed or replaced as leader. */
  #read<T>(read: (member: Channel<MemberApi>) => Promise<T>): Promise<T> {
    const { signal } = this.#preference;
    return new Promise((resolve, reject) => {
      const retry = (): void => {
        resolve(this.#read(read));
      };
      void read(this.serving)
        .then(resolve, reject)
        .finally(() => {
          signal.removeEventListener('abort', retry);
        });
      signal.addEventListener('abort', retry);
    });
  }

  #announceReachable(): void {
    const urls = this.all.filter(({ isReachable }) => isReachable).map(({ peerUrl }) => peerUrl);
    if (urls.join() === this.#reachableUrls) return;
    this.#reachableUrls = urls.join();
    for (const { channel } of this.all) channel?.notify('setReachablePeers', urls);
  }

  #updatePreferred(): void {
    const running = this.all.filter(({ state }) => state === 'running');
    const [preferred] = running.sort((one, other) => other.ledAt - one.ledAt);
    if (preferred === this.#preferred) return;
    const outdated = this.#preference;
    this.#preferred = preferred;
    this.#preference = new AbortController();
    outdated.abort();
  }
}
