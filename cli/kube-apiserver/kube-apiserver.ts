// `frontdesk kube-apiserver` runs the API server against an external etcd, with kube-apiserver's
// flags and exit codes and without a data directory. A wrapper script, such as the one that
// `envtest-assets` writes, can replace kube-apiserver in test harnesses.
import { UsageError } from '../../cluster/flags/config.js';
import { fillCertDir } from '../../cluster/server/certs/cert-dir.js';
import { defaultRelease } from '../../apiserver/releases/release.js';
import { readConfig } from './flags.js';
import { releaseFromEnvironment } from '../../cluster/flags/runtime-config.js';

export async function kubeApiserver(argv: readonly string[]): Promise<number> {
  try {
    if (argv.some((word) => word === '--version' || word === '--version=true')) {
      const release = releaseFromEnvironment(process.env) ?? defaultRelease.name;
      process.stdout.write(`Kubernetes v${release}.0\n`);
      return 0;
    }
    const config = readConfig(argv, process.env);
    // The import is deferred so that flag errors are reported without loading the server.
    const { run } = await import('../commands/serve.js');
    await fillCertDir(config);
    return await run(config);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    process.stderr.write(`Error: ${error.message}\n`);
    return 1;
  }
}
