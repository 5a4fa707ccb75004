// Runs the `etcd` command of any frontdesk version as a member of the cluster a, b and c.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { freePorts } from '../../support/network/free-ports.ts';
import { until } from '../../support/until.ts';
import { allKeys, base64 } from './server.ts';

export const names = ['a', 'b', 'c'];

/** A data directory stores its peer URLs, so the recorded cluster has addresses of its own. */
export const recordedPeerUrls = [1, 2, 3].map((host) => `http://127.0.40.${host}:11380`);

export const freeUrls = async (count) =>
  (await freePorts(count)).map((port) => `http://127.0.0.1:${port}`);

export function clusterFlags(name, peerUrls) {
  const peerUrl = peerUrls[names.indexOf(name)];
  return [
    `--name=${name}`,
    `--listen-peer-urls=${peerUrl}`,
    `--initial-advertise-peer-urls=${peerUrl}`,
    `--initial-cluster=${names.map((each, i) => `${each}=${peerUrls[i]}`).join()}`,
  ];
}

export class ThreeMembers {
  /** The stderr of all members. */
  log = '';
  readonly #directory;
  readonly #peerUrls;
  readonly #running = new Map();

  constructor(directory, peerUrls) {
    this.#directory = directory;
    this.#peerUrls = peerUrls;
  }

  dataDirOf(name) {
    return join(this.#directory, name);
  }

  /** Resolves when the member is healthy, which needs a quorum. */
  async start(name, main) {
    const [url] = await freeUrls(1);
    const flags = [
      ...clusterFlags(name, this.#peerUrls),
      `--data-dir=${this.dataDirOf(name)}`,
      `--listen-client-urls=${url}`,
      `--advertise-client-urls=${url}`,
      '--heartbeat-interval=50',
      '--election-timeout=500',
      '--corrupt-check-time=200ms',
    ];
    const child = spawn(process.execPath, [main, 'etcd', ...flags], {
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    child.stderr.on('data', (chunk) => (this.log += String(chunk)));
    const closed = once(child, 'close');
    this.#running.set(name, { url, child, closed });
    const isHealthy = () =>
      fetch(`${url}/health`).then(
        ({ ok }) => ok,
        () => false,
      );
    await until(async () => child.exitCode !== null || (await isHealthy()), 60_000);
    if (child.exitCode === null) return;
    await closed;
    throw new Error(`${name} exited: ${this.log.slice(-2000)}`);
  }

  async startAll(main) {
    await Promise.all(names.map((name) => this.start(name, main)));
  }

  async stop(name, signal = 'SIGTERM') {
    const { child, closed } = this.#running.get(name);
    child.kill(signal);
    await closed;
  }

  async killAll() {
    await Promise.all([...this.#running.keys()].map((name) => this.stop(name, 'SIGKILL')));
  }

  /** The outcome of a write is unknown if its leader stopped, so clients retry that one error. */
  async put(name, key, value = key) {
    const body = { key: base64(key), value: base64(value) };
    await this.#call(name, 'kv/put', body).catch((error) => {
      if (!String(error).includes('possibly due to previous leader failure')) throw error;
      return this.#call(name, 'kv/put', body);
    });
  }

  /** Returns the stored keys, with their values and revisions, as one member has them. */
  async readAll(name) {
    return (await this.#call(name, 'kv/range', allKeys)).kvs;
  }

  async #call(name, method, body) {
    const response = await fetch(`${this.#running.get(name).url}/v3/${method}`, {
      method: 'POST',
      body: JSON.stringify(body),
    });
    if (!response.ok) throw new Error(`${method} failed on ${name}: ${await response.text()}`);
    return response.json();
  }
}
