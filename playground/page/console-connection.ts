// Connects the console's UI to the routes in the supervisor's worker, in place of HTTP.
import { effect, type ReadonlySignal } from '@preact/signals';
import type { EventFeed, ServerConnection } from '../../console/ui/state/server-connection.tsx';
import { encodeUtf8 } from '../../runtime/text/utf8.ts';
import type { ClusterConnection } from './cluster-connection.ts';

/** @param cluster Changes with each reset, which the UI sees as a restart of its server. */
export const consoleConnection = (
  cluster: ReadonlySignal<ClusterConnection>,
): ServerConnection => ({
  async fetch(url, { method = 'GET', body, signal } = {}) {
    const response = await cluster.peek().consoleRequest({
      method,
      path: `/${url}`,
      headers: {},
      body: typeof body === 'string' ? encodeUtf8(body) : undefined,
      signal: signal ?? new AbortController().signal,
    });
    const chunks: Uint8Array[] = [];
    for await (const chunk of response.body) chunks.push(chunk);
    return new Response(new Uint8Array(Buffer.concat(chunks)), { status: response.code });
  },

  openEvents(): EventFeed {
    const listeners = new Map<string, (event: MessageEvent<string>) => void>();
    const close = effect(() => {
      const stop = new AbortController();
      const dispatch = (type: string, data: string): void => {
        if (!stop.signal.aborted) listeners.get(type)?.(new MessageEvent(type, { data }));
      };
      readEvents(cluster.value, stop.signal, dispatch).catch(() => {
        dispatch('error', '');
      });
      return () => {
        stop.abort();
      };
    });
    return { close, addEventListener: (type, listener) => listeners.set(type, listener) };
  },
});

async function readEvents(
  cluster: ClusterConnection,
  signal: AbortSignal,
  onEvent: (type: string, data: string) => void,
): Promise<void> {
  const request = { method: 'GET', path: '/events', headers: {}, body: undefined, signal };
  const decoder = new TextDecoder();
  // The route writes each server-sent event as one chunk.
  for await (const chunk of (await cluster.consoleRequest(request)).body) {
    const [, type = '', data = ''] =
      /^event: (\w+)\ndata: (.*)$/s.exec(decoder.decode(chunk)) ?? [];
    onEvent(type, data);
  }
}
