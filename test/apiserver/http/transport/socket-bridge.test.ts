import { once } from 'node:events';
import { Socket } from 'node:net';
import { describe, expect, it } from '@jest/globals';
import { bridgeSocket } from '../../../../apiserver/http/transport/socket-bridge.js';

describe('bridgeSocket', () => {
  it.each(['end', 'close'])(
    'closes only a few bridges at once if many sockets %s',
    async (event) => {
      const sockets = Array.from({ length: 100 }, () => new Socket());
      const bridges = sockets.map(bridgeSocket);
      for (const socket of sockets) socket.emit(event);
      expect(bridges.filter(({ destroyed }) => destroyed).length).toBeLessThanOrEqual(8);
      await Promise.all(bridges.map((bridge) => once(bridge, 'close')));
      expect(sockets.filter(({ destroyed }) => !destroyed)).toEqual([]);
    },
  );
});
