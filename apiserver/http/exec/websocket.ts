// The remote command protocol over WebSocket. The first byte of each message is its channel.
import { WebSocketServer } from 'ws';
import type { UpgradeRequest } from '../transport/types.ts';
import { channelNames, splitOutput, type ConnectionOptions } from './types.ts';

const stdinChannel = channelNames.indexOf('stdin');
/** In version 5, the second byte of such a message names a channel that the client has closed. */
const closeSignal = 255;
const normalClosure = 1000;

export function openWebSocket(
  { request, head }: UpgradeRequest,
  { protocol, channels, onReady, onStdin, onStdinEnd }: ConnectionOptions,
): void {
  const options = { noServer: true, clientTracking: false, handleProtocols: () => protocol };
  new WebSocketServer(options).handleUpgrade(request, request.socket, head, (socket) => {
    socket.on('error', () => undefined); // ws closes the connection itself.
    socket.on('message', (message: Buffer) => {
      if (message[0] === stdinChannel) onStdin(message.subarray(1));
      else if (message[0] === closeSignal && message[1] === stdinChannel) onStdinEnd();
    });
    // An empty message on the first writable channel tells the client that the command has started.
    const firstWritable = channelNames.findIndex(
      (name) => name !== 'stdin' && channels.includes(name),
    );
    socket.send(Uint8Array.of(firstWritable));
    onReady({
      send: (channel, bytes) => {
        for (const piece of splitOutput(bytes))
          socket.send(Buffer.concat([Uint8Array.of(channelNames.indexOf(channel)), piece]));
      },
      close: () => {
        socket.close(normalClosure);
      },
    });
  });
}
