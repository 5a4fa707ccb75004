// The page's side of one cluster. It starts the supervisor's worker, and is the shell's host.
import type { ControlCommand } from '../../console/events.ts';
import { Channel, iterate, type ChannelMessage } from '../cluster/channel.ts';
import type {
  EtcdCall,
  EtcdMethod,
  EtcdResponse,
  RestoreOptions,
} from '../cluster/etcd-protocol.ts';
import {
  supervisorName,
  type Assets,
  type ClusterApi,
  type MemberCount,
  type ResponsePart,
} from '../cluster/protocol.ts';
import type { HttpRequest, HttpResponse, ShellHost } from '../shell/types.ts';

export class ClusterConnection implements ShellHost {
  /** Resolves when all members serve requests. Earlier requests wait for that. */
  readonly ready: Promise<void>;
  readonly memberCount: MemberCount;
  readonly #scriptUrl: string;
  readonly #worker: Worker;
  readonly #supervisor: Channel<ClusterApi>;

  constructor(assets: Assets, memberCount: MemberCount) {
    this.memberCount = memberCount;
    this.#scriptUrl = URL.createObjectURL(assets.workerScript);
    this.#worker = new Worker(this.#scriptUrl, { name: supervisorName });
    this.#supervisor = new Channel<ClusterApi>((message) => {
      this.#worker.postMessage(message);
    }, {});
    this.#worker.onmessage = ({ data }: MessageEvent<ChannelMessage>) => {
      this.#supervisor.receive(data);
    };
    const failed = new Promise<never>((_resolve, reject) => {
      this.#worker.onerror = ({ message }) => {
        reject(new Error(message || 'the browser did not start a Web Worker'));
      };
    });
    this.ready = Promise.race([this.#supervisor.call('start', assets, memberCount), failed]);
  }

  request(request: HttpRequest): Promise<HttpResponse> {
    return this.#send('apiRequest', request);
  }

  /** Sends a request to one of the console's routes. */
  consoleRequest(request: HttpRequest): Promise<HttpResponse> {
    return this.#send('consoleRequest', request);
  }

  control(command: ControlCommand): Promise<string> {
    return this.#supervisor.call('control', command);
  }

  callEtcd<Method extends EtcdMethod>(
    call: EtcdCall<Method>,
    signal: AbortSignal,
  ): AsyncIterable<EtcdResponse<Method>> {
    return iterate<EtcdResponse>((sink) => this.#supervisor.stream('callEtcd', sink, call), signal);
  }

  areControllersRunning(): Promise<boolean> {
    return this.#supervisor.call('areControllersRunning');
  }

  setSuspended(isSuspended: boolean): void {
    this.#supervisor.notify('setSuspended', isSuspended);
  }

  restoreSnapshot(
    snapshot: Uint8Array,
    fileName: string,
    options?: RestoreOptions,
  ): Promise<string> {
    return this.#supervisor.call('restoreSnapshot', snapshot, fileName, options);
  }

  /** The members' workers end with the supervisor's. */
  stop(): void {
    this.#worker.terminate();
    this.#supervisor.close(new Error('the cluster was reset'));
    URL.revokeObjectURL(this.#scriptUrl);
  }

  async #send(
    method: 'apiRequest' | 'consoleRequest',
    { signal, ...request }: HttpRequest,
  ): Promise<HttpResponse> {
    const parts = iterate<ResponsePart>(
      (sink) => this.#supervisor.stream(method, sink, request),
      signal,
    );
    const { value: head } = await parts.next();
    if (head === undefined || !('code' in head)) throw new Error('the server sent no response');
    // Safe because only the first part is a head.
    return { ...head, body: parts as AsyncIterable<Uint8Array> };
  }
}
