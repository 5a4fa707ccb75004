// Calls the routes of apiserver/http/endpoints/store-routes.ts and key-routes.ts with an
// administrator's kubeconfig.
import type {
  KeyCommand,
  KeyProgress,
  KeyStatus,
} from '../../apiserver/http/endpoints/key-types.ts';
import { ApiClient, RequestTimeoutError, ServerError } from '../../client/api-client.ts';
import { HttpTransport } from '../../client/transport/http-transport.ts';
import { readClientConfig, type ClientConfig } from '../../client/transport/kubeconfig-loader.ts';
import type { CaAnswer } from '../../cluster/server/certs/join-credentials.ts';
import type {
  ChangeOutcome,
  ClusterOperations,
  ClusterStatus,
  JoinRequest,
} from '../../store/index.ts';

const membersPath = '/store/v1/members';
const keysPath = '/store/v1/keys';
const defaultTimeoutMs = 30_000;
const noTimeout = 0;

/** The path of a kubeconfig, or a function that returns its settings. */
type ConfigSource = string | (() => Promise<ClientConfig>) | undefined;

const keyCommandPath = (command: KeyCommand, memberIds: readonly string[]): string =>
  `${keysPath}/${command}?${new URLSearchParams(memberIds.map((id) => ['member', id])).toString()}`;

/** Each call reads the kubeconfig and connects, so an unused client needs neither. */
export class StoreClient implements ClusterOperations {
  readonly #kubeconfig: ConfigSource;
  readonly #signal: AbortSignal | undefined;

  /** Without a `kubeconfig`, it uses the same one as the other client commands. */
  constructor(kubeconfig: ConfigSource, signal?: AbortSignal) {
    this.#kubeconfig = kubeconfig;
    this.#signal = signal;
  }

  async status(timeoutMs = defaultTimeoutMs): Promise<ClusterStatus> {
    const status = await this.#call((client) => client.json({ path: membersPath }), timeoutMs);
    // Safe because only frontdesk serves this path.
    return status as ClusterStatus;
  }

  join({ id, name, peerUrls }: JoinRequest): Promise<ChangeOutcome> {
    const query = new URLSearchParams({ name, id: id.toString(16) });
    for (const url of peerUrls) query.append('peerUrl', url);
    return this.#change('POST', `${membersPath}?${query.toString()}`);
  }

  remove(name: string): Promise<ChangeOutcome> {
    return this.#change('DELETE', `${membersPath}?${new URLSearchParams({ name }).toString()}`);
  }

  setRecoveryKey(publicKey: string, isForced: boolean): Promise<ChangeOutcome> {
    return this.#change('POST', `/store/v1/recovery-key?publicKey=${publicKey}&force=${isForced}`);
  }

  /** Asks for the server's CA with its private key, but only over verified TLS. */
  ca(): Promise<CaAnswer> {
    return this.#call(async (client, { cluster }) => {
      if (!/^https:\/\//i.test(cluster.server) || cluster['insecure-skip-tls-verify'] === true)
        return { type: 'none', reason: "the kubeconfig does not verify the server's certificate" };
      try {
        const ca = await client.json({ path: '/store/v1/ca' });
        // Safe because only frontdesk serves this path.
        return { type: 'ca', ca } as CaAnswer;
      } catch (error) {
        if (!(error instanceof ServerError) || error.code !== 403) throw error;
        return { type: 'none', reason: error.message };
      }
    });
  }

  async createJoinToken(): Promise<string> {
    const request = { method: 'POST', path: '/store/v1/tokens' };
    // Safe because only frontdesk serves this path.
    const { token } = (await this.#call((client) => client.json(request))) as { token: string };
    return token;
  }

  async keyStatus(): Promise<KeyStatus> {
    // Safe because only frontdesk serves this path.
    return (await this.#call((client) => client.json({ path: keysPath }))) as KeyStatus;
  }

  /** Rejects with the server's reason if it would refuse `keys replace`. */
  async checkKeyReplacement(memberIds: readonly string[]): Promise<void> {
    const path = `${keyCommandPath('replace', memberIds)}&dryRun=true`;
    await this.#call((client) => client.send({ method: 'POST', path }));
  }

  /** Resolves when the response ends. The command has finished only if its last progress says so. */
  runKeyCommand(
    command: KeyCommand,
    memberIds: readonly string[],
    onProgress: (progress: KeyProgress) => void,
  ): Promise<void> {
    return this.#readProgress('POST', keyCommandPath(command, memberIds), onProgress);
  }

  followKeyCommand(onProgress: (progress: KeyProgress) => void): Promise<void> {
    return this.#readProgress('GET', `${keysPath}/progress`, onProgress);
  }

  /** Passes the database and its digest to `save` as they arrive. */
  snapshot<T>(
    save: (chunks: AsyncIterable<Uint8Array>) => Promise<T>,
    onWarning: (text: string) => void,
  ): Promise<T> {
    return this.#call(
      async (client) => save(await client.bytes({ path: '/store/v1/snapshot', onWarning })),
      noTimeout,
    );
  }

  #readProgress(
    method: string,
    path: string,
    onProgress: (progress: KeyProgress) => void,
  ): Promise<void> {
    return this.#call(async (client) => {
      // Safe because only frontdesk serves these paths.
      for await (const line of client.lines({ method, path }))
        onProgress(JSON.parse(line) as KeyProgress);
    }, noTimeout);
  }

  async #change(method: string, path: string): Promise<ChangeOutcome> {
    try {
      await this.#call((client) => client.send({ method, path }));
      return { result: 'done' };
    } catch (error) {
      if (!(error instanceof ServerError) || ![409, 503].includes(error.code)) throw error;
      const reason = error.status?.message ?? error.message;
      return { result: error.code === 409 ? 'refused' : 'postponed', reason };
    }
  }

  async #call<T>(
    send: (client: ApiClient, config: ClientConfig) => Promise<T>,
    requestTimeoutMs = defaultTimeoutMs,
  ): Promise<T> {
    const source = this.#kubeconfig;
    const config = await (typeof source === 'function' ? source() : readClientConfig(source));
    const transport = await HttpTransport.open(config);
    const client = new ApiClient(transport, {
      namespace: config.namespace,
      signal: this.#signal,
      requestTimeoutMs,
    });
    try {
      return await send(client, config);
    } catch (cause) {
      const server = `the server at ${config.cluster.server}`;
      if (cause instanceof RequestTimeoutError)
        throw new Error(`${server} did not respond within ${requestTimeoutMs / 1000} s`, { cause });
      if (!(cause instanceof ServerError) || cause.code !== 404) throw cause;
      throw new Error(
        `${server} offers no access to its store's members, snapshots and keys. If it is an older release of frontdesk, ` +
          'upgrade it first. For any other Kubernetes cluster, use etcdctl',
        { cause },
      );
    } finally {
      client.close();
    }
  }
}
