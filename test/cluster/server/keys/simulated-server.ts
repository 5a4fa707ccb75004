// A store member with the parts of a server that manage keys, on the clock, network and disks of the
// store's simulation. Only the files in pki/ and published/ are real.
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { secretsResource } from '../../../../apiserver/encryption/managed-encryption.ts';
import type { KeyOperations } from '../../../../apiserver/http/endpoints/key-types.ts';
import type { DecryptingStore } from '../../../../apiserver/storage/decryption-state.ts';
import { StoreDecorator } from '../../../../apiserver/storage/store-decorator.ts';
import { parseFlags } from '../../../../cluster/flags/config.ts';
import { MemberTls } from '../../../../cluster/server/certs/member-tls.ts';
import { publishAndWatch, toOwnKey } from '../../../../cluster/server/certs/shared-ca-bundle.ts';
import { createKeyContext, openKeys } from '../../../../cluster/server/keys/open-keys.ts';
import { NoLeaderTimeout } from '../../../../cluster/server/storage-backend/no-leader-timeout.ts';
import {
  ReadRetryStore,
  retryUntilStoreAvailable,
} from '../../../../cluster/server/storage-backend/read-retry-store.ts';
import { MemberSharedSettings } from '../../../../cluster/server/storage-backend/shared-settings.ts';
import type { TransportHandlers } from '../../../../store/consensus/transport.ts';
import {
  openMember,
  StoreError,
  type Member,
  type MemberOptions,
  type Transport,
  type Txn,
} from '../../../../store/index.ts';
import { SimulatedBackendStorage } from '../../../store-simulation/backend-storage.ts';
import { SimulatedDisk } from '../../../store-simulation/disk.ts';
import type { Network } from '../../../store-simulation/network.ts';
import { Process } from '../../../store-simulation/process.ts';
import type { World } from '../../../store-simulation/world.ts';

export const keyRoot = '/registry';
export const secretsPrefix = `${keyRoot}/secrets/`;
export const peerUrlOf = (name: string): string => `http://${name}.test:2380`;

const config = parseFlags([]);
const electionMs = 1_000;

const resourceOf = (key: string) => (key.startsWith(secretsPrefix) ? secretsResource : undefined);

export interface SimulatedServerDeps {
  readonly world: World;
  readonly network: Network;
  /** The handlers of the running members, by peer URL. */
  readonly listeners: Map<string, TransportHandlers>;
  /** Sees each transaction as it leaves the encryption layer. */
  readonly onTxn: (txn: Txn) => void;
  readonly onTlsChange: () => void;
}

export interface StartedServer {
  readonly member: Member;
  /** The store above the encryption layer. */
  readonly store: DecryptingStore;
  readonly operations: KeyOperations;
}

export class SimulatedServer {
  readonly name: string;
  readonly dataDir: string;
  id = 0n;
  process: Process | undefined;
  /** The last process that has finished its start. It may have ended since. */
  last: StartedServer | undefined;
  /** The certificate that the last process presented to its peers, and the CAs that it accepted. */
  tls: { readonly certificate: X509Certificate; readonly cas: X509Certificate[] } | undefined;
  /** The CAs of the client certificates that it accepts. */
  clientCas: readonly string[] = [];
  readonly #deps: SimulatedServerDeps;
  readonly #options: Partial<MemberOptions>;
  readonly #disk: SimulatedDisk;
  readonly #storage: SimulatedBackendStorage;
  #lifetime = new AbortController();
  #isReady = false;

  constructor(
    name: string,
    dataDir: string,
    options: Partial<MemberOptions>,
    deps: SimulatedServerDeps,
  ) {
    this.name = name;
    this.dataDir = dataDir;
    this.#options = options;
    this.#deps = deps;
    const random = deps.world.random.fork();
    this.#disk = new SimulatedDisk({ random, syncMs: 1, onPowerCut: () => undefined });
    this.#storage = new SimulatedBackendStorage(random, 2);
  }

  get ready(): StartedServer | undefined {
    return this.#isReady ? this.last : undefined;
  }

  readPkiFile(name: string): string {
    return readFileSync(join(this.dataDir, 'pki', name), 'utf8');
  }

  /** Returns the bytes of the WAL's files and of all revisions in the database. */
  async readStoredData(): Promise<{ readonly wal: string; readonly database: string }> {
    const backend = await this.#storage.mount(this.process).open();
    const values = [...backend.scan('key')].map(({ value }) => value);
    return { wal: this.#disk.readAll(), database: Buffer.concat(values).toString('latin1') };
  }

  start(): void {
    const { world } = this.#deps;
    const process = new Process(world, { rate: 1, wallOffsetMs: 0 });
    this.process = process;
    this.#lifetime = new AbortController();
    world.trace(`${this.name} starts`);
    const onFatal = (error: unknown): void => {
      if (process.isAlive) world.fail(error);
    };
    const { signal } = this.#lifetime;
    // Each start is an event of its own, so that the speed of real I/O cannot reorder two of them.
    process.later(0, () => void this.#run(process, signal, onFatal).catch(onFatal));
  }

  cutPower(): void {
    const { world, network, listeners } = this.#deps;
    world.trace(`${this.name} loses power`);
    this.#isReady = false;
    this.process?.kill();
    network.detach(this.id);
    listeners.delete(peerUrlOf(this.name));
    this.#storage.crash();
    this.#disk.losePower();
    this.#lifetime.abort();
  }

  /** Takes the steps of `startServer` that concern keys, in the same order. */
  async #run(process: Process, signal: AbortSignal, onFatal: (error: unknown) => void) {
    const { world } = this.#deps;
    const { name, dataDir } = this;
    const { clock } = process;
    const log = (message: string, fields: object, error?: unknown): void => {
      world.trace(`${name}: ${message} ${JSON.stringify(fields)} ${error ? String(error) : ''}`);
    };
    const peerTls = await this.#openPeerTls();
    const sharedSettings = new MemberSharedSettings(config, undefined);
    const member = await openMember({
      ...this.#options,
      name,
      peerUrls: [peerUrlOf(name)],
      storage: {
        listWalFiles: () => this.#disk.mount(process).list(),
        openWalDisk: () => this.#disk.mount(process),
        backendStorage: this.#storage.mount(process),
      },
      transport: this.#openTransport(process),
      strictReconfigCheck: false,
      electionMs,
      sharedSettings,
      clock,
      random: world.random.fork().next,
      onFatal,
    });
    const store = new ReadRetryStore(
      new ObservedStore(member.store, process, this.#deps.onTxn),
      new NoLeaderTimeout(member, clock, electionMs),
    );
    const keyContext = createKeyContext(dataDir);
    const context = {
      store,
      node: member,
      snapshots: member,
      peerTls,
      sharedSettings,
      clock,
      log,
      lifetime: { signal },
      starting: signal,
    };
    const retry = <T>(step: () => Promise<T>) => retryUntilStoreAvailable(step, clock, signal);
    const keys = await retry(() => openKeys(config, context, keyContext));

    let ownCa = this.readPkiFile('ca.crt');
    const onChange = (all: readonly string[]) => void (this.clientCas = all);
    const getOwnPem = () => ownCa;
    const sharing = { store, clock, signal, log, root: keyRoot, dataDir, getOwnPem, onChange };
    onChange(await retry(() => publishAndWatch(sharing)));
    const loadCa = async () => void (ownCa = this.readPkiFile('ca.crt'));
    keyContext.keyUsers.keys.push(toOwnKey(sharing, loadCa));

    signal.throwIfAborted();
    const apiStore = keyContext.managedEncryption.wrap(store, resourceOf);
    // This server has no watch cache that could lag.
    keys.start({ store: apiStore, caches: { dispatched: () => Promise.resolve() } });
    this.last = { member, store: apiStore, operations: keys.operations };
    this.#isReady = true;
  }

  /** The simulated network has no TLS, so this only records the settings of a new connection. */
  async #openPeerTls() {
    const memberTls = new MemberTls(this.dataDir);
    const { tls } = await memberTls.load(undefined);
    const record = ({ cert, ca }): void => {
      const pems = String(ca).match(/-----BEGIN[^]+?END CERTIFICATE-----/g);
      const cas = pems.map((pem) => new X509Certificate(pem));
      this.tls = { certificate: new X509Certificate(cert), cas };
      this.#deps.onTlsChange();
    };
    record(tls);
    const reload = async (): Promise<void> => {
      await memberTls.reload();
      record(tls.latest());
    };
    return { reload, reconnect: () => undefined };
  }

  /** The network needs the member's ID, which is known only when the transport starts. */
  #openTransport(process: Process): Transport {
    const { network, listeners } = this.#deps;
    const transport: Transport = {
      ...network.transportOf(this.id, process),
      requestUrl: (url, request) =>
        listeners.get(url)?.handleRequest(request, undefined) ??
        Promise.reject(new StoreError('timeout')),
    };
    let connected: Transport | undefined;
    const start: Transport['start'] = (self, handlers) => {
      this.id = self.memberId;
      connected ??= network.transportOf(this.id, process);
      Object.assign(transport, connected, { start, requestUrl: transport.requestUrl });
      listeners.set(peerUrlOf(this.name), handlers);
      return connected.start(self, handlers);
    };
    return Object.assign(transport, { start });
  }
}

class ObservedStore extends StoreDecorator {
  readonly #process: Process;
  readonly #onTxn: (txn: Txn) => void;

  constructor(store: Member['store'], process: Process, onTxn: (txn: Txn) => void) {
    super(store);
    this.#process = process;
    this.#onTxn = onTxn;
  }

  override txn(txn: Txn) {
    // The abort of a dead process's signal resumes its code, which must not write any more.
    if (!this.#process.isAlive) return Promise.reject(new StoreError('stopped'));
    this.#onTxn(txn);
    return this.store.txn(txn);
  }
}
