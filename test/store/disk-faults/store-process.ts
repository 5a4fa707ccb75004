// A real store on fixed ports, and a workload that knows what the store must hold.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { ApiClient } from '../../support/clients/api-client.ts';
import { freePorts } from '../../support/network/free-ports.ts';
import { program } from '../../support/program.ts';

export const frontdesk = (...args) => [process.execPath, program, ...args];
export const base64 = (text) => Buffer.from(text).toString('base64');

/** strace does not see io_uring's operations, and extra certificates only slow the start down. */
export const env = { ...process.env, UV_USE_IO_URING: '0', NODE_EXTRA_CA_CERTS: undefined };

export class StoreProcess {
  log = '';
  /** Only a process that hangs reaches this limit, and is killed. */
  maxLifetimeMs = 180_000;
  #child;
  #closed;

  /** @param command runs `frontdesk etcd`, `frontdesk serve` or etcd. */
  static async create(command = frontdesk('etcd'), name = 'default') {
    return new StoreProcess(command, name, await freePorts(3));
  }

  constructor(command, name, [client, peer, api]) {
    this.command = command;
    this.name = name;
    this.hasApi = command.includes('serve');
    this.url = `http://127.0.0.1:${client}`;
    this.peerUrl = `http://127.0.0.1:${peer}`;
    this.apiPort = api;
    this.cluster = [this];
  }

  /** The flags that a restore needs too. */
  get memberFlags() {
    return [
      `--name=${this.name}`,
      `--initial-advertise-peer-urls=${this.peerUrl}`,
      `--initial-cluster=${this.cluster.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join()}`,
    ];
  }

  /** The exit code or the signal, or null while the process runs. */
  get exit() {
    return this.#child.signalCode ?? this.#child.exitCode;
  }

  /** Resolves when the store serves, and rejects if it exits first. */
  async start(dataDir, { flags = [], wrapper = [] } = {}) {
    const [file, ...args] = [...wrapper, ...this.command, `--data-dir=${dataDir}`, ...flags];
    args.push(`--listen-client-urls=${this.url}`, `--advertise-client-urls=${this.url}`);
    if (this.hasApi) args.push(`--secure-port=${this.apiPort}`);
    else args.push(`--listen-peer-urls=${this.peerUrl}`, ...this.memberFlags);
    this.log = '';
    this.#child = spawn(file, args, { env, timeout: this.maxLifetimeMs, killSignal: 'SIGKILL' });
    this.#closed = once(this.#child, 'close');
    const readyText = this.hasApi ? 'is ready: ' : 'serving client traffic';
    const ready = new Promise((resolve) => {
      for (const stream of [this.#child.stdout, this.#child.stderr])
        stream.on('data', (text) => (this.log += text).includes(readyText) && resolve());
    });
    await Promise.race([ready, this.#closed]);
    assert(this.exit === null, `exited with ${this.exit}: ${this.log.slice(-500)}`);
  }

  async stop(signal = 'SIGTERM') {
    this.#child?.kill(signal);
    await this.#closed;
  }

  /** After a failed request, this gives a crashing process the time to exit. */
  settle() {
    return Promise.race([this.#closed, delay(2_000)]);
  }

  async call(path, body = {}) {
    const response = await fetch(`${this.url}/v3/${path}`, {
      method: 'POST',
      headers: { connection: 'close' },
      body: JSON.stringify(body),
    });
    const text = await response.text();
    if (!response.ok)
      throw Object.assign(new Error(`${path}: ${text}`), { status: response.status });
    return JSON.parse(text);
  }

  async callUntilAvailable(path, body) {
    for (;;) {
      try {
        return await this.call(path, body);
      } catch (error) {
        if (error.status !== 503) throw error;
      }
      await delay(100);
    }
  }

  /** Resolves when the database has every write, which a hash requires. */
  commit() {
    return this.call('maintenance/hash');
  }

  /** Writes to pages that were free, which shows whether they really were. */
  async checkWritable() {
    for (const bytes of [100, 30_000]) {
      await this.call('kv/put', { key: base64('later'), value: base64('x'.repeat(bytes)) });
      await this.commit();
    }
  }

  async checkKubeconfig(path) {
    const api = await ApiClient.fromKubeconfig(`https://127.0.0.1:${this.apiPort}`, path);
    try {
      assert.equal((await api.get('/api/v1/namespaces/default')).code, 200);
    } finally {
      api.close();
    }
  }

  async backUp(file) {
    await run(frontdesk('snapshot', 'save', file, `--endpoints=${this.url}`));
  }

  restore(file, dataDir, wrapper = []) {
    const args = ['snapshot', 'restore', file, `--data-dir=${dataDir}`, ...this.memberFlags];
    // The workload compares revisions, and compacts at one that it has seen.
    return run([...wrapper, ...frontdesk(...args, '--bump-revision=0')]);
  }
}

export async function run([file, ...args]) {
  const child = spawn(file, args, { env, stdio: ['ignore', 'ignore', 'pipe'] });
  let errors = '';
  child.stderr.on('data', (text) => (errors += text));
  const [code] = await once(child, 'close');
  assert.equal(code, 0, errors);
}

const keyCount = 40;
export const workloadKeys = { key: base64('w/'), range_end: base64('w0') };

export class Workload {
  /** The keys after each step. */
  #states = [{}];
  revision = 0;

  get steps() {
    return this.#states.length - 1;
  }

  /** @param logBytes makes only the WAL grow, through a branch that is not taken. */
  async step(store, valueBytes = 100, logBytes = 0) {
    const key = base64(`w/${this.steps % keyCount}`);
    const hash = createHash('shake128', { outputLength: valueBytes });
    const noise = hash.update(String(this.steps)).digest();
    // Every third large value is repeated, and is compressed to about `valueBytes` again.
    const isCompressible = valueBytes > 1024 && this.steps % 3 === 0;
    const value = base64(Buffer.alloc(valueBytes * (isCompressible ? 4 : 1), noise));
    const before = this.#states.at(-1);
    const version = Number(before[key]?.version ?? 0);
    const padding = { key: base64('padding'), value: base64('x'.repeat(logBytes)) };
    const read = { request_range: { key, keys_only: true } };
    // The comparison makes it safe to send the write again if the leader changes.
    const { responses } = await store.callUntilAvailable('kv/txn', {
      compare: [{ key, target: 'VERSION', result: 'EQUAL', version }],
      success: [
        { request_put: { key, value } },
        { request_txn: { failure: [{ request_put: padding }] } },
        read,
      ],
      failure: [read],
    });
    this.revision = responses.at(-1).response_range.kvs[0].mod_revision;
    const kv = {
      key,
      value,
      create_revision: before[key]?.create_revision ?? this.revision,
      mod_revision: this.revision,
      version: String(version + 1),
    };
    this.#states.push({ ...before, [key]: kv });
  }

  /** Returns the number of steps whose result the store holds, or -1 if it holds anything else. */
  async countStoredSteps(store) {
    const { kvs = [] } = await store.call('kv/range', workloadKeys);
    const stored = Object.fromEntries(kvs.map((kv) => [kv.key, kv]));
    return this.#states.findLastIndex((state) => isDeepStrictEqual(state, stored));
  }
}
