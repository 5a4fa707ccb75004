// Starts server-main.ts, and reads what it has in use.
import { execFileSync, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import * as http from 'node:http';
import * as https from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { Backend } from './backend.ts';

export class ObservedServer {
  readonly backend = new Backend();
  readonly directory = mkdtempSync(join(tmpdir(), 'frontdesk-'));
  url;
  /** The client URL of the embedded store. */
  etcdUrl;
  #child;
  #exited;
  #agents = {
    'http:': new http.Agent({ keepAlive: true }),
    'https:': new https.Agent({ keepAlive: true, rejectUnauthorized: false }),
  };

  writeFile(name, content) {
    const path = join(this.directory, name);
    writeFileSync(path, typeof content === 'string' ? content : JSON.stringify(content));
    return path;
  }

  /** A server with a memory limit runs on the real clock, and with V8's defaults. */
  constructor({ memoryLimitBytes } = {}) {
    this.memoryLimitBytes = memoryLimitBytes;
  }

  get pid() {
    return this.#child.pid;
  }

  async start(flags) {
    const options = this.memoryLimitBytes ? this.#withMemoryLimit() : this.#withFakeTime();
    this.#child = fork(new URL('server-main.ts', import.meta.url), flags, options);
    this.#exited = once(this.#child, 'exit');
    this.url = new URL(await this.#nextResult());
  }

  #withMemoryLimit() {
    const env = { ...process.env, MEMORY_LIMIT_BYTES: String(this.memoryLimitBytes) };
    return { env, execArgv: ['--disable-warning=ExperimentalWarning'] };
  }

  #withFakeTime() {
    const env = {
      ...process.env,
      LD_PRELOAD: String(execFileSync('faketime', ['-m', 'now', 'printenv', 'LD_PRELOAD'])).trim(),
      FAKETIME: '+0',
      FAKETIME_NO_CACHE: '1',
      FAKETIME_FORCE_MONOTONIC_FIX: '0',
    };
    // V8 would take each jump of the clock for idle time, and collect garbage.
    const execArgv = ['--no-memory-reducer', '--min-semi-space-size=16', '--no-turbo-inlining'];
    return { env, execArgv };
  }

  async #nextResult() {
    const [message, signal] = await Promise.race([once(this.#child, 'message'), this.#exited]);
    if (!(message instanceof Object)) throw new Error(`the server exited: ${message ?? signal}`);
    return message.result;
  }

  /** Runs one of the commands of server-main.ts. Calls must not overlap. */
  run(command, argument?) {
    this.#child.send([command, argument], () => undefined);
    return this.#nextResult();
  }

  advanceClock(seconds) {
    // The server is about to close these as idle.
    this.closeIdleConnections();
    return this.run('advanceClock', seconds);
  }

  closeIdleConnections() {
    for (const agent of Object.values(this.#agents)) agent.destroy();
  }

  async #send(url, method, headers, body) {
    const { request } = url.protocol === 'https:' ? https : http;
    const sent = request(url, { method, headers, agent: this.#agents[url.protocol] });
    const [response] = await once(sent.end(body && JSON.stringify(body)), 'response');
    const content = await text(response);
    if (response.statusCode >= 300) throw new Error(`${method} ${url}: ${content}`);
    return response.headers['content-type'] === 'application/json' ? JSON.parse(content) : content;
  }

  /** Calls the Kubernetes API by default as an administrator, and rejects if that fails. */
  api(method, path, body?, user = 'admin') {
    const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
    const headers = { authorization: `Bearer ${user}`, 'content-type': type };
    return this.#send(new URL(path, this.url), method, headers, body);
  }

  etcd(path, body) {
    return this.#send(new URL(path, this.etcdUrl), 'POST', {}, body);
  }

  async usage() {
    return { ...(await this.run('usage')), backendRequests: this.backend.open.size };
  }

  async stop() {
    this.closeIdleConnections();
    // libfaketime removes its shared memory only if the process exits normally.
    if (this.#child?.connected) this.#child.disconnect();
    await this.#exited;
    this.backend.close();
    rmSync(this.directory, { recursive: true, force: true });
  }
}
