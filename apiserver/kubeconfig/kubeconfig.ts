// Loads kubeconfig files, for the CLI and for the server's webhooks.
import type { X509Certificate } from 'node:crypto';
import { basename, dirname, resolve } from 'node:path';
import { readSettingsFile } from '../../runtime/files/read-input.ts';
import { setKey } from '../apimachinery/json/json.ts';
import { isJsonObject, type Json, type JsonObject } from '../apimachinery/kube-object.ts';
import { readDocuments } from '../apimachinery/manifest-reader.ts';

export interface Cluster {
  readonly server?: string;
  readonly 'tls-server-name'?: string;
  readonly 'certificate-authority-data'?: string;
  readonly 'certificate-authority'?: string;
  readonly 'insecure-skip-tls-verify'?: boolean;
  readonly 'proxy-url'?: string;
  readonly 'disable-compression'?: boolean;
  readonly extensions?: readonly { readonly name?: string; readonly extension?: unknown }[];
}

export interface ExecConfig {
  readonly apiVersion?: string;
  readonly command?: string;
  readonly args?: readonly string[];
  readonly env?: readonly { readonly name?: string; readonly value?: string }[];
  readonly installHint?: string;
  readonly provideClusterInfo?: boolean;
  readonly interactiveMode?: string;
}

export interface User {
  readonly 'client-certificate-data'?: string;
  readonly 'client-key-data'?: string;
  readonly 'client-certificate'?: string;
  readonly 'client-key'?: string;
  readonly token?: string;
  readonly tokenFile?: string;
  readonly username?: string;
  readonly password?: string;
  readonly as?: string;
  readonly 'as-uid'?: string;
  readonly 'as-groups'?: readonly string[];
  readonly 'as-user-extra'?: Readonly<Record<string, readonly string[]>>;
  readonly exec?: ExecConfig;
  readonly 'auth-provider'?: object;
}

interface Context {
  readonly cluster?: string;
  readonly user?: string;
  readonly namespace?: string;
}

/** Paths are absolute, and fields that are null or an empty string are absent. */
export interface Kubeconfig {
  readonly currentContext: string | undefined;
  readonly contexts: ReadonlyMap<string, Context>;
  readonly clusters: ReadonlyMap<string, Cluster>;
  readonly users: ReadonlyMap<string, User>;
}

/** The current context, with its references resolved. */
export interface ClientConfig {
  /**
   * Set only by a member of a cluster that calls another, which it does without a proxy. It returns
   * the reason to reject a server certificate that is otherwise valid.
   */
  readonly checkMember?: (certificate: X509Certificate) => string | undefined;
  readonly cluster: Cluster & { readonly server: string };
  readonly user: User;
  readonly namespace: string;
}

/** A `path` is relative to the kubeconfig, and so is a `command` that has a directory part. */
type FieldType =
  | 'string'
  | 'boolean'
  | 'base64'
  | 'path'
  | 'command'
  | { readonly listOf: FieldType }
  | { readonly fields: Readonly<Record<string, FieldType>>; readonly others?: FieldType };

const strings = { listOf: 'string' } as const;

const clusterFields: Record<keyof Cluster, FieldType> = {
  server: 'string',
  'tls-server-name': 'string',
  'certificate-authority-data': 'base64',
  'certificate-authority': 'path',
  'insecure-skip-tls-verify': 'boolean',
  'proxy-url': 'string',
  'disable-compression': 'boolean',
  extensions: { listOf: { fields: { name: 'string' } } },
};

const execFields: Record<keyof ExecConfig, FieldType> = {
  apiVersion: 'string',
  command: 'command',
  args: strings,
  env: { listOf: { fields: { name: 'string', value: 'string' } } },
  installHint: 'string',
  provideClusterInfo: 'boolean',
  interactiveMode: 'string',
};

const userFields: Record<keyof User, FieldType> = {
  'client-certificate-data': 'base64',
  'client-key-data': 'base64',
  'client-certificate': 'path',
  'client-key': 'path',
  token: 'string',
  tokenFile: 'path',
  username: 'string',
  password: 'string',
  as: 'string',
  'as-uid': 'string',
  'as-groups': strings,
  'as-user-extra': { fields: {}, others: strings },
  exec: { fields: execFields },
  'auth-provider': { fields: {} },
};

const namedList = (key: string, fields: Record<string, FieldType>): FieldType => ({
  listOf: { fields: { name: 'string', [key]: { fields } } },
});

const fileType: FieldType = {
  fields: {
    kind: 'string',
    'current-context': 'string',
    contexts: namedList('context', { cluster: 'string', user: 'string', namespace: 'string' }),
    clusters: namedList('cluster', clusterFields),
    users: namedList('user', userFields),
  },
};

type NamedList<Key extends string, T> = readonly ({ name?: string } & Partial<Record<Key, T>>)[];

interface KubeconfigFile {
  readonly kind?: string;
  readonly 'current-context'?: string;
  readonly contexts?: NamedList<'context', Context>;
  readonly clusters?: NamedList<'cluster', Cluster>;
  readonly users?: NamedList<'user', User>;
}

export const readKubeconfig = async (path: string): Promise<Kubeconfig> =>
  parseKubeconfig(await readSettingsFile(path), path);

/** Parses one file. As in kubectl, unknown fields and further YAML documents are ignored. */
export function parseKubeconfig(bytes: Buffer, path: string): Kubeconfig {
  const value = readDocuments(bytes, path)[0]?.value ?? {};
  if (isJsonObject(value) && Object.keys(value).some(isHiddenByBom))
    throw new Error(
      `${path}: a key starts with a byte order mark (BOM), so it would be ignored. To combine kubeconfigs, list them in KUBECONFIG instead of concatenating them`,
    );
  // Safe because `decode` has checked every field of the type.
  const file = decode(value, fileType, '', path) as KubeconfigFile;
  if ((file.kind ?? 'Config') !== 'Config')
    throw new Error(
      `${path}: the kind of a kubeconfig is Config, not ${JSON.stringify(file.kind)}`,
    );
  const byName = <Key extends string, T>(key: Key, list: NamedList<Key, T> = []) => {
    const entries = new Map<string, T | Record<string, never>>();
    for (const entry of list) {
      const { name = '' } = entry;
      if (entries.has(name))
        throw new Error(`${path}: duplicate name ${JSON.stringify(name)} in ${key}s`);
      entries.set(name, entry[key] ?? {});
    }
    return entries;
  };
  return {
    currentContext: file['current-context'],
    contexts: byName<'context', Context>('context', file.contexts),
    clusters: byName<'cluster', Cluster>('cluster', file.clusters),
    users: byName<'user', User>('user', file.users),
  };
}

/**
 * kubectl takes such a key for an unknown field. Reading it could select another cluster than kubectl
 * does, so it is an error unless the field has no effect.
 */
const isHiddenByBom = (key: string): boolean =>
  key.startsWith('\ufeff') && !['apiVersion', 'kind', 'preferences'].includes(key.slice(1));

/** Checks the types and resolves paths. Errors never quote a value, which could be a secret. */
function decode(value: Json, type: FieldType, field: string, file: string): Json {
  const mismatch = (expected: string): Error =>
    new Error(`${file}: ${field === '' ? 'a kubeconfig' : field} must be ${expected}`);
  if (typeof type === 'string') {
    if (type === 'boolean') {
      if (typeof value !== 'boolean') throw mismatch('true or false');
      return value;
    }
    if (typeof value !== 'string') throw mismatch('a string');
    if (type === 'base64' && !/^[\w+/=\s-]*$/.test(value)) throw mismatch('base64');
    const isPath = type === 'path' || (type === 'command' && basename(value) !== value);
    return isPath ? resolve(dirname(file), value) : value;
  }
  if ('listOf' in type) {
    if (!Array.isArray(value)) throw mismatch('a list');
    const zero = type.listOf === 'string' ? '' : {};
    return value.map((item, i) => decode(item ?? zero, type.listOf, `${field}[${i}]`, file));
  }
  if (!isJsonObject(value)) throw mismatch('an object');
  const decoded: JsonObject = {};
  for (const [name, child] of Object.entries(value)) {
    if (child === null || child === undefined || child === '') continue;
    const childType = Object.hasOwn(type.fields, name) ? type.fields[name] : type.others;
    const childField = field === '' ? name : `${field}.${name}`;
    setKey(decoded, name, childType ? decode(child, childType, childField, file) : child);
  }
  return decoded;
}

/** Merges the files of $KUBECONFIG. The first file to define a name supplies its whole entry. */
export function mergeKubeconfigs(configs: readonly Kubeconfig[]): Kubeconfig {
  const reversed = [...configs].reverse();
  return {
    currentContext: configs.find((config) => config.currentContext !== undefined)?.currentContext,
    contexts: new Map(reversed.flatMap((config) => [...config.contexts])),
    clusters: new Map(reversed.flatMap((config) => [...config.clusters])),
    users: new Map(reversed.flatMap((config) => [...config.users])),
  };
}

/** Throws an Error that names the missing context, cluster or user. */
export function resolveCurrentContext(config: Kubeconfig): ClientConfig {
  const { currentContext = '' } = config;
  const context = config.contexts.get(currentContext);
  if (config.contexts.size === 0 && config.clusters.size === 0 && currentContext === '')
    throw new Error('current-context is not set, and there is no cluster; is the file empty?');
  if (context === undefined)
    throw currentContext === ''
      ? new Error('current-context is not set')
      : notFound('context', currentContext);
  const { cluster: clusterName = '', user: userName = '', namespace = 'default' } = context;
  const cluster = config.clusters.get(clusterName);
  if (cluster === undefined) throw notFound('cluster', clusterName);
  const { server } = cluster;
  if (server === undefined) throw new Error(`cluster ${JSON.stringify(clusterName)} has no server`);
  const user = config.users.get(userName);
  // Credentials are sent only over TLS, so a plain HTTP server needs no user.
  if (user === undefined && userName !== '' && /^https:/i.test(server))
    throw notFound('user', userName);
  return { cluster: { ...cluster, server }, user: user ?? {}, namespace };
}

const notFound = (entryType: string, name: string): Error =>
  new Error(`${entryType} ${JSON.stringify(name)} was not found`);
