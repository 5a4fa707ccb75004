import { once } from 'node:events';
import { Channel, iterate, type Sink } from '../../playground/cluster/channel.ts';
import { StoreError } from '../../store/errors.ts';

/** Returns the calling side of a channel to these functions. */
function connect(functions: object) {
  const deliverTo = (side: () => Channel<never>) => (message) => {
    const copy = structuredClone(message);
    void Promise.resolve().then(() => side().receive(copy));
  };
  const toRemote = deliverTo(() => remote);
  const toCaller = deliverTo(() => caller);
  const caller = new Channel<never>(toRemote, {});
  const remote = new Channel<never>(toCaller, functions);
  return caller;
}

describe('Channel', () => {
  it('keeps the code of a StoreError', async () => {
    const channel = connect({ range: () => Promise.reject(new StoreError('compacted')) });
    await expect(channel.call('range')).rejects.toMatchObject({ code: 'compacted' });
  });

  it('rejects pending and later calls when it is closed', async () => {
    const channel = connect({ wait: () => new Promise(() => undefined) });
    const pending = channel.call('wait');
    channel.close(new Error('killed'));
    await expect(pending).rejects.toThrow('killed');
    await expect(channel.call('wait')).rejects.toThrow('killed');
  });

  it('sends only the bytes of a view, not its whole buffer', async () => {
    const channel = connect({ measure: ({ entries }) => entries[0].buffer.byteLength });
    const entries = [new Uint8Array(65_536).subarray(8, 12)];
    expect(await channel.call('measure', { entries })).toBe(4);
  });
});

describe('iterate', () => {
  it('yields the items that came before a failure, and then throws', async () => {
    const channel = connect({
      count({ push }: Sink<number>) {
        push(1);
        push(2);
        throw new Error('failed');
      },
    });
    const items = iterate((sink) => channel.stream('count', sink), new AbortController().signal);
    expect([(await items.next()).value, (await items.next()).value]).toEqual([1, 2]);
    await expect(items.next()).rejects.toThrow('failed');
  });

  it("aborts the producer's signal when the caller stops iterating", async () => {
    let aborted: Promise<unknown[]>;
    const channel = connect({
      watch({ push, signal }: Sink<number>) {
        push(1);
        return (aborted = once(signal, 'abort'));
      },
    });
    const items = iterate((sink) => channel.stream('watch', sink), new AbortController().signal);
    await items.next();
    await items.return();
    expect(await aborted!).toMatchObject([{ type: 'abort' }]);
  });
});
