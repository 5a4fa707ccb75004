// Creates the client of `frontdesk/client` from a kubeconfig or from a Pod's ServiceAccount.
import type { LocalClient, UntypedObject } from '../apiserver/apimachinery/local-client-types.ts';
import { parseKubeconfig, resolveCurrentContext } from '../apiserver/kubeconfig/kubeconfig.ts';
import { ObjectClient } from '../apiserver/object-client/object-client.ts';
import { publicClient } from '../apiserver/object-client/public-client.ts';
import { UsageError } from '../runtime/options/flag-parser.ts';
import { aSignal, aString, checkOptionTypes } from '../runtime/options/option-validation.ts';
import { systemTimer } from '../runtime/time/timer.ts';
import { ApiClient, kubectlMaxRetries } from './api-client.ts';
import { HttpBackend } from './http-backend.ts';
import { isTestClusterDeclared, untilTestClusterIsDeclared } from './test-isolation.ts';
import { HttpTransport } from './transport/http-transport.ts';
import {
  listedKubeconfigs,
  readClientConfig,
  readInClusterConfig,
  type ClientConfig,
} from './transport/kubeconfig-loader.ts';
import type { TypedClient } from './typed-client.ts';

/** A Kubernetes API client, as returned by {@link connect} and by `cluster.client()`. To
 * check typed kinds in a function, declare its parameter as a {@link TypedClient} instead. */
export type Client = LocalClient<UntypedObject>;

/** The options of {@link connect}. */
export interface ConnectOptions {
  /** The contents of a kubeconfig, such as `cluster.kubeconfig`. */
  readonly kubeconfig?: string;
  /** The path of a kubeconfig. */
  readonly kubeconfigPath?: string;
  /** The kubeconfig's context to use. Default: the current one. */
  readonly context?: string;
  /** The name of the client in managedFields and its User-Agent. Default: `frontdesk-client`. */
  readonly fieldManager?: string | undefined;
  /**
   * How often a request is repeated after a 429 or 5xx with `Retry-After`, or a read after a lost
   * connection. Default: 10, as in client-go.
   */
  readonly maxRetries?: number | undefined;
  /** Cancels `connect` itself, which may wait for an exec plugin. It does not affect the client. */
  readonly signal?: AbortSignal | undefined;
}

const optionTypes = {
  kubeconfig: aString,
  kubeconfigPath: aString,
  context: aString,
  fieldManager: aString,
  maxRetries: {
    description: 'an integer of at least 0',
    accepts: (value: unknown) => Number.isInteger(value) && Number(value) >= 0,
  },
  signal: aSignal,
};

/**
 * Returns a client for any Kubernetes API server. Without a kubeconfig in the options, it uses
 * $KUBECONFIG, or else the Pod's ServiceAccount. It never falls back to ~/.kube/config, which can
 * name a real cluster. The first request opens the connection, which needs no closing.
 * A later call of `testCluster` disables the client, unless the options name its kubeconfig.
 *
 * @throws Error if there is no kubeconfig, if it is invalid, or if an option that selects the
 *   cluster is `undefined`.
 * @example
 *   const client = await connect();
 *   const { items } = await client.list({ apiVersion: 'v1', kind: 'Namespace' });
 */
export async function connect(options: ConnectOptions = {}): Promise<TypedClient> {
  // The message leaves out the value, which is probably a kubeconfig with its credentials.
  if (typeof options !== 'object')
    throw new UsageError('connect expects an options object, such as { kubeconfig }');
  checkOptionTypes(options, optionTypes);
  rejectUndefinedCluster(options);
  const { fieldManager = 'frontdesk-client', maxRetries = kubectlMaxRetries, signal } = options;
  // This is decided before the first await, when findConfig reads the environment.
  const mayReachOwnCluster = !namesKubeconfig(options) && !isTestClusterDeclared();
  const config = await findConfig(options);
  const opened = await HttpTransport.open(config, systemTimer, signal);
  const transport = mayReachOwnCluster ? untilTestClusterIsDeclared(opened) : opened;
  const api = new ApiClient(transport, {
    namespace: config.namespace,
    userAgent: encodeURI(fieldManager),
    maxRetries,
  });
  const client: Client = publicClient(new ObjectClient(new HttpBackend(api, fieldManager)));
  return client;
}

const namesKubeconfig = ({ kubeconfig, kubeconfigPath }: ConnectOptions): boolean =>
  kubeconfig !== undefined || kubeconfigPath !== undefined;

/** An unset variable or a missing `await` must not select another cluster, which may be a real one. */
function rejectUndefinedCluster(options: ConnectOptions): void {
  const keys = namesKubeconfig(options)
    ? (['context'] as const)
    : (['kubeconfig', 'kubeconfigPath', 'context'] as const);
  const unset = keys.find((key) => key in options && options[key] === undefined);
  if (unset !== undefined)
    throw new UsageError(
      `the option ${unset} is undefined; check for a missing await or an unset variable, or leave the option out to use the default`,
    );
}

async function findConfig(options: ConnectOptions): Promise<ClientConfig> {
  const { kubeconfig, kubeconfigPath, context } = options;
  if (kubeconfig !== undefined && kubeconfigPath !== undefined)
    throw new UsageError('set kubeconfig or kubeconfigPath, but not both');
  if (kubeconfig !== undefined) return parseConfig(kubeconfig, context);
  if (kubeconfigPath !== undefined || listedKubeconfigs().length > 0)
    return readClientConfig(kubeconfigPath, { context });

  const inCluster = context === undefined ? await readInClusterConfig() : undefined;
  if (inCluster !== undefined) return inCluster;
  throw new UsageError(
    'no kubeconfig: set KUBECONFIG to its path, or pass the option kubeconfig or kubeconfigPath',
  );
}

function parseConfig(text: string, context: string | undefined): ClientConfig {
  const looksLikePath = !/[\n{]/.test(text);
  if (looksLikePath)
    throw new UsageError('kubeconfig takes the contents of a file; for a path, use kubeconfigPath');
  const config = parseKubeconfig(Buffer.from(text), 'kubeconfig');
  return resolveCurrentContext({ ...config, currentContext: context ?? config.currentContext });
}
