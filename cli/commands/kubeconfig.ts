// `frontdesk kubeconfig` prints the administrator's kubeconfig, or builds one for another user from
// a token or certificate. The latter never contains the administrator's credentials.
import { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { readSettingsText } from '../../apiserver/apimachinery/settings-text.ts';
import { caCommonName } from '../../apiserver/pki/pki.ts';
import { UsageError } from '../../cluster/flags/config.ts';
import { writeOutput } from '../../runtime/files/write-output.ts';
import { parseArguments, type FlagValues } from '../../runtime/options/flag-parser.ts';
import {
  checkLocalKubeconfig,
  localKubeconfig,
  readClientConfig,
  type ClientConfig,
  type Cluster,
  type User,
} from '../../client/transport/kubeconfig-loader.ts';
import { formatKubeconfig } from '../client/kubeconfig-writer.ts';
import { fileFlag, textFlag } from '../../cluster/flags/parser/flag-builders.ts';

export const kubeconfigFlags = {
  'data-dir': textFlag('DIR', 'Data directory of the server. Defaults to ./frontdesk-data.'),
  kubeconfig: fileFlag("The administrator's kubeconfig, if it is not in the data directory."),
  token: textFlag('TOKEN', 'Build a kubeconfig for the user with this token.'),
  'client-certificate': fileFlag(
    'Build a kubeconfig for the user with this certificate. The user adds the key.',
  ),
  namespace: { ...textFlag('NAME', 'Default namespace of the new kubeconfig.'), shorthand: 'n' },
  server: textFlag(
    'URL',
    'Server URL of the new kubeconfig. Defaults to that of --kubeconfig, --data-dir or $KUBECONFIG.',
  ),
};

type Values = FlagValues<typeof kubeconfigFlags>;

export async function kubeconfig(argv: readonly string[]): Promise<number> {
  const { flags, positionals } = parseArguments(kubeconfigFlags, argv, process.env);
  if (positionals.length > 0)
    throw new UsageError(`unexpected argument: ${JSON.stringify(positionals[0])}`);
  const user = await userFromFlags(flags);
  const text = await (user ? buildUserKubeconfig(user, flags) : readAdminKubeconfig(flags));
  // A kubeconfig with only a certificate has no key yet, but its user adds one to the file.
  await writeOutput('-', text, { holdsSecrets: true });
  return 0;
}

const namedKubeconfig = ({ kubeconfig: path, 'data-dir': dataDir }: Values): string | undefined =>
  path ?? (dataDir && join(dataDir, 'kubeconfig'));

async function readAdminKubeconfig(flags: Values): Promise<string> {
  const path = namedKubeconfig(flags) ?? localKubeconfig;
  if (flags.kubeconfig !== undefined) return readSettingsText(path);
  const text = await readSettingsText(path).catch((cause: unknown) => {
    const advice = 'specify the server data directory with --data-dir';
    throw new Error(`cannot read ${path}; ${advice}`, { cause });
  });
  if (flags['data-dir'] === undefined) await checkLocalKubeconfig();
  return text;
}

/** Returns undefined if the flags name no other user. */
async function userFromFlags(flags: Values): Promise<User | undefined> {
  const { token, 'client-certificate': file, namespace, server } = flags;
  if (token !== undefined && file !== undefined)
    throw new UsageError('--token and --client-certificate are mutually exclusive');
  if (token !== undefined) return { token };
  if (file !== undefined) return { 'client-certificate-data': await readCertificates(file) };
  if (namespace !== undefined || server !== undefined)
    throw new UsageError('--namespace and --server need --token or --client-certificate');
  return undefined;
}

/** Copies only the certificates, so that a private key in the same file is not passed on. */
async function readCertificates(file: string): Promise<string> {
  const found = (await readSettingsText(file)).match(certificatePattern);
  if (found === null)
    throw new Error(`there is no certificate in ${file}: has it been issued already?`);
  return Buffer.from(`${found.join('\n')}\n`).toString('base64');
}

const certificatePattern = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

async function buildUserKubeconfig(user: User, flags: Values): Promise<string> {
  const { cluster } = await readClientConfig(namedKubeconfig(flags));
  const { server = cluster.server, namespace = 'default' } = flags;
  const config = { cluster: withServer(await embedCa(cluster), server), user, namespace };
  return formatKubeconfig(config, 'frontdesk');
}

/** A generated certificate may lack the host of a load balancer, but always names `kubernetes`. */
function withServer(cluster: Cluster, server: string): ClientConfig['cluster'] {
  const bundle = Buffer.from(cluster['certificate-authority-data'] ?? '', 'base64').toString();
  const [first] = bundle.match(certificatePattern) ?? [];
  const needsName =
    server !== cluster.server &&
    first !== undefined &&
    new X509Certificate(first).subject === `CN=${caCommonName}`;
  return { ...(needsName && { 'tls-server-name': 'kubernetes' }), ...cluster, server };
}

/** Embeds the CA file, which does not exist on the other user's machine. */
async function embedCa({ 'certificate-authority': file, ...cluster }: Cluster): Promise<Cluster> {
  if (file === undefined) return cluster;
  const data = Buffer.from(await readSettingsText(file)).toString('base64');
  return { ...cluster, 'certificate-authority-data': data };
}
