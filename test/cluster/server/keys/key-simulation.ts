// Three simulated servers under reads and writes of Secrets. The rules of safety are checked all the
// time, and a violation fails the next call that lets time pass.
import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { KeyCommand } from '../../../../apiserver/http/endpoints/key-types.ts';
import { readMemberKeys } from '../../../../apiserver/pki/member-keys.ts';
import { caCommonName, openCa } from '../../../../apiserver/pki/pki.ts';
import {
  readRecoveryKey,
  writeRecoveryKey,
} from '../../../../apiserver/storage/recovery-key-record.ts';
import { generateSealingKey } from '../../../../apiserver/pki/sealing-key.ts';
import { isUndecryptable } from '../../../../apiserver/storage/decryption-state.ts';
import { openCopy, type Keyring } from '../../../../cluster/server/keys/keyring.ts';
import { loadJose } from '../../../../runtime/process/jose.ts';
import { systemClock } from '../../../../runtime/time/clock.ts';
import { keyringRecordKey, prefixEnd, StoreError, type Txn } from '../../../../store/index.ts';
import { Network } from '../../../store-simulation/network.ts';
import { World } from '../../../store-simulation/world.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { OrderedIo } from './ordered-io.ts';
import {
  peerUrlOf,
  secretsPrefix,
  SimulatedServer,
  type StartedServer,
} from './simulated-server.ts';

/** Each Secret's value is this text and the number of its updates. */
export const plaintext = 'password number ';
/** The clients update only half of the Secrets, so that the leader must rewrite the others. */
export const secretCount = 8;

const allSecrets = { key: Buffer.from(secretsPrefix), end: prefixEnd(Buffer.from(secretsPrefix)) };
const secretKey = (index: number): Buffer => Buffer.from(`${secretsPrefix}default/${index}`);
const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString();
const versionOf = (value: Uint8Array): number => Number(textOf(value).slice(plaintext.length));
const valueOf = (version: number): Buffer => Buffer.from(`${plaintext}${version}`);

export class KeySimulation {
  readonly world: World;
  readonly network: Network;
  /** The members that are expected to get every key. */
  readonly servers: SimulatedServer[] = [];
  /** Each keyring that a server has tried to write. One that lost a race is in the log too. */
  readonly keyrings: Keyring[] = [];
  readonly acknowledged: { key: string; version: number; revision: number }[] = [];
  readonly #root = mkdtempSync(join(tmpdir(), 'frontdesk-keys-'));
  readonly #listeners = new Map();
  readonly #io: OrderedIo;

  constructor(seed: number) {
    this.world = new World(seed);
    this.network = new Network(this.world);
    onTestFinished(() => rmSync(this.#root, { recursive: true }));
    this.#io = new OrderedIo();
    // A leader delays the announcement of a commit on the system's clock.
    const { after } = systemClock;
    systemClock.after = (delayMs, task) => this.world.schedule(delayMs, task);
    onTestFinished(() => (systemClock.after = after));
  }

  get leader(): SimulatedServer | undefined {
    return this.servers.find(({ ready }) => ready?.member.isLeader);
  }

  get follower(): SimulatedServer {
    return this.world.random.pick(this.servers.filter((server) => server !== this.leader));
  }

  /** Starts a cluster with a recovery key and unencrypted Secrets. */
  async start(): Promise<this> {
    // The first import of a module takes real time.
    await Promise.all([loadJose(), import('../../../../apiserver/pki/certificates.ts')]);
    const names = ['a', 'b', 'c'];
    const template = join(this.#root, 'template');
    const caOptions = {
      directory: join(template, 'pki'),
      persists: true,
      nowMs: systemClock.now(),
    };
    await this.settle(openCa(caOptions, 'ca', caCommonName));
    for (const name of names) this.servers.push(this.#startServer(name, template, names, 'new'));
    await this.untilAllReady();
    const { store } = this.leader.ready;
    await this.settle(writeRecoveryKey(store, generateSealingKey(), await readRecoveryKey(store)));
    for (let index = 0; index < secretCount; index++)
      await this.settle(this.#update(this.leader.ready, secretKey(index)));
    this.#scheduleClients();
    return this;
  }

  /** Adds and starts a member. The caller adds it to `servers` if it is to get the keys. */
  async join(name: string): Promise<SimulatedServer> {
    const { dataDir, ready } = this.leader;
    await this.settle(ready.member.cluster.addMember([peerUrlOf(name)], false));
    // The new member refuses to start if the one that it asks does not know it yet.
    const names = [...this.servers.map((server) => server.name), name];
    const knowsAll = ({ last }: SimulatedServer) =>
      last.member.knownMembers.length === names.length;
    await this.until(() => this.servers.every(knowsAll));
    return this.#startServer(name, dataDir, names, 'existing');
  }

  async remove(server: SimulatedServer): Promise<void> {
    server.cutPower();
    if (this.servers.includes(server)) this.servers.splice(this.servers.indexOf(server), 1);
    await this.untilAllReady();
    await this.settle(this.leader.ready.member.cluster.removeMember(server.id));
  }

  cutOff({ id, name }: SimulatedServer): void {
    this.world.trace(`${name} is cut off`);
    for (const other of this.servers) {
      this.network.cut(id, other.id);
      this.network.cut(other.id, id);
    }
  }

  async startCommand(command: KeyCommand): Promise<void> {
    const memberIds = this.servers.map(({ id }) => id.toString(16));
    await this.settle(
      this.follower.ready.operations.start({ command, memberIds, isDryRun: false }),
    );
  }

  async readProgress() {
    await this.until(() => this.leader !== undefined);
    return (await this.settle(this.leader.ready.operations.progress())).running;
  }

  async untilFinished(): Promise<void> {
    await this.untilAllReady();
    const deadlineMs = this.world.nowMs + 60_000;
    for (let running; (running = await this.readProgress()); await this.runFor(300))
      if (this.world.nowMs > deadlineMs) this.#fail(`not finished: ${JSON.stringify(running)}`);
  }

  /** Also waits until all servers agree on the leader. */
  untilAllReady(): Promise<void> {
    const followsLeader = ({ ready }: SimulatedServer): boolean =>
      ready !== undefined && ready.member.raftStatus().leader === this.leader?.id;
    return this.until(() => this.servers.every(followsLeader));
  }

  /** Returns the shared keys that the server's member keys can open in any keyring so far. */
  async openCopies({ dataDir }: SimulatedServer) {
    const memberKeys = await this.settle(readMemberKeys(dataDir));
    const opened = await this.settle(
      Promise.all(this.keyrings.map((it) => openCopy(it, memberKeys))),
    );
    const names = opened.flatMap((shared) => shared?.encryptionKeys.map(({ name }) => name) ?? []);
    const certificates = opened.flatMap((shared) => shared?.ca?.certificate ?? []);
    return { keyNames: [...new Set(names)], caCertificates: [...new Set(certificates)] };
  }

  /** Simulated time stands still during real I/O. */
  async runFor(ms: number, isOver = (): boolean => false): Promise<void> {
    const { world } = this;
    const endMs = world.nowMs + ms;
    do {
      await this.#io.finish();
      await world.run(endMs, () => this.#io.isPending || isOver());
      if (world.failure) this.#fail(world.failure.message, world.failure);
    } while (this.#io.isPending || (world.nowMs < endMs && !isOver()));
  }

  async until(condition: () => boolean): Promise<void> {
    await this.runFor(60_000, condition);
    if (!condition()) this.#fail(`timed out waiting for ${String(condition)}`);
  }

  async settle<T>(pending: Promise<T>): Promise<T> {
    let isSettled = false;
    void Promise.allSettled([pending]).then(() => (isSettled = true));
    await this.until(() => isSettled);
    return pending;
  }

  /** Checks the server's own copy of the Secrets against the writes up to its revision. */
  async checkSecrets({ store }: StartedServer): Promise<void> {
    const { kvs, revision } = await store.range({ ...allSecrets, linearizable: false });
    assert(!kvs.some(({ value }) => isUndecryptable(value)), 'a server cannot read a Secret');
    const versions = new Map(kvs.map(({ key, value }) => [textOf(key), versionOf(value)]));
    const lost = this.acknowledged.find(
      (write) => write.revision <= revision && !(versions.get(write.key) >= write.version),
    );
    assert.equal(lost, undefined, 'an acknowledged write is lost');
  }

  #fail(message: string, cause?: Error): never {
    const lines = this.world.lastLines.filter((line) => /^[\d.]+ [a-d]\b/.test(line));
    throw new Error(`${message} at ${this.world.nowMs} ms\n${lines.join('\n')}`, { cause });
  }

  #startServer(name: string, caSource: string, names: string[], state: 'new' | 'existing') {
    const dataDir = join(this.#root, name);
    for (const file of ['pki/ca.crt', 'pki/ca.key'])
      cpSync(join(caSource, file), join(dataDir, file));
    const initialCluster = new Map(names.map((each) => [each, [peerUrlOf(each)]]));
    const server = new SimulatedServer(
      name,
      dataDir,
      { initialCluster, initialClusterState: state },
      {
        world: this.world,
        network: this.network,
        listeners: this.#listeners,
        onTxn: (txn) => this.#observe(txn),
        onTlsChange: () => this.#checkPeerCertificates(),
      },
    );
    onTestFinished(() => server.cutPower());
    server.start();
    return server;
  }

  /** No server may use an encryption key before every other has it, even one that is down. */
  #observe({ success }: Txn): void {
    for (const op of success.filter(({ type }) => type === 'put')) {
      if (keyringRecordKey.equals(op.key)) this.keyrings.push(JSON.parse(textOf(op.value)));
      if (!textOf(op.key).startsWith(secretsPrefix)) continue;
      for (const { name, last } of this.servers)
        if (last && isUndecryptable(last.store.decrypt(op)))
          this.world.fail(new Error(`a Secret is written with a key that ${name} lacks`));
    }
  }

  /** No server may use a CA before every other accepts it, or refuse one that another still uses. */
  #checkPeerCertificates(): void {
    const servers = this.servers.filter(({ tls }) => tls);
    for (const caller of servers)
      for (const { name, tls } of servers)
        if (!tls.cas.some(({ publicKey }) => caller.tls.certificate.verify(publicKey)))
          this.world.fail(new Error(`${name} refuses the certificate of ${caller.name}`));
  }

  #scheduleClients(): void {
    const { world } = this;
    world.schedule(world.random.between(20, 250), () => {
      const key = secretKey(world.random.integer(secretCount / 2));
      const { ready, process } = world.random.pick(this.servers);
      const onError = (error: unknown): void => {
        // A request may fail during a fault.
        if (process.isAlive && !(error instanceof StoreError)) world.fail(error);
      };
      if (ready) this.#update(ready, key).catch(onError);
      for (const server of this.servers)
        if (server.ready) this.checkSecrets(server.ready).catch((error) => world.fail(error));
      this.#scheduleClients();
    });
  }

  async #update({ store }: StartedServer, key: Buffer): Promise<void> {
    const [previous] = (await store.range({ key, linearizable: false })).kvs;
    const version = previous ? versionOf(previous.value) + 1 : 1;
    const { succeeded, revision } = await store.txn({
      compare: [{ key, target: 'mod', result: 'equal', number: previous?.modRevision ?? 0 }],
      success: [{ type: 'put', key, value: valueOf(version) }],
      failure: [],
    });
    if (succeeded) this.acknowledged.push({ key: textOf(key), version, revision });
  }
}
