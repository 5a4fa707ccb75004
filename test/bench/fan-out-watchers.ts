// The watchers of the case `fan-out`. They run in a worker thread, so that they do not delay the
// writer's client. The worker posts a message when all are open, and then the sampled delays of
// each phase when every watcher has all of its events.
import { parentPort, workerData } from 'node:worker_threads';
import { repeat } from './client.js';
import { Http2Client, type Endpoint } from './http2-client.js';

export interface WatchersOptions {
  readonly endpoint: Endpoint;
  readonly path: string;
  readonly watcherCount: number;
  readonly writesByPhase: readonly number[];
}

const watchersPerSample = 20;
const newline = 0x0a;

const { endpoint, path, watcherCount, writesByPhase }: WatchersOptions = workerData;
const delaysMs: number[] = [];
let phase = 0;
let eventCount = 0;

function onData(chunk: Buffer, isSampled: boolean): void {
  if (isSampled) {
    for (const [, sentAtMs] of chunk.toString().matchAll(/"sentAtMs":"(\d+)"/g))
      delaysMs.push(Date.now() - Number(sentAtMs));
  }
  for (let at = chunk.indexOf(newline); at >= 0; at = chunk.indexOf(newline, at + 1)) eventCount++;
  if (eventCount < watcherCount * writesByPhase[phase]!) return;
  eventCount = 0;
  phase++;
  parentPort!.postMessage(delaysMs.splice(0));
}

await repeat(watcherCount, 10, async (index) => {
  const stream = await new Http2Client(endpoint).watch(path);
  stream.on('data', (chunk: Buffer) => onData(chunk, index % watchersPerSample === 0));
  stream.on('close', () => {
    throw new Error('the server ended a watch');
  });
});
parentPort!.postMessage('open');
