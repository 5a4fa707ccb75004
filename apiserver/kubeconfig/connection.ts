// Turns the cluster and user entries of a kubeconfig into what a connection needs.
import { readSettingsText, type ReadText } from '../apimachinery/settings-text.ts';
import { decodeText } from '../apimachinery/text-encoding.ts';
import { findPemLayoutError } from '../pki/pem-file.ts';
import type { ClientConfig, User } from './kubeconfig.ts';

/** Each character of a value stands for one byte, which is how Node.js sends headers. */
export type RequestHeaders = Readonly<Record<string, string | string[]>>;

export interface ServerEndpoint {
  readonly url: URL;
  /** An IPv6 address has no brackets. */
  readonly host: string;
  readonly port: number;
  /** The name or address that the server's certificate must be valid for. */
  readonly serverName: string;
  /** A PEM bundle. The default is the system's root CAs. */
  readonly ca: string | undefined;
  readonly skipsVerification: boolean;
}

export interface Credentials {
  /** The value of the Authorization header. */
  readonly authorization?: string;
  /** The client certificate and its key, in PEM. */
  readonly keyPair?: { readonly certificate: string; readonly key: string };
}

export async function readServerEndpoint(
  cluster: ClientConfig['cluster'],
  read: ReadText = readSettingsText,
): Promise<ServerEndpoint> {
  const { server } = cluster;
  // kubectl also treats a server without a scheme as plain HTTP.
  const withScheme = server.includes('://') ? server : `http://${server}`;
  if (!/^https?:/i.test(withScheme) || !URL.canParse(withScheme))
    throw new Error(`server must be an http or https URL, not ${JSON.stringify(server)}`);
  const url = new URL(withScheme);
  const host = url.hostname.replace(/^\[|\]$/g, '');
  return {
    url,
    host,
    port: Number(url.port || (url.protocol === 'https:' ? 443 : 80)),
    serverName: cluster['tls-server-name'] ?? host,
    ca: await readPem(cluster, 'certificate-authority', read),
    skipsVerification: cluster['insecure-skip-tls-verify'] === true,
  };
}

/** Reads the credentials that the kubeconfig holds or points to. `exec` is up to the caller. */
export async function readCredentials(
  user: User,
  read: ReadText = readSettingsText,
): Promise<Credentials> {
  if (user['auth-provider'] !== undefined) throw unsupportedField('auth-provider');
  const authorization = await readAuthorization(user, read);
  const certificate = await readPem(user, 'client-certificate', read);
  if (certificate === undefined) return authorization === undefined ? {} : { authorization };
  const key = await readPem(user, 'client-key', read);
  if (key === undefined) throw new Error('client-certificate needs client-key or client-key-data');
  return { ...(authorization !== undefined && { authorization }), keyPair: { certificate, key } };
}

async function readAuthorization(user: User, read: ReadText): Promise<string | undefined> {
  const { token, tokenFile, username, password = '' } = user;
  if (username !== undefined && (token ?? tokenFile) !== undefined)
    throw new Error('a user may have a token or a username, but not both');
  if (username !== undefined) return basicAuthorization(username, password);
  // As in kubectl, the file takes precedence and `token` is the fallback.
  const fromFile =
    tokenFile &&
    (await read(tokenFile).catch((error: unknown) => {
      if (token === undefined) throw error;
      return '';
    }));
  const bearer = (fromFile ?? '').trim() || token?.trim();
  if (bearer === undefined && tokenFile !== undefined)
    throw new Error(`tokenFile ${tokenFile} is empty`);
  return bearer === undefined ? undefined : `Bearer ${utf8Bytes(bearer)}`;
}

export const basicAuthorization = (username: string, password: string): string =>
  `Basic ${Buffer.from(`${username}:${password}`).toString('base64')}`;

export function impersonationHeaders(user: User): RequestHeaders {
  const { as: name, 'as-uid': uid, 'as-groups': groups = [], 'as-user-extra': extra = {} } = user;
  const extras = Object.entries(extra);
  if (name === undefined) {
    if (uid === undefined && groups.length === 0 && extras.length === 0) return {};
    throw new Error('as-uid, as-groups and as-user-extra need a user to impersonate in "as"');
  }
  const headers: Record<string, string | string[]> = { 'Impersonate-User': utf8Bytes(name) };
  if (uid !== undefined) headers['Impersonate-Uid'] = utf8Bytes(uid);
  if (groups.length > 0) headers['Impersonate-Group'] = groups.map(utf8Bytes);
  for (const [key, values] of extras) {
    // Header names ignore case and cannot hold parentheses, which encodeURIComponent keeps.
    const escaped = encodeURIComponent(key).replaceAll('(', '%28').replaceAll(')', '%29');
    const header = `Impersonate-Extra-${escaped.toLowerCase()}`;
    headers[header] = [headers[header] ?? [], values.map(utf8Bytes)].flat();
  }
  return headers;
}

export const unsupportedField = (field: string): Error =>
  new Error(`the kubeconfig field ${field} is not supported`);

const utf8Bytes = (text: string): string => Buffer.from(text).toString('latin1');

/** The inline `-data` field takes precedence over the file. */
async function readPem<Field extends string>(
  entry: Partial<Record<NoInfer<Field | `${Field}-data`>, string>>,
  field: Field,
  read: ReadText,
): Promise<string | undefined> {
  const data: string | undefined = entry[`${field}-data` as const];
  const path: string | undefined = entry[field];
  const pem =
    data === undefined ? path && (await read(path)) : decodeText(Buffer.from(data, 'base64'));
  const layoutError = pem === undefined ? undefined : findPemLayoutError(pem);
  if (layoutError === undefined) return pem;
  const source = data === undefined ? `${field} ${path}` : `${field}-data`;
  throw new Error(`${source} is not PEM: ${layoutError}`);
}
