// A low-level gRPC client that returns messages unchanged and errors as a code and details.
import { once } from 'node:events';
import { Client, credentials, Metadata, type ClientDuplexStream } from '@grpc/grpc-js';
import type { ChannelCredentials, ClientOptions } from '@grpc/grpc-js';
import { methodType, type PartialMessage } from '../../../store/etcd-server/codec.ts';
import type { Methods } from '../../../store/etcd-server/messages.ts';

export interface Failure {
  readonly code: number;
  readonly details: string;
}

export type Outcome<T> =
  | { readonly answer: T; readonly failure?: undefined }
  | { readonly answer?: undefined; readonly failure: Failure };

export class RawClient {
  readonly #client: Client;

  /** `url` has the form http://host:port. */
  constructor(
    url: string,
    channel: ChannelCredentials = credentials.createInsecure(),
    options: ClientOptions = {},
  ) {
    this.#client = new Client(new URL(url).host, channel, {
      'grpc.max_receive_message_length': -1,
      'grpc.use_local_subchannel_pool': 1,
      // grpc-js always sends an SNI name, and Node.js rejects an IP address as one.
      'grpc.ssl_target_name_override': 'localhost',
      ...options,
    });
  }

  call<Path extends keyof Methods>(
    path: Path,
    request: PartialMessage<Methods[Path][0]>,
    metadata: Readonly<Record<string, string>> = {},
  ): Promise<Outcome<Methods[Path][1]>> {
    const method = methodType(path);
    return new Promise((resolve) => {
      this.#client.makeUnaryRequest(
        method.path,
        (message: PartialMessage<Methods[Path][0]>) => method.request.encode(message),
        (bytes) => method.response.decode(bytes),
        request,
        metadataOf(metadata),
        (error, answer) => {
          if (error) resolve({ failure: { code: error.code, details: error.details } });
          else resolve({ answer: answer! });
        },
      );
    });
  }

  /** Returns the response, and throws if the call fails. */
  async request<Path extends keyof Methods>(
    path: Path,
    request: PartialMessage<Methods[Path][0]>,
  ): Promise<Methods[Path][1]> {
    const { answer, failure } = await this.call(path, request);
    if (failure) throw new Error(`${path}: ${failure.code} ${failure.details}`);
    return answer;
  }

  stream<Path extends keyof Methods>(
    path: Path,
    metadata: Readonly<Record<string, string>> = {},
  ): RawStream<Methods[Path][0], Methods[Path][1]> {
    const method = methodType(path);
    return new RawStream(
      this.#client.makeBidiStreamRequest(
        method.path,
        (message: PartialMessage<Methods[Path][0]>) => method.request.encode(message),
        (bytes) => method.response.decode(bytes),
        metadataOf(metadata),
      ),
    );
  }

  /** Returns all messages of a server stream, and its error if it failed. */
  async collect<Path extends keyof Methods>(
    path: Path,
    request: PartialMessage<Methods[Path][0]>,
  ): Promise<{ messages: Methods[Path][1][]; failure: Failure | undefined }> {
    const stream = this.stream(path);
    stream.send(request);
    stream.halfClose();
    const messages: Methods[Path][1][] = [];
    for (;;) {
      const message = await stream.next();
      if (!message) return { messages, failure: stream.failure };
      messages.push(message);
    }
  }

  close(): void {
    this.#client.close();
  }
}

export class RawStream<Request, Answer> {
  readonly #raw: ClientDuplexStream<PartialMessage<Request>, Answer>;
  readonly #received: Answer[] = [];
  #isEnded = false;
  #wake: () => void = () => undefined;
  failure: Failure | undefined;

  constructor(raw: ClientDuplexStream<PartialMessage<Request>, Answer>) {
    this.#raw = raw;
    raw.on('data', (message: Answer) => {
      this.#received.push(message);
      this.#wake();
    });
    raw.on('error', (error) => {
      // Safe because grpc-js emits ServiceErrors.
      const { code, details } = error as unknown as Failure;
      this.failure = { code, details };
      this.#onEnd();
    });
    raw.on('end', () => {
      this.#onEnd();
    });
  }

  send(message: PartialMessage<Request>): void {
    this.#raw.write(message);
  }

  halfClose(): void {
    this.#raw.end();
  }

  pause(): void {
    this.#raw.pause();
  }

  resume(): void {
    this.#raw.resume();
  }

  /** Resolves to undefined when the stream has ended. */
  async next(): Promise<Answer | undefined> {
    for (;;) {
      const message = this.#received.shift();
      if (message || this.#isEnded) return message;
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }

  async cancel(): Promise<void> {
    const closed = this.#isEnded ? undefined : once(this.#raw, 'end').catch(() => undefined);
    this.#raw.cancel();
    await closed;
  }

  #onEnd(): void {
    this.#isEnded = true;
    this.#wake();
  }
}

function metadataOf(values: Readonly<Record<string, string>>): Metadata {
  const metadata = new Metadata();
  for (const [key, value] of Object.entries(values)) metadata.set(key, value);
  return metadata;
}
