// Decides whether a server may replace a file with its admin kubeconfig, and what it keeps.
import { existsSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { getObjects } from '../../../apiserver/apimachinery/field-accessors.ts';
import { isJsonObject, type JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { readDocuments } from '../../../apiserver/apimachinery/manifest-reader.ts';
import { stringifyYaml } from '../../../apiserver/apimachinery/yaml/writer.ts';
import { parseKubeconfig, type Kubeconfig } from '../../../apiserver/kubeconfig/kubeconfig.ts';
import { adminUserName, clusterName } from '../../../apiserver/pki/kubeconfig.ts';
import { resolveDestination } from '../../../runtime/files/write-output.ts';
import { UsageError } from '../../../runtime/options/flag-parser.ts';

const maxKubeconfigBytes = 16 * 2 ** 20;
const maxListedEntries = 3;

/** The user's own settings in a kubeconfig that a server wrote. */
export interface UserEdits {
  /** The default namespace of the server's context. */
  readonly namespace?: string | undefined;
  /** The whole file, if it has entries of the user's. */
  readonly document?: JsonObject;
}

/**
 * Accepts a file that is absent, is empty, or was written by any server.
 * @throws UsageError for any other file.
 */
export async function checkReplaceable(
  path: string,
  dataDir: string | undefined,
  advice = 'name a new file with --kubeconfig',
): Promise<UserEdits> {
  const refuse = (problem: string): UsageError =>
    new UsageError(
      `the kubeconfig would replace ${path}, which ${problem}; ${advice}, or rename that one`,
    );
  if (path === '-')
    throw new UsageError('--kubeconfig must name a file; frontdesk kubeconfig prints that file');
  // The write reports a path that cannot be reached.
  const stats = await stat(path).catch(() => undefined);
  if (stats === undefined) return {};
  if (!stats.isFile() || resolveDestination(path).type !== 'file')
    throw refuse('is not a regular file');
  if (stats.size > maxKubeconfigBytes) throw refuse("is not frontdesk's kubeconfig");
  const bytes = await readFile(path);
  // A power loss can leave the server's own file filled with zeros.
  if (bytes.every((byte) => byte <= 0x20)) return {};
  const parsed = parseIfKubeconfig(bytes, path);
  const isInDataDir = dataDir !== undefined && resolve(path) === resolve(dataDir, 'kubeconfig');
  // It can also leave a part of the file that a server has written beside its keys.
  if (parsed === undefined && isInDataDir && existsSync(resolve(dataDir, 'pki'))) return {};
  if (parsed === undefined) throw refuse("is not frontdesk's kubeconfig");
  const { config, document } = parsed;
  const namespace = config.contexts.get(clusterName)?.namespace;
  const foreign = listForeignEntries(config).slice(0, maxListedEntries);
  if (foreign.length === 0) return { namespace };
  // Elsewhere, a file with several clusters is the user's, and its entries may be another server's.
  const isOwn = isInDataDir || (config.clusters.size === 1 && config.users.has(adminUserName));
  if (isOwn && config.clusters.has(clusterName)) return { namespace, document };
  throw refuse(`has entries that are not frontdesk's (${foreign.join(', ')})`);
}

/** Adds the user's entries and current context to the kubeconfig that a server has generated. */
export function withUserEntries(generated: string, { document }: UserEdits): string {
  if (document === undefined) return generated;
  // Safe because the generated text is one kubeconfig.
  const own = readDocuments(Buffer.from(generated), 'kubeconfig')[0]?.value as JsonObject;
  const merge = (list: string, ownName: string): JsonObject[] => [
    ...getObjects(own, list),
    ...getObjects(document, list).filter(({ name }) => name !== ownName),
  ];
  return stringifyYaml({
    ...own,
    ...document,
    clusters: merge('clusters', clusterName),
    users: merge('users', adminUserName),
    contexts: merge('contexts', clusterName),
  });
}

/** Returns undefined unless the bytes are a kubeconfig. */
export const readKubeconfigDocument = (bytes: Buffer, path: string): JsonObject | undefined =>
  parseIfKubeconfig(bytes, path)?.document;

function parseIfKubeconfig(
  bytes: Buffer,
  path: string,
): { readonly config: Kubeconfig; readonly document: JsonObject } | undefined {
  try {
    // The parser accepts any object, and skips further documents.
    const [document, ...others] = readDocuments(bytes, path).map(({ value }) => value);
    if (!isJsonObject(document) || others.length > 0) return undefined;
    const isKubeconfig = document['apiVersion'] === 'v1' && document['kind'] === 'Config';
    return isKubeconfig ? { config: parseKubeconfig(bytes, path), document } : undefined;
  } catch {
    return undefined;
  }
}

function listForeignEntries({ clusters, users, contexts }: Kubeconfig): readonly string[] {
  const others = (type: string, entries: ReadonlyMap<string, unknown>, ownName: string) =>
    [...entries.keys()]
      .filter((name) => name !== ownName)
      .map((name) => `${type} ${JSON.stringify(name)}`);
  return [
    ...others('cluster', clusters, clusterName),
    ...others('user', users, adminUserName),
    ...others('context', contexts, clusterName),
  ];
}
