// Turns the arguments of `frontdesk inspect` into the keys to show.
import { parseApiVersion } from '../../apiserver/apimachinery/kube-object.js';
import { ServerError, type ApiClient } from '../../client/api-client.js';
import { RestMapper, type ServedResource } from '../../client/rest-mapper.js';
import { UsageError } from '../../runtime/flag-parser.js';
import { inspectKeysPath } from './inspect-format.js';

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
  const [word = '', name = '', extra] = words.length === 2 ? words : first.split('/');
  const isObject = word !== '' && name !== '' && extra === undefined;
  const mayBePrefix = words.length === 1 && namespace === undefined;
  const isPrefix = !isObject || (mayBePrefix && (await hasKeys(client, first)));
  const resource = isPrefix ? undefined : await findResource(client, word);
  if (resource === undefined) {
    if (words.length > 1) throw new UsageError('inspect takes one prefix, or RESOURCE NAME');
    return { prefix: first, isOneKey: false };
  }
  const path = resource.namespaced ? `${namespace ?? client.namespace}/${name}` : name;
  return { prefix: (await prefixOf(client, resource)) + path, isOneKey: true };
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

/** Discovery does not tell the storage layout, so this looks for the prefix that has keys. */
async function prefixOf(client: ApiClient, resource: ServedResource): Promise<string> {
  const { plural, groupVersion } = resource;
  const { group } = parseApiVersion(groupVersion);
  const isCustom = group.includes('.') && !group.endsWith('.k8s.io');
  for (const path of [`${group}/${plural}`, kubernetesPaths[plural] ?? plural]) {
    const prefix = `/registry/${path}/`;
    if (isCustom || (await hasKeys(client, prefix))) return prefix;
  }
  return `/registry/${plural}/`;
}

async function hasKeys(client: ApiClient, prefix: string): Promise<boolean> {
  const query = new URLSearchParams({ prefix, limit: '1' });
  const response = await client.json({ path: `${inspectKeysPath}?${query.toString()}` });
  // Safe because this is the response of our own endpoint.
  return (response as { count: number }).count > 0;
}
