// cutUnread: who takes nothing of an answer for long gives its room to others. One that has been read may be followed by silence.

/**
 * Node notices it after up to twice as long. The system has megabytes in its buffers for a slow client, and takes more only when a third of
 * them has been read: at 20 KB/s that is once a minute.
 */
export const unreadMsDefault = 60_000;

/** A stream of HTTP/2, or a response of either version. */
interface Answer {
  readonly writableLength: number;
  setTimeout(afterMs: number): unknown;
  on(event: 'timeout', listener: () => void): unknown;
}

export function cutUnread(answer: Answer, afterMs: number, cut: () => void): void {
  answer.setTimeout(afterMs);
  // A listener given to setTimeout would hear of the first silence alone, and a watch has many.
  answer.on('timeout', () => {
    if (answer.writableLength > 0) cut();
  });
}
