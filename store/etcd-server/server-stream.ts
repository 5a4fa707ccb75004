// Runs a server-streaming method as an async generator of its responses.
import type { PartialMessage } from './codec.ts';
import type { ResponseStream, StreamListener } from './handler-types.ts';

/**
 * Sends what `respond` yields, and then ends the stream. The generator is resumed only when the
 * client can take another message, and it is closed when the stream is.
 */
export function streamResponses<Request, Response>(
  out: ResponseStream<Response>,
  respond: (request: Request) => AsyncIterable<PartialMessage<Response> | Buffer>,
): StreamListener<Request> {
  const state = { isClosed: false, resume: (): void => undefined };
  const run = async (request: Request): Promise<void> => {
    for await (const response of respond(request)) {
      if (!state.isClosed && !out.send(response))
        await new Promise<void>((resolve) => {
          state.resume = resolve;
        });
      if (state.isClosed) return;
    }
    out.end();
  };
  return {
    message(request) {
      run(request).catch((error: unknown) => {
        out.end(error);
      });
    },
    drained() {
      state.resume();
    },
    closed() {
      state.isClosed = true;
      state.resume();
    },
  };
}
