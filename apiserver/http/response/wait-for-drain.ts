// Waiting for a slow reader.
import type { Writable } from 'node:stream';

const ends = ['drain', 'error', 'close'] as const;

/** Resolves when the response can take more, or when the client has gone. Never rejects: a stream of HTTP/2 has an error then. */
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
