// One HTTP/2 connection to a TestServer, with any number of concurrent requests.
import { once } from 'node:events';
import { connect, type ClientHttp2Session, type ClientHttp2Stream } from 'node:http2';
import type { HttpResponse, HttpRequestOptions, TestServer } from '../servers/running-server.ts';

export class Http2Client {
  readonly session: ClientHttp2Session;

  private constructor(session: ClientHttp2Session) {
    this.session = session;
  }

  /** Connects with the admin certificate unless `asAdmin` is false. */
  static async connect(server: TestServer, asAdmin = true): Promise<Http2Client> {
    const { options } = asAdmin ? server.admin : server.anonymous;
    const { ca, cert, key } = options;
    const session = connect(`https://127.0.0.1:${server.port}`, {
      ...(ca !== undefined && { ca }),
      ...(cert !== undefined && { cert }),
      ...(key !== undefined && { key }),
    });
    // A lost connection surfaces as errors on its streams.
    session.on('error', () => undefined);
    await once(session, 'remoteSettings');
    return new Http2Client(session);
  }

  begin(
    path: string,
    { method = 'GET', headers = {}, body }: HttpRequestOptions = {},
  ): ClientHttp2Stream {
    const requestHeaders = { ':path': path, ':method': method, ...headers };
    const stream = this.session.request(requestHeaders, { endStream: body === undefined });
    if (body !== undefined) stream.end(body);
    return stream;
  }

  async request(path: string, init: HttpRequestOptions = {}): Promise<HttpResponse> {
    const stream = this.begin(path, init);
    const chunks: Buffer[] = [];
    stream.on('data', (chunk: Buffer) => chunks.push(chunk));
    // Safe because the `response` event passes the headers first.
    const [headers] = (await once(stream, 'response')) as [Record<string, string | string[]>];
    if (!stream.readableEnded) await once(stream, 'end');
    const body = Buffer.concat(chunks);
    const text = body.toString();
    return {
      code: Number(headers[':status']),
      headers,
      body,
      text,
      get json() {
        // Safe because tests assert the fields that they read.
        return JSON.parse(text) as Record<string, unknown>;
      },
    };
  }

  post(path: string, object: unknown): Promise<HttpResponse> {
    const headers = { 'content-type': 'application/json' };
    return this.request(path, { method: 'POST', headers, body: JSON.stringify(object) });
  }

  close(): void {
    this.session.destroy();
  }
}

/** Reads a watch stream until `isEnough` returns true, and resolves with the text so far. */
export async function readLines(
  stream: ClientHttp2Stream,
  isEnough: (text: string) => boolean,
): Promise<string> {
  let text = '';
  for await (const chunk of stream.iterator({ destroyOnReturn: false })) {
    text += String(chunk);
    if (isEnough(text)) break;
  }
  return text;
}
