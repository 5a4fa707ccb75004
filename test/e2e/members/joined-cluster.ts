// Real servers that form a cluster with --join. A test can kill one before it is ready.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ApiClient } from '../../../client/api-client.ts';
import { HttpTransport } from '../../../client/transport/http-transport.ts';
import { readClientConfig } from '../../../client/transport/kubeconfig-loader.ts';
import { freePorts } from '../../support/network/free-ports.ts';
import { program } from '../../support/program.ts';
import { runCommand } from '../../support/servers/server-process.ts';
import { until } from '../../support/until.ts';

class MemberProcess {
  output = '';
  #child;
  #closed;
  #isRunning = false;

  constructor(root, name, [apiPort, peerPort, clientPort], flags) {
    this.name = name;
    this.dataDir = join(root, name);
    this.kubeconfig = join(this.dataDir, 'kubeconfig');
    this.apiPort = apiPort;
    this.peerUrl = `http://127.0.0.1:${peerPort}`;
    /** Only the tests' checks use the etcd API. */
    this.clientUrl = `http://127.0.0.1:${clientPort}`;
    this.flags = flags;
  }

  /**
   * Starts the process without waiting. `flags` override the member's usual ones, and `-join`
   * omits the flag --join.
   */
  launch(...flags) {
    const usualFlags = [
      `--name=${this.name}`,
      `--data-dir=${this.dataDir}`,
      `--secure-port=${this.apiPort}`,
      `--listen-peer-urls=${this.peerUrl}`,
      `--listen-client-urls=${this.clientUrl}`,
      ...this.flags,
    ];
    const args = [...usualFlags, ...flags].filter(
      (flag) => flag.startsWith('--') && !flags.includes(flag.slice(1).split('=')[0]),
    );
    this.output = '';
    this.#isRunning = true;
    this.#child = spawn(process.execPath, [this.main ?? program, 'serve', ...args]);
    for (const stream of [this.#child.stdout, this.#child.stderr])
      stream.on('data', (chunk) => (this.output += String(chunk)));
    this.#closed = once(this.#child, 'close').then(() => (this.#isRunning = false));
  }

  /** Resolves to false if the process exits first. */
  async becomesReady() {
    await until(() => !this.#isRunning || this.output.includes('frontdesk is ready'), 90_000);
    return this.#isRunning;
  }

  /** Rejects with the output if the process exits. */
  async start(...flags) {
    this.launch(...flags);
    if (!(await this.becomesReady())) throw new Error(this.output);
    return this;
  }

  /** Resolves to the exit code. */
  async exits() {
    await this.#closed;
    return this.#child.exitCode;
  }

  signal(signal) {
    this.#child.kill(signal);
  }

  /** Calls the Kubernetes API as the administrator, and resolves to the parsed response. */
  async api(method, path, body, kubeconfig = this.kubeconfig) {
    const transport = await HttpTransport.open(await readClientConfig(kubeconfig));
    const client = new ApiClient(transport, { namespace: 'default', requestTimeoutMs: 30_000 });
    try {
      return await client.json({ method, path, body: body && JSON.stringify(body) });
    } finally {
      client.close();
    }
  }

  async stop(signal = 'SIGKILL') {
    this.#child?.kill(signal);
    await this.#closed;
  }

  async loseDisk() {
    await this.stop();
    fs.rmSync(this.dataDir, { recursive: true, force: true });
  }

  run(...args) {
    return runCommand([...args, `--kubeconfig=${this.kubeconfig}`]);
  }

  async listMembers() {
    return JSON.parse((await this.run('member', 'list', '-o', 'json')).stdout);
  }

  async etcd(path, body = {}) {
    // A pooled connection could be to a killed process, or be closed as idle just then.
    const headers = { Connection: 'close' };
    const request = { method: 'POST', headers, body: JSON.stringify(body) };
    const response = await fetch(`${this.clientUrl}/v3/${path}`, request);
    if (!response.ok) throw new Error(await response.text());
    return response.json();
  }
}

export class JoinedCluster {
  root = fs.mkdtempSync(join(tmpdir(), 'frontdesk-join-'));
  members = [];

  /** Returns a member that is not running. Each but the first joins through the first. */
  async define(name, ...flags) {
    const [first] = this.members;
    const joinFlags = first ? [`--join=${first.kubeconfig}`] : [];
    const member = new MemberProcess(this.root, name, await freePorts(3), [...joinFlags, ...flags]);
    this.members.push(member);
    return member;
  }

  async start(name, ...flags) {
    return (await this.define(name, ...flags)).start();
  }

  /** Writes an EncryptionConfiguration for Secrets, and returns its flag. A key is a letter or `identity`. */
  encryptionFlag(...keys) {
    const providers = keys.map((name) =>
      name === 'identity'
        ? { identity: {} }
        : { aesgcm: { keys: [{ name, secret: btoa(name.repeat(32)) }] } },
    );
    const path = join(this.root, `encryption-${keys.join('-')}.json`);
    const header = { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'EncryptionConfiguration' };
    fs.writeFileSync(
      path,
      JSON.stringify({ ...header, resources: [{ resources: ['secrets'], providers }] }),
    );
    return `--encryption-provider-config=${path}`;
  }

  async close() {
    await Promise.all(this.members.map((member) => member.stop()));
    fs.rmSync(this.root, { recursive: true, force: true });
  }
}
