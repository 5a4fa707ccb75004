// An in-process, in-memory HTTPS server whose long timers fire only when the test triggers them.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseFlags } from '../../apiserver/flags/config.js';
import { defaultCompactionIntervalMs } from '../../apiserver/controllers/compactor.js';
import { startServer, type RunningServer } from '../../apiserver/server/server.js';
import { ApiClient } from './api-client.js';
import { DeferredTimerClock } from './deferred-timer-clock.js';
import { ownMapsOnly } from './server-process.js';

export class FakeTimerServer {
  readonly api: ApiClient;
  readonly clock: DeferredTimerClock;
  private readonly running: RunningServer;
  private readonly dataDir: string;

  private constructor(
    api: ApiClient,
    clock: DeferredTimerClock,
    running: RunningServer,
    dataDir: string,
  ) {
    this.api = api;
    this.clock = clock;
    this.running = running;
    this.dataDir = dataDir;
  }

  static async start(flags: readonly string[] = []): Promise<FakeTimerServer> {
    const dataDir = await mkdtemp(join(tmpdir(), 'frontdesk-'));
    const clock = new DeferredTimerClock();
    const args = ['--in-memory', '--secure-port=0', `--data-dir=${dataDir}`, ownMapsOnly, ...flags];
    const running = await startServer(parseFlags(args), undefined, { clock });
    const api = await ApiClient.fromKubeconfig(running.url, running.kubeconfigPath ?? '');
    return new FakeTimerServer(api, clock, running, dataDir);
  }

  /** Triggers compaction until `oldRevision` is no longer readable. */
  async compact(oldRevision: string): Promise<void> {
    // The compactor keeps the newest revision, so there must be a newer one.
    await this.api.post('/api/v1/namespaces', { metadata: { generateName: 'newer-' } });
    const old = `/api/v1/namespaces?resourceVersion=${oldRevision}&resourceVersionMatch=Exact`;
    while ((await this.api.get(old)).code !== 410) this.clock.pass(defaultCompactionIntervalMs);
  }

  async stop(): Promise<void> {
    this.api.close();
    await this.running.stop();
    await rm(this.dataDir, { recursive: true, force: true });
  }
}
