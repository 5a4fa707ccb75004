// Generates a kubeconfig with one cluster, user and context and with embedded certificates. The
// file is readable only by its owner.
import { dirname } from 'node:path';
import { ensureDirectory } from '../../store/index.ts';
import type { KeyPair } from './certificates.ts';
import { writePrivate } from './pki.ts';

/** The name of the cluster and of the context. */
export const clusterName = 'frontdesk';
export const adminUserName = 'frontdesk-admin';

const base64 = (content: string): string => Buffer.from(content, 'utf8').toString('base64');

export interface KubeconfigOptions {
  readonly url: string;
  /** The CA bundle that verifies the server, in PEM. */
  readonly authority: string;
  readonly user: string;
  readonly client: KeyPair;
  /** The context's default namespace. */
  readonly namespace?: string | undefined;
}

export function formatKubeconfig(options: KubeconfigOptions): string {
  const { url, authority, user, client, namespace } = options;
  // Quote the name, because YAML would read a name such as `no` as a boolean. JSON strings are
  // valid YAML.
  const name = JSON.stringify(user);
  return `apiVersion: v1
kind: Config
clusters:
- name: ${clusterName}
  cluster:
    server: ${url}
    certificate-authority-data: ${base64(authority)}
users:
- name: ${name}
  user:
    client-certificate-data: ${base64(client.certificate)}
    client-key-data: ${base64(client.key)}
contexts:
- name: ${clusterName}
  context:
    cluster: ${clusterName}
    user: ${name}${namespace === undefined ? '' : `\n    namespace: ${JSON.stringify(namespace)}`}
current-context: ${clusterName}
preferences: {}
`;
}

export async function writeKubeconfig(path: string, content: string): Promise<void> {
  ensureDirectory(dirname(path));
  await writePrivate(path, content);
}
