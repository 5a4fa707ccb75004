// A TCP relay on loopback in front of a kubeconfig's server, which breaks chosen connections.
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { onTestFinished } from '../cleanup.ts';

/** `cut` closes a connection in order, `reset` sends RST, and `stall` drops all further data. */
export const relayFaults = ['cut', 'reset', 'stall'];

export class Relay {
  /** The kubeconfig that was given, with the relay as its server. */
  kubeconfig;
  /** May return `{ fault, afterChunks }` to break a new connection after that many chunks. */
  planFault = () => undefined;
  /** The bytes that the server has sent. */
  receivedBytes = 0;
  readonly #connections = new Set();

  static async open(kubeconfig) {
    const [address, port] = /127\.0\.0\.1:(\d+)/.exec(kubeconfig);
    const relay = new Relay();
    const server = createServer({ noDelay: true }, (near) => relay.#join(near, Number(port)));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    relay.kubeconfig = kubeconfig.replace(address, `127.0.0.1:${server.address().port}`);
    onTestFinished(() => {
      server.close();
      relay.breakAll('reset');
    });
    return relay;
  }

  breakAll(fault) {
    for (const breakWith of this.#connections) breakWith(fault);
  }

  #join(near, port) {
    const far = connect({ port, host: '127.0.0.1', noDelay: true });
    const plan = this.planFault();
    let isBroken = false;
    let chunks = 0;
    const breakWith = (fault) => {
      isBroken = true;
      far.destroy();
      if (fault === 'stall' || near.writableEnded) return;
      if (fault === 'cut') near.end();
      else near.resetAndDestroy();
    };
    this.#connections.add(breakWith);
    near.once('close', () => {
      this.#connections.delete(breakWith);
      far.destroy();
    });
    far.once('close', () => isBroken || breakWith('cut'));
    far.on('data', (bytes) => (this.receivedBytes += bytes.length));
    for (const [from, to] of [
      [near, far],
      [far, near],
    ]) {
      from.on('error', () => undefined);
      from.on('data', (bytes) => {
        if (isBroken) return;
        to.write(bytes);
        if (++chunks === plan?.afterChunks) breakWith(plan.fault);
      });
    }
    if (plan?.afterChunks === 0) breakWith(plan.fault);
  }
}
