// Serves /debug/trace?seconds=N, which streams a Perfetto trace of all requests in the next N
// seconds. Recording stops when the client disconnects. If the trace gets too large or the client
// reads too slowly, it ends early as a valid file.
import { badRequest } from '../apimachinery/api-error.js';
import type { Call, Output, Reply } from '../http/request-context.js';
import { PerfettoFile } from './perfetto.js';
import { Recorder, type Recorded } from './recorder.js';

const secondsDefault = 5;
const secondsMax = 300;
const limitsDefault = { bytesMax: 256 << 20, unreadBytesMax: 8 << 20 };

export function debugTrace(call: Call, recorded: Recorded, limits = limitsDefault): Reply {
  const text = call.query.get('seconds') ?? String(secondsDefault);
  const seconds = /^\d{1,3}$/.test(text) ? Number(text) : 0;
  if (seconds < 1 || seconds > secondsMax)
    throw badRequest(`seconds must be a whole number from 1 to ${secondsMax}, not ${text}`);
  return {
    type: 'stream',
    code: 200,
    contentType: 'application/json',
    start: (output) => {
      record(output, recorded, seconds * 1000, limits);
    },
  };
}

function record(
  output: Output,
  recorded: Recorded,
  forMs: number,
  { bytesMax, unreadBytesMax }: typeof limitsDefault,
): void {
  const { clock } = recorded;
  const file = new PerfettoFile();
  let bytes = 0;
  let unreadBytes = 0;
  const write = (text: string): void => {
    if (text === '') return;
    const piece = Buffer.from(text);
    bytes += piece.length;
    output.write(piece);
    if (unreadBytes === 0)
      void output.drained().then(() => {
        unreadBytes = 0;
      });
    unreadBytes += piece.length;
  };
  let isEnding = false;
  const end = (): void => {
    isEnding = true;
    stop();
    write(file.end(clock.now()));
    output.end();
  };
  const recorder = new Recorder(
    recorded,
    (facts) => {
      write(file.add(facts));
      if (!isEnding && (bytes > bytesMax || unreadBytes > unreadBytesMax)) end();
    },
    () => true,
  );
  const cancel = clock.after(forMs, end);
  const stop = (): void => {
    cancel();
    recorder.stop();
  };
  output.onClose(stop);
}
