// `frontdesk kube-apiserver` runs the API server against an external etcd, with kube-apiserver's
// flags and exit codes and without a data directory. A wrapper script, such as the one that
// `envtest-assets` writes, can replace kube-apiserver in test harnesses.
import assert from 'node:assert/strict';
import { UsageError, type Config, type ProcessConfig } from '../../cluster/flags/config.ts';
import { fillCertDir } from '../../cluster/server/certs/cert-dir.ts';
import type { RunningServer } from '../../cluster/server/server.ts';
import { defaultRelease } from '../../apiserver/releases/release.ts';
import { StoreClaim } from '../envtest/claim-store.ts';
import { embeddedStoreVariable } from '../envtest/embedded-store.ts';
import { logLine } from '../output/stderr-log.ts';
import { exitOnFailedOutput } from '../run-command.ts';
import { readConfig } from './flags.ts';
import { releaseFromEnvironment } from '../../cluster/flags/runtime-config.ts';

export async function kubeApiserver(argv: readonly string[]): Promise<number> {
  try {
    if (argv.some((word) => word === '--version' || word === '--version=true')) {
      const release = releaseFromEnvironment(process.env) ?? defaultRelease.name;
      exitOnFailedOutput();
      process.stdout.write(`Kubernetes v${release}.0\n`);
      return 0;
    }
    const config = readConfig(argv, process.env);
    // The import is deferred so that flag errors are reported without loading the server.
    const { run } = await import('../commands/serve.ts');
    await fillCertDir(config);
    const mayEmbed = process.env[embeddedStoreVariable] === 'true';
    const claim = mayEmbed && config.etcd ? await StoreClaim.request(config.etcd) : undefined;
    return await (claim ? runWithEmbeddedStore(config, claim) : run(config));
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    process.stderr.write(`Error: ${error.message}\n`);
    return 1;
  }
}

async function runWithEmbeddedStore(
  config: Config & ProcessConfig,
  claim: StoreClaim,
): Promise<number> {
  const { run } = await import('../commands/serve.ts');
  const embeddedConfig = { ...config, etcd: undefined, inMemory: true };
  let failureCode: number | undefined;
  const beforeReady = (
    { memoryStore, memory }: RunningServer,
    stopping: AbortSignal,
    stop: () => void,
  ): Promise<void> => {
    claim.markUsed();
    assert(memoryStore !== undefined);
    const report = (error: unknown): void => {
      logLine('etcd client request failed', {}, error);
    };
    const { maxRequestBytes } = config.store;
    // A failure to listen ends the process, as any unhandled rejection does.
    void claim.serveEtcdClients(memoryStore, {
      maxRequestBytes,
      memory,
      random: Math.random,
      report,
    });
    // A test of an etcd outage would pass wrongly if the server kept working.
    void claim.etcdStopped.then(() => {
      if (stopping.aborted) return;
      logLine('stopping because etcd has stopped', {
        advice: 'to test an outage, run frontdesk envtest-assets without --embedded-store',
      });
      failureCode = 1;
      stop();
    });
    return Promise.resolve();
  };
  try {
    const code = await run(embeddedConfig, beforeReady, (member) => claim.save(member));
    return failureCode ?? code;
  } finally {
    await claim.releaseIfUnused();
  }
}
