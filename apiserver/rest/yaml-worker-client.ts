// Parses large YAML bodies in a worker thread (yaml-worker.ts), because js-yaml is synchronous and
// takes up to 600 ms per megabyte. The worker returns JSON, which parses ten times faster.
import { Worker } from 'node:worker_threads';
import { badRequest } from '../apimachinery/api-error.js';
import { parseJson } from '../apimachinery/json/json.js';
import { askerOf } from '../apimachinery/user-info.js';
import { parseJsonInYaml } from '../apimachinery/yaml/yaml.js';
import type { Decoded } from '../schema/decode.js';
import { Lane } from '../webhook-client/concurrency-limiter.js';
import { bundlePath } from '../paths.js';
import type { RestCall } from './rest-request.js';
import { refuseUnstorableText } from './size-limits.js';

/** Smaller bodies parse in at most 40 ms, and starting a worker blocks the loop for about 5 ms. */
const longBytes = 64 * 1024;

export interface YamlQuestion {
  readonly bytes: Uint8Array;
  /** The `kind` argument of decodeValue. */
  readonly kind: string;
}

export type YamlAnswer =
  { readonly json: string; readonly duplicates: string[] } | { readonly refusal: string };

/** One worker per process, because parsing one body can use hundreds of megabytes. */
const lane = new Lane(1);

type Sent = Pick<RestCall, 'body' | 'signal' | 'user'>;

/**
 * Parses YAML as decodeValue does, serving users round-robin. Returns undefined for a small body,
 * which the caller should parse inline. Rejects with the signal's reason if it aborts first.
 */
export function readLongYaml(sent: Sent, kind = ''): Promise<Decoded> | undefined {
  if (sent.body.length <= longBytes) return undefined;
  // kubectl sends apply configurations as JSON.
  const value = parseJsonInYaml(new TextDecoder().decode(sent.body));
  if (value !== undefined) return Promise.resolve({ value, duplicates: [] });
  return readInThread(sent, kind);
}

async function readInThread({ body, signal, user }: Sent, kind: string): Promise<Decoded> {
  const whom = askerOf(user);
  await lane.enter(signal, whom);
  try {
    const answer = await askThread({ bytes: new Uint8Array(body), kind });
    if ('refusal' in answer) throw badRequest(answer.refusal);
    // Check the size again, because `{a,b}` is more than twice as long in JSON.
    refuseUnstorableText(Buffer.from(answer.json), 'application/json');
    return { value: parseJson(answer.json), duplicates: answer.duplicates };
  } finally {
    lane.leave(whom);
  }
}

const heapMegabytesMax = 1024;

const askThread = (question: YamlQuestion): Promise<YamlAnswer> =>
  new Promise((resolve, reject) => {
    const thread = new Worker(bundlePath('yaml-thread.js'), {
      workerData: question,
      execArgv: [],
      resourceLimits: { maxOldGenerationSizeMb: heapMegabytesMax },
    });
    thread.once('message', resolve);
    thread.once('error', reject);
    thread.once('exit', () => {
      reject(new Error('the YAML worker exited without a result'));
    });
  });
