// `frontdesk kubeconfig` prints the administrator's kubeconfig, or builds one for another user from
// a token or certificate. The latter never contains the administrator's credentials.
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { UsageError } from '../../apiserver/flags/config.js';
import { parseArguments, type FlagValues } from '../../apiserver/flags/parser/parse.js';
import { nonEmpty } from '../../apiserver/flags/parser/value-parsers.js';
import { decodeText } from '../../apiserver/apimachinery/manifest-reader.js';
import { readClientConfig, type Cluster, type User } from '../client/kubeconfig-loader.js';
import { kubeconfigText } from '../client/kubeconfig-writer.js';

const text = (value: string, help: string) =>
  ({ value, help, fallback: undefined, parse: nonEmpty }) as const;

export const kubeconfigFlags = {
  'data-dir': text('DIR', 'Data directory of the server. Defaults to ./frontdesk-data.'),
  kubeconfig: text('FILE', "The administrator's kubeconfig, if it is not in the data directory."),
  token: text('TOKEN', 'Build a kubeconfig for the user with this token.'),
  'client-certificate': text(
    'FILE',
    'Build a kubeconfig for the user with this certificate. The user adds the key.',
  ),
  namespace: { ...text('NAME', 'Default namespace of the new kubeconfig.'), letter: 'n' },
  server: text(
    'URL',
    'Server URL of the new kubeconfig. Defaults to that of --kubeconfig, --data-dir or $KUBECONFIG.',
  ),
};

type Values = FlagValues<typeof kubeconfigFlags>;

export async function kubeconfig(argv: readonly string[]): Promise<number> {
  const { flags, words } = parseArguments(kubeconfigFlags, argv, process.env);
  if (words.length > 0) throw new UsageError(`unexpected argument: ${JSON.stringify(words[0])}`);
  const user = await userOf(flags);
  process.stdout.write(
    await (user === undefined ? readAdminKubeconfig(flags) : textFor(user, flags)),
  );
  return 0;
}

const namedKubeconfig = ({ kubeconfig: path, 'data-dir': dataDir }: Values): string | undefined =>
  path ?? (dataDir && join(dataDir, 'kubeconfig'));

async function readAdminKubeconfig(flags: Values): Promise<string> {
  const path = namedKubeconfig(flags) ?? join('frontdesk-data', 'kubeconfig');
  if (flags.kubeconfig !== undefined) return decodeText(await readFile(path));
  return readFile(path, 'utf8').catch((cause: unknown) => {
    const advice = 'specify the server data directory with --data-dir';
    throw new Error(`cannot read ${path}; ${advice}`, { cause });
  });
}

/** Returns undefined if the flags name no other user. */
async function userOf(flags: Values): Promise<User | undefined> {
  const { token, 'client-certificate': file, namespace, server } = flags;
  if (token !== undefined && file !== undefined)
    throw new UsageError('--token and --client-certificate are mutually exclusive');
  if (token !== undefined) return { token };
  if (file !== undefined) return { 'client-certificate-data': await certificatesIn(file) };
  if (namespace !== undefined || server !== undefined)
    throw new UsageError('--namespace and --server need --token or --client-certificate');
  return undefined;
}

/** Copies only the certificates, so that a private key in the same file is not passed on. */
async function certificatesIn(file: string): Promise<string> {
  const found = (await readFile(file, 'latin1')).match(certificate);
  if (found === null)
    throw new Error(`there is no certificate in ${file}: has it been issued already?`);
  return Buffer.from(`${found.join('\n')}\n`).toString('base64');
}

const certificate = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

async function textFor(user: User, flags: Values): Promise<string> {
  const { cluster } = await readClientConfig(namedKubeconfig(flags));
  const { server = cluster.server, namespace = 'default' } = flags;
  const config = { cluster: { ...(await portable(cluster)), server }, user, namespace };
  return kubeconfigText(config, 'frontdesk');
}

/** Embeds the CA file, which does not exist on the other user's machine. */
async function portable({ 'certificate-authority': file, ...cluster }: Cluster): Promise<Cluster> {
  if (file === undefined) return cluster;
  return { ...cluster, 'certificate-authority-data': await readFile(file, 'base64') };
}
