// Parses large YAML bodies in a worker thread (yaml-worker.ts), because js-yaml is synchronous and
// takes up to 600 ms per megabyte. The worker returns JSON, which parses ten times faster.
import { Worker } from 'node:worker_threads';
import { decodeUtf8 } from '../../runtime/text/utf8.ts';
import { badRequest, tooManyRequests } from '../apimachinery/api-error.ts';
import { parseJson } from '../apimachinery/json/json.ts';
import { fairnessKey } from '../apimachinery/user-info.ts';
import { parseJsonInYaml } from '../apimachinery/yaml/yaml.ts';
import type { Decoded } from '../schema/decode.ts';
import { ConcurrencyLimiter } from '../../runtime/concurrency/concurrency-limiter.ts';
import { bundlePath } from '../paths.ts';
import type { RestRequest } from './rest-request.ts';
import { rejectOversizedBody } from './size-limits.ts';

/** Smaller bodies parse in at most 40 ms, and starting a worker blocks the loop for about 5 ms. */
const maxInlineBytes = 64 * 1024;

export interface YamlWorkerRequest {
  readonly bytes: Uint8Array;
  /** The `kind` argument of decodeValue. */
  readonly kind: string;
}

export type YamlWorkerResponse =
  | { readonly json: string; readonly duplicates: string[] }
  | { readonly refusal: string };

/** One worker per process, because parsing one body can use hundreds of megabytes. */
const limiter = new ConcurrencyLimiter({
  maxActive: 1,
  queueFullError: () => tooManyRequests('too many large YAML requests are queued', 1),
});

type YamlSource = Pick<RestRequest, 'body' | 'signal' | 'user'>;

/**
 * Parses YAML as decodeValue does, serving users round-robin. Returns undefined for a small body,
 * which the caller should parse inline. Rejects with the signal's reason if it aborts first.
 */
export function parseLargeYaml(source: YamlSource, kind = ''): Promise<Decoded> | undefined {
  if (source.body.length <= maxInlineBytes) return undefined;
  // kubectl sends apply configurations as JSON.
  const value = parseJsonInYaml(decodeUtf8(source.body));
  if (value !== undefined) return Promise.resolve({ value, duplicates: [] });
  return readInThread(source, kind);
}

async function readInThread({ body, signal, user }: YamlSource, kind: string): Promise<Decoded> {
  const client = fairnessKey(user);
  await limiter.acquire({ signal, key: client });
  try {
    const response = await runWorker({ bytes: new Uint8Array(body), kind });
    if ('refusal' in response) throw badRequest(response.refusal);
    // Check the size again, because `{a,b}` is more than twice as long in JSON.
    rejectOversizedBody(Buffer.from(response.json), 'application/json');
    return { value: parseJson(response.json), duplicates: response.duplicates };
  } finally {
    limiter.release(client);
  }
}

const maxHeapMegabytes = 1024;

const runWorker = (request: YamlWorkerRequest): Promise<YamlWorkerResponse> =>
  new Promise((resolve, reject) => {
    const thread = new Worker(bundlePath('yaml-thread.js'), {
      workerData: request,
      execArgv: [],
      resourceLimits: { maxOldGenerationSizeMb: maxHeapMegabytes },
    });
    thread.once('message', resolve);
    thread.once('error', reject);
    thread.once('exit', () => {
      reject(new Error('the YAML worker exited without a result'));
    });
  });
