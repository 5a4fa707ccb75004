// Loads and reloads the kubeconfig of a webhook, with the files that it names.
import { endpointFromKubeconfig } from '../../../apiserver/webhook-client/kubeconfig-endpoint.ts';
import type { WebhookEndpoint } from '../../../apiserver/webhook-client/webhook-client.ts';
import { loadAndWatch, type ReloadDeps } from '../file-watcher.ts';
import type { CertificatesInUse } from './certificate-source.ts';

interface WebhookKubeconfig {
  readonly flag: string;
  readonly path: string;
  /** The name of its certificates in the metric of their expiry. */
  readonly name: string;
}

/** Returns a getter for the endpoint in use. Rejects if a file is unreadable or invalid. */
export async function watchWebhookEndpoint(
  { flag, path, name }: WebhookKubeconfig,
  deps: ReloadDeps,
): Promise<() => WebhookEndpoint> {
  const latest = await loadAndWatch(
    { flag, load: (read) => endpointFromKubeconfig(path, read) },
    deps,
  );
  deps.certificateSources?.push(() => ({ [name]: certificatesOf(latest()) }));
  return latest;
}

export const certificatesOf = (endpoint: Partial<WebhookEndpoint>): CertificatesInUse => ({
  certificate: endpoint.clientCertificate?.certificate,
  ca: endpoint.caBundle,
});
