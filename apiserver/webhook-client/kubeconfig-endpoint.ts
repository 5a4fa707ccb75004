// Reads the kubeconfigs that tell the server where a webhook is and how to authenticate to it.
import { createSecureContext } from 'node:tls';
import {
  impersonationHeaders,
  readCredentials,
  readServerEndpoint,
  unsupportedField,
} from '../kubeconfig/connection.ts';
import {
  parseKubeconfig,
  resolveCurrentContext,
  type Kubeconfig,
  type User,
} from '../kubeconfig/kubeconfig.ts';
import type { ReadText } from '../apimachinery/settings-text.ts';
import type { WebhookEndpoint } from './webhook-client.ts';

/** Returns the webhook of the current context. Calls go to exactly its URL. */
export async function endpointFromKubeconfig(
  path: string,
  read: ReadText,
): Promise<WebhookEndpoint> {
  const { cluster, user } = resolveCurrentContext(await readKubeconfig(path, read));
  if (cluster['proxy-url'] !== undefined) throw unsupportedField('proxy-url');
  const { url, host, port, serverName, ca, skipsVerification } = await readServerEndpoint(
    cluster,
    read,
  );
  if (url.protocol !== 'https:')
    throw new Error(`expected a server with https, not ${JSON.stringify(cluster.server)}`);
  return {
    url: cluster.server,
    address: { host, port },
    isExternal: true,
    names: [serverName],
    caBundle: ca,
    skipsVerification,
    ...(await readWebhookCredentials(user, read)),
  };
}

const readKubeconfig = async (path: string, read: ReadText): Promise<Kubeconfig> =>
  parseKubeconfig(Buffer.from(await read(path)), path);

export type WebhookCredentials = Pick<WebhookEndpoint, 'clientCertificate' | 'headers'>;

async function readWebhookCredentials(user: User, read: ReadText): Promise<WebhookCredentials> {
  if (user.exec !== undefined) throw unsupportedField('exec');
  const { authorization, keyPair } = await readCredentials(user, read);
  // This throws if the key does not match, as while only one of the two files has been replaced.
  if (keyPair) createSecureContext({ cert: keyPair.certificate, key: keyPair.key, ca: [] });
  return {
    ...(keyPair && { clientCertificate: keyPair }),
    headers: {
      ...(authorization !== undefined && { Authorization: authorization }),
      ...impersonationHeaders(user),
    },
  };
}

export interface AdmissionKubeconfig {
  readonly users: ReadonlyMap<string, WebhookCredentials>;
  /** Looks up the credentials for a `host:port`. */
  readonly credentialsFor: (target: string) => WebhookCredentials | undefined;
}

/**
 * Reads an admission kubeconfig, whose users are named after their webhooks, such as
 * `hook.default.svc:8443`, `*.example.com` or `*`. Port 443 may be left out.
 */
export async function loadAdmissionKubeconfig(
  path: string,
  read: ReadText,
): Promise<AdmissionKubeconfig> {
  const { currentContext, contexts, users } = await readKubeconfig(path, read);
  const credentials = new Map<string, WebhookCredentials>();
  for (const [name, user] of users) credentials.set(name, await readWebhookCredentials(user, read));
  const context = currentContext === undefined ? {} : contexts.get(currentContext);
  if (context === undefined)
    throw new Error(`context ${JSON.stringify(currentContext)} was not found`);
  return {
    users: credentials,
    credentialsFor: (target) =>
      [...userNamesFor(target), '*', context.user ?? '']
        .map((name) => credentials.get(name))
        .find((candidate) => candidate !== undefined),
  };
}

/** `a.b:443` also matches `*.b:443`, `a.b` and `*.b`. */
function userNamesFor(target: string): string[] {
  const names = target.endsWith(':443') ? [target, target.slice(0, -4)] : [target];
  return names.flatMap((name) => {
    const labels = name.split('.');
    return labels.map((_, index) => (index === 0 ? name : `*.${labels.slice(index).join('.')}`));
  });
}
