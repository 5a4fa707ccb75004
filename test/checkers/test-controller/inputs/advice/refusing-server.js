// Like Redis without its image's settings, it listens, but drops each client.
import { createServer } from 'node:net';

createServer((socket) => {
  console.log('ERROR: remote clients need --allow-remote');
  socket.on('error', () => {}).once('data', () => socket.resetAndDestroy());
}).listen(6379);
