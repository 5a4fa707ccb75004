// Backpressure for responses to slow clients.
import type { Writable } from 'node:stream';

const wakeEvents = ['drain', 'error', 'close'] as const;

/**
 * Resolves when the response drains or the client disconnects. It never rejects, although an HTTP/2
 * stream reports a disconnect as an error.
 */
export async function waitForDrain(response: Writable): Promise<void> {
  if (response.destroyed) return;
  await new Promise<void>((resolve) => {
    const wake = (): void => {
      for (const event of wakeEvents) response.off(event, wake);
      resolve();
    };
    for (const event of wakeEvents) response.on(event, wake);
  });
}
