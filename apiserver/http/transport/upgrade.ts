// Handles HTTP Upgrade requests. Once an 'upgrade' listener exists, Node.js passes all of them to
// it, whatever the protocol.
import type { IncomingMessage } from 'node:http';
import type { Server } from 'node:https';
import type { Socket } from 'node:net';
import { activeResponse } from '../../../runtime/net/http1-pipelining.ts';
import { withHeaderLimit } from './client-error.ts';
import type { HttpRequest, HttpResponse } from './types.ts';
import { loadOnDemand } from '../../../runtime/process/file-descriptors.ts';

export function handleUpgrades(
  server: Server,
  onRequest: (request: HttpRequest, response: HttpResponse) => void,
  isAggregated: (url: string) => boolean = () => false,
): void {
  const onUpgrade = (request: IncomingMessage, socket: Socket, head: Buffer): void => {
    const { url = '', headers } = request;
    const isConnect = (connectPath.test(url) || isAggregated(url)) && !hasBody(headers);
    // Do not upgrade while earlier pipelined responses are pending, because the output would
    // interleave.
    if (activeResponse(socket) === undefined && (isWebSocketStream(request) || isConnect)) {
      socket.on('error', () => undefined); // A 'close' event follows.
      loadWebSocket().then(
        ({ WebSocketResponse }) => {
          onRequest(
            request,
            new WebSocketResponse(request, head, logPath.test(url) ? 'log' : 'watch'),
          );
        },
        () => socket.destroy(),
      );
      return;
    }
    // For any other protocol, parse the request again without its Upgrade header. Close the
    // connection afterwards, because each reparse leaves listeners on the socket.
    socket.unshift(Buffer.concat([headersWithoutUpgrade(request), head]));
    server.emit('secureConnection', socket);
  };
  // Node.js consumes the body of a request that it upgrades, so it could not be parsed again.
  const shouldUpgradeCallback = ({ headers }: IncomingMessage): boolean => !hasBody(headers);
  Object.assign(server, { shouldUpgradeCallback });
  server.on('upgrade', withHeaderLimit(server, onUpgrade));
}

const loadWebSocket = loadOnDemand(() => import('./websocket.ts'));

const logPath = /^\/api\/v1\/namespaces\/[^/?]+\/pods\/[^/?]+\/log(?:\?|$)/;

function isWebSocketStream({ method, url = '', headers }: IncomingMessage): boolean {
  const isWatch = /[?&]watch=(1|true)(&|$)/i.test(url) || /\/watch\//.test(url);
  const isUpgrade = headers.upgrade?.toLowerCase() === 'websocket' && method === 'GET';
  return isUpgrade && (isWatch || logPath.test(url)) && 'sec-websocket-key' in headers;
}

const connectPath =
  /^\/api\/v1\/(?:namespaces\/[^/?]+\/(?:pods|services)|nodes)\/[^/?]+\/(?:exec|attach|portforward|proxy)(?:[/?]|$)/;

const hasBody = (headers: IncomingMessage['headers']): boolean =>
  Number(headers['content-length'] ?? 0) > 0 || 'transfer-encoding' in headers;

function headersWithoutUpgrade({ method, url, rawHeaders }: IncomingMessage): Buffer {
  const lines = [`${method} ${url} HTTP/1.1`, 'Connection: close'];
  for (let i = 0; i + 1 < rawHeaders.length; i += 2) {
    const [name = '', value = ''] = rawHeaders.slice(i, i + 2);
    if (!/^(connection|upgrade)$/i.test(name)) lines.push(`${name}: ${value}`);
  }
  return Buffer.from(`${lines.join('\r\n')}\r\n\r\n`, 'latin1');
}
