// Runs the credential plugin of a kubeconfig (client.authentication.k8s.io ExecCredential).
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { isatty } from 'node:tty';
import { stringifyJson } from '../../apiserver/apimachinery/json/json.ts';
import type { Credentials } from '../../apiserver/kubeconfig/connection.ts';
import type { Cluster, ExecConfig } from '../../apiserver/kubeconfig/kubeconfig.ts';
import { isJsonObject, type Json } from '../../apiserver/apimachinery/kube-object.ts';
import { readDocuments } from '../../apiserver/apimachinery/manifest-reader.ts';
import { getString } from '../../apiserver/apimachinery/field-accessors.ts';
import { toInvocation } from '../../runtime/process/programs.ts';
import { applyPluginPolicy } from './plugin-policy.ts';

const group = 'client.authentication.k8s.io';

export interface ExpiringCredentials extends Credentials {
  readonly expiresAtMs?: number;
}

/**
 * `ca` is the cluster's CA bundle in PEM. The plugin shares the terminal, so it can prompt. It does
 * not keep the process alive, because it can outlast the request that needed it.
 */
export async function runExecPlugin(
  exec: ExecConfig,
  cluster: Cluster,
  ca: string | undefined,
  signal: AbortSignal | undefined,
): Promise<ExpiringCredentials> {
  const { apiVersion = '', command, args = [], env = [], installHint } = exec;
  if (command === undefined) throw new Error('exec.command is not set in the kubeconfig');
  if (apiVersion !== `${group}/v1` && apiVersion !== `${group}/v1beta1`)
    throw new Error(`exec plugin: invalid apiVersion ${JSON.stringify(apiVersion)}`);
  const interactive = isInteractive(exec);
  const spec = {
    ...(exec.provideClusterInfo === true && { cluster: clusterInfo(cluster, ca) }),
    interactive,
  };
  const pluginEnv = {
    ...process.env,
    ...Object.fromEntries(env.map(({ name = '', value = '' }) => [name, value])),
    KUBERNETES_EXEC_INFO: stringifyJson({ kind: 'ExecCredential', apiVersion, spec }),
  };
  const invocation = toInvocation([await applyPluginPolicy(command), ...args], { env: pluginEnv });
  const child = spawn(invocation.file, invocation.args, {
    stdio: [interactive ? 'inherit' : 'ignore', 'pipe', 'inherit'],
    env: pluginEnv,
    windowsVerbatimArguments: invocation.windowsVerbatimArguments,
    signal,
  });
  child.unref();
  if (child.stdout instanceof Socket) child.stdout.unref();
  const kill = (): void => void child.kill();
  process.once('exit', kill);
  child.once('close', () => process.off('exit', kill));
  const [output] = await Promise.all([text(child.stdout), once(child, 'close')]).catch(
    (cause: unknown) => {
      // A child of the plugin may hold the pipe open, which would keep this process alive.
      child.stdout.destroy();
      signal?.throwIfAborted();
      // Safe because only system errors reach this handler.
      const { code = '' } = cause as NodeJS.ErrnoException;
      const problem = code === 'ENOENT' ? 'not found' : `cannot be run (${code})`;
      const hint = installHint === undefined ? '' : `\n${installHint}`;
      throw new Error(`exec plugin: executable ${command} ${problem}${hint}`, { cause });
    },
  );
  if (child.exitCode !== 0) {
    const reason = child.signalCode ?? `exit code ${String(child.exitCode)}`;
    throw new Error(`exec plugin: executable ${command} failed with ${reason}`);
  }
  return parseExecCredential(output, apiVersion);
}

function isInteractive({ apiVersion, interactiveMode }: ExecConfig): boolean {
  const mode = interactiveMode ?? (apiVersion === `${group}/v1beta1` ? 'IfAvailable' : '');
  if (mode === 'Never') return false;
  if (mode !== 'IfAvailable' && mode !== 'Always')
    throw new Error('exec.interactiveMode must be Never, IfAvailable or Always in the kubeconfig');
  if (mode === 'Always' && !isatty(0))
    throw new Error('exec plugin: interactiveMode is Always, but standard input is not a terminal');
  return isatty(0);
}

const clusterInfo = (cluster: Cluster, ca: string | undefined): object => ({
  server: cluster.server,
  'tls-server-name': cluster['tls-server-name'],
  'insecure-skip-tls-verify': cluster['insecure-skip-tls-verify'],
  'certificate-authority-data': ca && Buffer.from(ca).toString('base64'),
  'proxy-url': cluster['proxy-url'],
  'disable-compression': cluster['disable-compression'],
  config: cluster.extensions?.find(({ name }) => name === `${group}/exec`)?.extension ?? null,
});

/** Errors never quote the output, which holds secrets. */
function parseExecCredential(output: string, apiVersion: string): ExpiringCredentials {
  const credential = parseOutput(output);
  if (!isJsonObject(credential) || (credential['kind'] ?? 'ExecCredential') !== 'ExecCredential')
    throw new Error('exec plugin: the output is not an ExecCredential');
  if ((credential['apiVersion'] ?? apiVersion) !== apiVersion)
    throw new Error(`exec plugin: the output does not have the apiVersion ${apiVersion}`);
  const field = (name: string): string => getString(credential, 'status', name);
  const token = field('token');
  const certificate = field('clientCertificateData');
  const key = field('clientKeyData');
  if ((certificate === '') !== (key === ''))
    throw new Error('exec plugin: clientCertificateData and clientKeyData must come together');
  if (token === '' && certificate === '')
    throw new Error('exec plugin: the output has neither a token nor a client certificate');
  const expiresAtMs = Date.parse(field('expirationTimestamp'));
  return {
    ...(token !== '' && { authorization: `Bearer ${token}` }),
    ...(certificate !== '' && { keyPair: { certificate, key } }),
    ...(!Number.isNaN(expiresAtMs) && { expiresAtMs }),
  };
}

function parseOutput(output: string): Json | undefined {
  try {
    return readDocuments(Buffer.from(output))[0]?.value;
  } catch {
    return undefined;
  }
}
