// An in-process, in-memory server on a free port, with helpers for plain HTTPS requests.
import { mkdtemp, rm } from 'node:fs/promises';
import type { IncomingHttpHeaders } from 'node:http';
import { Agent, request, type RequestOptions } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseFlags } from '../../../cluster/flags/config.ts';
import { logLine } from '../../../cli/output/stderr-log.ts';
import { startServer, type RunningServer } from '../../../cluster/server/server.ts';
import { ApiClient } from '../clients/api-client.ts';

export interface HttpResponse {
  readonly code: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
  readonly text: string;
  /** The parsed body. */
  readonly json: Record<string, unknown>;
}

export interface HttpRequestOptions {
  readonly method?: string;
  readonly headers?: Record<string, string | string[]>;
  readonly body?: string | Uint8Array;
  /** Whether to present the admin client certificate. Default: true. */
  readonly asAdmin?: boolean;
  /** An agent to use instead of the admin's. */
  readonly agent?: Agent;
}

export class TestServer {
  readonly server: RunningServer;
  /** A client with the admin's credentials. */
  readonly api: ApiClient;
  readonly folder: string;
  readonly port: number;
  readonly authority: Buffer;
  readonly admin: Agent;
  readonly anonymous: Agent;

  private constructor(server: RunningServer, folder: string, kubeconfig: string) {
    const kubeconfigField = (name: string): Buffer =>
      Buffer.from(new RegExp(`${name}: (\\S+)`).exec(kubeconfig)?.[1] ?? '', 'base64');
    this.server = server;
    this.api = new ApiClient(server.url, kubeconfig);
    this.folder = folder;
    this.port = Number(new URL(server.url).port);
    this.authority = kubeconfigField('certificate-authority-data');
    this.anonymous = new Agent({ keepAlive: true, ca: this.authority });
    this.admin = new Agent({
      keepAlive: true,
      ca: this.authority,
      cert: kubeconfigField('client-certificate-data'),
      key: kubeconfigField('client-key-data'),
    });
  }

  static async start(
    flags: readonly string[] = [],
    overrides: Parameters<typeof startServer>[2] = {},
  ): Promise<TestServer> {
    const folder = await mkdtemp(join(tmpdir(), 'frontdesk-'));
    const config = parseFlags(['--in-memory', '--secure-port=0', `--data-dir=${folder}`, ...flags]);
    const server = await startServer(config, undefined, { log: logLine, ...overrides });
    return new TestServer(server, folder, server.kubeconfigs.forAdmin());
  }

  options(path: string, init: HttpRequestOptions = {}): RequestOptions {
    return {
      agent: init.agent ?? (init.asAdmin === false ? this.anonymous : this.admin),
      host: '127.0.0.1',
      port: this.port,
      path,
      method: init.method ?? 'GET',
      headers: init.headers ?? {},
    };
  }

  request(path: string, init: HttpRequestOptions = {}): Promise<HttpResponse> {
    return new Promise((resolve, reject) => {
      const sent = request(this.options(path, init), (response) => {
        const chunks: Buffer[] = [];
        response.on('data', (chunk: Buffer) => chunks.push(chunk));
        response.once('error', reject);
        response.once('end', () => {
          const body = Buffer.concat(chunks);
          const text = body.toString();
          resolve({
            code: response.statusCode ?? 0,
            headers: response.headers,
            body,
            text,
            get json() {
              // Safe because tests assert the fields that they read.
              return JSON.parse(text) as Record<string, unknown>;
            },
          });
        });
      });
      sent.once('error', reject);
      sent.end(init.body);
    });
  }

  post(path: string, object: unknown, headers: Record<string, string> = {}): Promise<HttpResponse> {
    return this.request(path, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json', ...headers },
      body: JSON.stringify(object),
    });
  }

  async stop(): Promise<void> {
    this.api.close();
    this.admin.destroy();
    this.anonymous.destroy();
    await this.server.stop();
    await rm(this.folder, { recursive: true, force: true });
  }
}

export const configmaps = '/api/v1/namespaces/default/configmaps';

export { configMap as configmap } from '../objects/objects.ts';
