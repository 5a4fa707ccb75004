// Handles HTTP Upgrade requests. Once an 'upgrade' listener exists, Node.js passes all of them to
// it, whatever the protocol.
import type { IncomingMessage } from 'node:http';
import type { Server } from 'node:https';
import type { Socket } from 'node:net';
import { offeredProtocols } from '../../auth/authentication/websocket-token.js';
import { hasActiveResponse } from '../../../store/index.js';
import { withHeaderLimit } from './client-error.js';
import type { HttpRequest, HttpResponse } from './types.js';
import { WebSocketResponse, webSocketAcceptKey } from './websocket.js';

export function handleUpgrades(
  server: Server,
  begin: (request: HttpRequest, response: HttpResponse) => void,
): void {
  const onUpgrade = (request: IncomingMessage, socket: Socket, early: Buffer): void => {
    // Do not upgrade while earlier pipelined responses are pending, because the output would
    // interleave.
    const acceptKey = hasActiveResponse(socket) ? undefined : webSocketAcceptKey(request);
    if (acceptKey !== undefined) {
      const [protocol] = offeredProtocols(request.headers['sec-websocket-protocol']).others;
      begin(request, new WebSocketResponse(socket, acceptKey, protocol, early));
      return;
    }
    // For any other protocol, parse the request again without its Upgrade header. Close the
    // connection afterwards, because each reparse leaves listeners on the socket.
    socket.unshift(Buffer.concat([headersWithoutUpgrade(request), early]));
    server.emit('secureConnection', socket);
  };
  server.on('upgrade', withHeaderLimit(server, onUpgrade));
}

function headersWithoutUpgrade({ method, url, rawHeaders }: IncomingMessage): Buffer {
  const lines = [`${method} ${url} HTTP/1.1`, 'Connection: close'];
  for (let i = 0; i + 1 < rawHeaders.length; i += 2) {
    const [name = '', value = ''] = rawHeaders.slice(i, i + 2);
    if (!/^(connection|upgrade)$/i.test(name)) lines.push(`${name}: ${value}`);
  }
  return Buffer.from(`${lines.join('\r\n')}\r\n\r\n`, 'latin1');
}
