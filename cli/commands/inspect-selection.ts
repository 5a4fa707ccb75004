// Turns the arguments of `frontdesk inspect` into the keys to show.
import { parseApiVersion } from '../../apiserver/apimachinery/kube-object.ts';
import type { KeySummary } from '../../apiserver/storage/key-summary.ts';
import { ServerError, type ApiClient } from '../../client/api-client.ts';
import { RestMapper, type ServedResource } from '../../client/rest-mapper.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import { inspectKeysPath, type InspectedKey } from './inspect-format.ts';

export interface KeySelection {
  readonly prefix: string;
  /** True if the prefix is the key of one object, so that longer keys are left out. */
  readonly isOneKey: boolean;
}

/** The resources that kube-apiserver's layout does not store under their name. */
const kubernetesPaths: Readonly<Record<string, string>> = {
  nodes: 'minions',
  services: 'services/specs',
  endpoints: 'services/endpoints',
  ingresses: 'ingress',
  replicationcontrollers: 'controllers',
};

/**
 * Accepts `RESOURCE/NAME` and `RESOURCE NAME`. Any other argument is a prefix, and so is one that
 * has keys, because a client of the etcd API can write a key such as `services/web`.
 */
export async function selectKeys(
  client: ApiClient,
  words: readonly string[],
  namespace: string | undefined,
): Promise<KeySelection> {
  const [first = '/registry/'] = words;
  const mayBePrefix = words.length === 1 && namespace === undefined && !first.startsWith('/');
  const isPrefix = mayBePrefix && first !== '' && (await hasKeys(client, first));
  const object = isPrefix ? undefined : await findObject(client, words, namespace);
  if (object === undefined) return { prefix: first, isOneKey: false };
  return { prefix: (await prefixOf(client, object.resource)) + object.path, isOneKey: true };
}

interface NamedObject {
  readonly resource: ServedResource;
  /** The part of the key after the resource's prefix. */
  readonly path: string;
}

/** Resolves `RESOURCE/NAME` or `RESOURCE NAME`. The result is undefined for a key or a prefix. */
export async function findObject(
  client: ApiClient,
  words: readonly string[],
  namespace: string | undefined,
): Promise<NamedObject | undefined> {
  const [word = '', name = '', extra] = words.length > 1 ? words : (words[0]?.split('/') ?? []);
  const isObject = word !== '' && name !== '' && extra === undefined;
  if (isObject) {
    const mayBeKey = words.length === 1 && namespace === undefined;
    const resource = mayBeKey
      ? await findResource(client, word)
      : await new RestMapper(client).resolveName(word);
    if (resource === undefined) return undefined;
    const path = resource.namespaced ? `${namespace ?? client.namespace}/${name}` : name;
    return { resource, path };
  }
  if (words.length > 1) throw new UsageError('inspect takes one prefix, or RESOURCE NAME');
  if (namespace !== undefined)
    throw new UsageError('--namespace needs RESOURCE/NAME; a prefix contains its namespace');
  return undefined;
}

/** Says what was probably meant by a prefix that has no keys. */
export async function adviseOnPrefix(
  client: ApiClient,
  prefix: string,
): Promise<string | undefined> {
  const path = `${prefix.replace(/^\/?registry\//, '')}/`;
  const renamed = Object.entries(kubernetesPaths).find(([, it]) => path.startsWith(`${it}/`));
  const [word = '', typed = word] = renamed ?? path.split('/', 1);
  const resource = word === '' ? undefined : await findResource(client, word);
  const stored = resource && (await prefixOf(client, resource));
  if (!prefix.startsWith('/'))
    return `keys begin with /registry/, such as ${stored ?? '/registry/pods/'}`;
  if (stored === undefined || stored === `/registry/${typed}/`) return undefined;
  if (renamed !== undefined) {
    const key = stored + path.slice(typed.length + 1, -1);
    return `${typed}/ belongs to --storage-layout=kubernetes; on this server, inspect ${key}`;
  }
  return `the keys of ${word} begin with ${stored}`;
}

const findResource = (client: ApiClient, word: string): Promise<ServedResource | undefined> =>
  new RestMapper(client).resolveName(word).catch((error: unknown) => {
    if (error instanceof UsageError || error instanceof ServerError) return undefined;
    throw error;
  });

/** Discovery does not tell the storage layout, so this lists each possible prefix, the usual first. */
export function listPrefixes({ plural, groupVersion }: ServedResource): [string, ...string[]] {
  const { group } = parseApiVersion(groupVersion);
  const withGroup = `/registry/${group}/${plural}/`;
  if (group.includes('.') && !group.endsWith('.k8s.io')) return [withGroup];
  const renamed = kubernetesPaths[plural];
  return [
    `/registry/${plural}/`,
    withGroup,
    ...(renamed === undefined ? [] : [`/registry/${renamed}/`]),
  ];
}

async function prefixOf(client: ApiClient, resource: ServedResource): Promise<string> {
  const [usual, ...others] = listPrefixes(resource);
  for (const prefix of others) if (await hasKeys(client, prefix)) return prefix;
  return usual;
}

const hasKeys = async (client: ApiClient, prefix: string): Promise<boolean> =>
  (await readKeys(client, prefix, 1)).count > 0;

interface KeyList {
  readonly revision: number;
  /** Includes the keys beyond the limit. */
  readonly count: number;
  readonly keys: readonly InspectedKey[];
}

export async function readKeys(client: ApiClient, prefix: string, limit: number): Promise<KeyList> {
  const query = new URLSearchParams({ prefix, limit: String(limit) });
  // Safe because this is the response of our own endpoint.
  return (await client.json({ path: `${inspectKeysPath}?${query.toString()}` })) as KeyList;
}

export async function readKeySummary(client: ApiClient): Promise<KeySummary> {
  // Safe because this is the response of our own endpoint.
  return (await client.json({ path: `${inspectKeysPath}?summary=1` })) as KeySummary;
}
