// frontdesk kube-apiserver: the API server over an etcd, in kube-apiserver's clothes: its flags, its exit codes, and no folder of
// its own. A script named `kube-apiserver` that runs `frontdesk kube-apiserver "$@"` passes for it with harnesses that start one
// (cli/envtest writes such scripts).
import { UsageError } from '../../apiserver/flags/config.js';
import { fillCertDir } from '../../apiserver/server/certs/cert-dir.js';
import { kubernetesVersion } from '../../apiserver/http/endpoints/version.js';
import { readConfig } from './flags.js';

export async function kubeApiserver(argv: readonly string[]): Promise<number> {
  if (argv.some((word) => word === '--version' || word === '--version=true')) {
    const { major, minor, patch } = kubernetesVersion;
    process.stdout.write(`Kubernetes v${major}.${minor}.${patch}\n`);
    return 0;
  }
  try {
    const config = readConfig(argv);
    // A mistake in the flags is told before the server is loaded.
    const { run } = await import('../commands/serve.js');
    await fillCertDir(config);
    return await run(config);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    process.stderr.write(`Error: ${error.message}\n`);
    return 1;
  }
}
