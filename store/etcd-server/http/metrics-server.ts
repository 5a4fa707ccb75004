// The HTTP-only server for --listen-metrics-urls and --listen-client-http-urls.
import { createUnboundHttpServer } from '../../../runtime/net/http1-pipelining.ts';
import { listen, type ListenerOptions } from '../listener.ts';
import { createPlainHttp2Server, type HttpHandler } from '../grpc-http-mux.ts';

export interface HttpOnlyServer {
  /** The configured URLs, with the ports that were bound. */
  readonly urls: readonly string[];
  close(): Promise<void>;
}

/** @throws TypeError for an invalid URL, or a system error such as EADDRINUSE. */
export async function startHttpOnlyServer(
  urls: readonly string[],
  handler: HttpHandler,
  options: Omit<ListenerOptions, 'http1' | 'http2'>,
): Promise<HttpOnlyServer> {
  const http1 = createUnboundHttpServer(handler);
  const http2 = createPlainHttp2Server(handler);
  const listening = await listen(urls, {
    ...options,
    http1: (socket) => http1.emit('connection', socket),
    http2: (socket) => http2.emit('connection', socket),
  }).catch((error: unknown) => {
    http1.close();
    throw error;
  });
  return {
    urls: listening.urls,
    close() {
      const stopped = listening.stop();
      listening.destroy();
      http1.close();
      return stopped;
    },
  };
}
