// Serves /debug/trace?seconds=N, which streams a Perfetto trace of all requests in the next N
// seconds. Recording stops when the client disconnects. If the trace gets too large or the client
// reads too slowly, it ends early as a valid file.
import { badRequest } from '../apiserver/apimachinery/api-error.ts';
import type { RequestContext, Output, Reply } from '../apiserver/http/request-context.ts';
import { PerfettoFile } from './perfetto.ts';
import { Recorder, type RecorderSource } from './recorder.ts';

const defaultSeconds = 5;
const maxSeconds = 300;
const defaultLimits = { maxBytes: 256 << 20, maxUnreadBytes: 8 << 20 };

export function debugTrace(
  context: RequestContext,
  source: RecorderSource,
  limits = defaultLimits,
): Reply {
  const text = context.query.get('seconds') ?? String(defaultSeconds);
  const seconds = /^\d{1,3}$/.test(text) ? Number(text) : 0;
  if (seconds < 1 || seconds > maxSeconds)
    throw badRequest(`seconds must be a whole number from 1 to ${maxSeconds}, not ${text}`);
  return {
    type: 'stream',
    code: 200,
    contentType: 'application/json',
    writeBody: (output) => {
      record(output, source, seconds * 1000, limits);
    },
  };
}

function record(
  output: Output,
  source: RecorderSource,
  durationMs: number,
  { maxBytes, maxUnreadBytes }: typeof defaultLimits,
): void {
  const { clock } = source;
  const file = new PerfettoFile();
  let bytes = 0;
  let unreadBytes = 0;
  const write = (text: string): void => {
    if (text === '') return;
    const chunk = Buffer.from(text);
    bytes += chunk.length;
    output.write(chunk);
    if (unreadBytes === 0)
      void output.drained().then(() => {
        unreadBytes = 0;
      });
    unreadBytes += chunk.length;
  };
  // Stopping the recorder flushes its last events, which must not end the trace a second time.
  let isEnding = false;
  const end = (): void => {
    isEnding = true;
    stop();
    write(file.end(clock.now()));
    output.end();
  };
  const recorder = new Recorder(
    source,
    (events) => {
      write(file.add(events));
      if (!isEnding && (bytes > maxBytes || unreadBytes > maxUnreadBytes)) end();
    },
    () => true,
  );
  const cancel = clock.after(durationMs, end);
  const stop = (): void => {
    cancel();
    recorder.stop();
  };
  output.onClose(stop);
}
