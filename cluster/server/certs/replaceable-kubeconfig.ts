// Decides whether a server may replace a file with its admin kubeconfig.
import { readFile, stat } from 'node:fs/promises';
import { isJsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import { readDocuments } from '../../../apiserver/apimachinery/manifest-reader.js';
import { parseKubeconfig, type Kubeconfig } from '../../../apiserver/kubeconfig/kubeconfig.js';
import { adminUserName, clusterName } from '../../../apiserver/pki/kubeconfig.js';
import { UsageError } from '../../../runtime/options/flag-parser.js';

const maxKubeconfigBytes = 16 * 2 ** 20;
const maxListedEntries = 3;

/**
 * Accepts a file that is absent, is empty, or has only the entries that a server writes. Resolves to
 * the default namespace that the user has set in it.
 * @throws UsageError if replacing the file would lose anything else.
 */
export async function checkReplaceable(
  path: string,
  advice = 'name a new file with --kubeconfig',
): Promise<{ readonly namespace?: string }> {
  const refuse = (problem: string): UsageError =>
    new UsageError(
      `the kubeconfig would replace ${path}, which ${problem}; ${advice}, or rename that one`,
    );
  // The write reports a path that cannot be reached.
  const stats = await stat(path).catch(() => undefined);
  if (stats === undefined) return {};
  if (!stats.isFile()) throw refuse('is not a regular file');
  if (stats.size > maxKubeconfigBytes) throw refuse("is not frontdesk's kubeconfig");
  const bytes = await readFile(path);
  // A power loss can leave the server's own file filled with zeros.
  if (bytes.every((byte) => byte <= 0x20)) return {};
  const config = parseIfKubeconfig(bytes, path);
  if (config === undefined) throw refuse("is not frontdesk's kubeconfig");
  const foreign = listForeignEntries(config).slice(0, maxListedEntries);
  if (foreign.length > 0)
    throw refuse(`has entries that are not frontdesk's (${foreign.join(', ')})`);
  const namespace = config.contexts.get(clusterName)?.namespace;
  return namespace === undefined ? {} : { namespace };
}

function parseIfKubeconfig(bytes: Buffer, path: string): Kubeconfig | undefined {
  try {
    // The parser accepts any object, and skips further documents.
    const [first, ...others] = readDocuments(bytes, path).map(({ value }) => value);
    const isKubeconfig =
      isJsonObject(first) && first['apiVersion'] === 'v1' && first['kind'] === 'Config';
    return isKubeconfig && others.length === 0 ? parseKubeconfig(bytes, path) : undefined;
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
