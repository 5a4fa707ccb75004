// Tests waiting for a response stream to drain or close.
import { Writable } from 'node:stream';
import { waitForDrain } from '../../../../apiserver/http/response/util.ts';

it('resolves when the client disconnects with an error', async () => {
  const response = new Writable({ write: () => undefined });
  response.on('error', () => undefined);
  response.write('nobody reads this');
  const waiting = waitForDrain(response);
  response.destroy(new Error('read ECONNRESET'));
  await expect(waiting).resolves.toBeUndefined();
  expect(response.listenerCount('close')).toBe(0);
});

it('resolves when the stream drains', async () => {
  let take = (): void => undefined;
  const response = new Writable({
    highWaterMark: 1,
    write(_, __, done) {
      take = done;
    },
  });
  response.write('some');
  const waiting = waitForDrain(response);
  take();
  await expect(waiting).resolves.toBeUndefined();
  expect(response.listenerCount('drain')).toBe(0);
});
