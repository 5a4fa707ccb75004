// Obtains the credentials of a kubeconfig's user, and says when to obtain them again.
import {
  basicAuthorization,
  readCredentials,
  type Credentials,
  type ServerEndpoint,
} from '../../apiserver/kubeconfig/connection.ts';
import type { ExpiringCredentials } from './exec-plugin.ts';
import type { ClientConfig, User } from './kubeconfig-loader.ts';

/** The kubelet rotates a Pod's token. client-go caches each kind of file for the same time. */
const tokenFileMaxAgeMs = 60_000;
const certificateFileMaxAgeMs = 1000;

/** Returns how long the user's files are cached, or undefined if there are none. */
export function fileMaxAgeMs(user: User): number | undefined {
  if (user['client-certificate'] !== undefined && user['client-certificate-data'] === undefined)
    return certificateFileMaxAgeMs;
  return user.tokenFile === undefined ? undefined : tokenFileMaxAgeMs;
}

/** As in kubectl, the exec plugin runs only if the user has no other credentials. */
export async function obtainCredentials(
  { user, cluster }: ClientConfig,
  { url, ca }: ServerEndpoint,
  signal: AbortSignal | undefined,
): Promise<ExpiringCredentials> {
  const ofUrl = credentialsIn(url);
  // Like kubectl, the client never sends the user's credentials over plain HTTP.
  if (url.protocol !== 'https:') return ofUrl;
  const credentials = await readCredentials(user);
  if (user.exec === undefined || Object.keys(credentials).length > 0)
    return { ...ofUrl, ...credentials, expiresAtMs: Date.now() + (fileMaxAgeMs(user) ?? Infinity) };
  // Most kubeconfigs have no plugin, so their commands start without node:child_process.
  const { runExecPlugin } = await import('./exec-plugin.ts');
  return { ...ofUrl, ...(await runExecPlugin(user.exec, cluster, ca, signal)) };
}

const credentialsIn = ({ username, password }: URL): Credentials =>
  username === ''
    ? {}
    : {
        authorization: basicAuthorization(
          decodeURIComponent(username),
          decodeURIComponent(password),
        ),
      };
