// The watchers of the case `fan-out`. They run in a worker thread, so that they do not delay the
// writer's client. The worker posts a message when all are open, and then the sampled delays of
// each run when every watcher has all of its events.
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { parentPort, workerData } from 'node:worker_threads';
import { repeat } from './client.ts';
import { Http2Client, type Endpoint } from './http2-client.ts';

export interface WatchersOptions {
  readonly endpoint: Endpoint;
  /** It ends with the resourceVersion. */
  readonly path: string;
  readonly watcherCount: number;
  readonly writesByRun: readonly number[];
}

const watchersPerSample = 20;
const newline = 0x0a;

const { endpoint, path, watcherCount, writesByRun }: WatchersOptions = workerData;
const delaysMs: number[] = [];
let run = 0;
let eventCount = 0;

function onData(chunk: Buffer, isSampled: boolean): void {
  if (isSampled) {
    for (const [, sentAtMs] of chunk.toString().matchAll(/"sentAtMs":"(\d+)"/g))
      delaysMs.push(Date.now() - Number(sentAtMs));
  }
  for (let at = chunk.indexOf(newline); at >= 0; at = chunk.indexOf(newline, at + 1)) eventCount++;
  if (eventCount < watcherCount * writesByRun[run]!) return;
  eventCount = 0;
  run++;
  parentPort!.postMessage(delaysMs.splice(0));
}

/** Throws if a stream skips, repeats or reorders a version of the ConfigMap. */
function checkOrder(stream: Readable): void {
  let expected: number | undefined;
  createInterface({ input: stream }).on('line', (line) => {
    const version = Number(/"version":"(\d+)"/.exec(line)?.[1]);
    if (version !== (expected ?? version)) throw new Error(`expected version ${expected}: ${line}`);
    expected = version + 1;
  });
}

async function openWatch(client: Http2Client, from: string, isSampled: boolean): Promise<void> {
  const stream = await client.watch(from);
  if (isSampled) checkOrder(stream);
  const lastChunks: Buffer[] = [];
  stream.on('data', (chunk: Buffer) => {
    if (lastChunks.push(chunk) > 3) lastChunks.shift();
    onData(chunk, isSampled);
  });
  // kube-apiserver ends a watch that falls behind, and expects the client to resume it.
  stream.on('close', () => {
    const tail = lastChunks.join('');
    if (tail.includes('{"type":"ERROR"')) throw new Error(`${from}: ${tail.slice(-500)}`);
    const version = [...tail.matchAll(/"resourceVersion":"(\d+)"/g)].at(-1)?.[1];
    void openWatch(client, version ? from.replace(/\d+$/, version) : from, isSampled);
  });
}

await repeat(watcherCount, 10, (index) =>
  openWatch(new Http2Client(endpoint), path, index % watchersPerSample === 0),
);
parentPort!.postMessage('open');
