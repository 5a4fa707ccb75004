// Aborts a response that the client has stopped reading, to free its memory. An idle stream with no
// buffered data is not affected.

/**
 * Node may take twice this long to detect the timeout. The kernel buffers megabytes for a slow
 * client and accepts more only after a third has been read, which is once a minute at 20 KB/s.
 */
export const defaultSlowReaderTimeoutMs = 60_000;

/** An HTTP/2 stream, or an HTTP/1 or HTTP/2 response. */
interface TimedWritable {
  readonly writableLength: number;
  setTimeout(afterMs: number): unknown;
  on(event: 'timeout', listener: () => void): unknown;
}

export function abortOnSlowReader(
  response: TimedWritable,
  afterMs: number,
  abort: () => void,
): void {
  response.setTimeout(afterMs);
  // A listener passed to setTimeout would fire only once, and a watch goes idle many times.
  response.on('timeout', () => {
    if (response.writableLength > 0) abort();
  });
}
