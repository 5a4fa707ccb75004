// Backpressure for responses to slow clients.
import type { Writable } from 'node:stream';

const ends = ['drain', 'error', 'close'] as const;

/**
 * Resolves when the response drains or the client disconnects. It never rejects, although an HTTP/2
 * stream reports a disconnect as an error.
 */
export async function drained(response: Writable): Promise<void> {
  if (response.destroyed) return;
  await new Promise<void>((resolve) => {
    const end = (): void => {
      for (const event of ends) response.off(event, end);
      resolve();
    };
    for (const event of ends) response.on(event, end);
  });
}
