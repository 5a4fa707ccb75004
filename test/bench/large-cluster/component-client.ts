// The client of one component, such as a kubelet. It has one HTTP/2 connection, which it opens again
// when it has closed, and it asks for protobuf unless a request says otherwise.
import {
  connect,
  type ClientHttp2Session,
  type ClientHttp2Stream,
  type OutgoingHttpHeaders,
} from 'node:http2';
import { createSecureContext } from 'node:tls';
import { protobuf } from '../cluster-load.ts';

/** The rest of a body is read but not kept, because a list of all Pods has hundreds of megabytes. */
const maxKeptBytes = 4 * 2 ** 20;
/** The resourceVersion is field 2 of a protobuf list's metadata. */
const listVersion = /\x12([\x01-\x14])(\d+)/;

const secureContext = createSecureContext();

export const acceptJson = { accept: 'application/json' };

export class ResponseError extends Error {
  /** 0 if there was no response. */
  readonly status: number;

  constructor(status: number, path: string, body = '') {
    super(`${path} returned ${status}: ${body}`);
    this.status = status;
  }
}

export interface WatchHandlers {
  readonly onData: () => void;
  readonly onEnded: () => void;
}

export class ComponentClient {
  readonly #port: number;
  readonly #token: string;
  #session: ClientHttp2Session | undefined;

  constructor(port: number, token: string) {
    this.#port = port;
    this.#token = token;
  }

  /** Rejects with a ResponseError unless the request succeeds. */
  send(path: string, headers: OutgoingHttpHeaders = {}, body?: object): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      const stream = this.#request(path, headers);
      const chunks: Buffer[] = [];
      let [status, sizeBytes] = [0, 0];
      if (body !== undefined) stream.end(JSON.stringify(body));
      stream.on('response', (response) => (status = response[':status']!));
      stream.on('data', (chunk: Buffer) => {
        if ((sizeBytes += chunk.length) < maxKeptBytes) chunks.push(chunk);
      });
      stream.on('close', () => {
        const bytes = Buffer.concat(chunks);
        if (status >= 200 && status < 300 && stream.rstCode === 0) resolve(bytes);
        else reject(new ResponseError(status, path, bytes.toString('utf8', 0, 300)));
      });
    });
  }

  post(path: string, body: object): Promise<Buffer> {
    return this.send(path, { ':method': 'POST' }, body);
  }

  patch(path: string, body: object): Promise<Buffer> {
    const type = 'application/strategic-merge-patch+json';
    return this.send(path, { ':method': 'PATCH', 'content-type': type }, body);
  }

  /** Lists from the cache, and resolves when a watch from the list's version has been accepted. */
  async listAndWatch(path: string, { onData, onEnded }: WatchHandlers): Promise<void> {
    const head = (await this.send(`${path}&resourceVersion=0`)).toString('latin1', 0, 200);
    const [, length, digits] = listVersion.exec(head)!;
    const version = digits!.slice(0, length!.charCodeAt(0));
    const query = `resourceVersion=${version}&watch=1&allowWatchBookmarks=true&timeoutSeconds=1500`;
    const stream = this.#request(`${path}&${query}`, {}).on('data', onData);
    const status = await new Promise<number>((resolve) => {
      stream.on('response', (response) => resolve(response[':status']!));
      stream.on('close', () => resolve(0));
    });
    if (status !== 200) throw new ResponseError(status, path);
    stream.on('close', onEnded);
  }

  close(): void {
    this.#session?.destroy();
  }

  #request(path: string, headers: OutgoingHttpHeaders): ClientHttp2Stream {
    if (this.#session === undefined || this.#session.closed || this.#session.destroyed)
      this.#session = this.#connect();
    const stream = this.#session.request({
      ':path': path,
      authorization: `Bearer ${this.#token}`,
      accept: protobuf,
      'content-type': 'application/json',
      ...headers,
    });
    return stream.on('error', () => undefined);
  }

  /** The certificate is not verified, because the clients share their cores with the server. */
  #connect(): ClientHttp2Session {
    const settings = { initialWindowSize: 2 ** 22 };
    const options = { secureContext, rejectUnauthorized: false, settings };
    const session = connect(`https://127.0.0.1:${this.#port}`, options, () => {
      session.setLocalWindowSize(2 ** 30);
    });
    return session.on('error', () => undefined);
  }
}
