// Long YAML is read in a thread of its own: js-yaml reads a text as a whole, and one of a megabyte takes up to 600 ms. What comes
// back is JSON, which takes a tenth of that. yaml-worker.ts is the other end.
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

/** Less takes up to 40 ms, and a thread some 5 ms of everybody's time. */
const longBytes = 64 * 1024;

export interface YamlQuestion {
  readonly bytes: Uint8Array;
  /** As decodeValue has it. */
  readonly kind: string;
}

export type YamlAnswer =
  { readonly json: string; readonly duplicates: string[] } | { readonly refusal: string };

/** One for the process, as its memory: a text takes some hundred megabytes while it is read. */
const lane = new Lane(1);

type Sent = Pick<RestCall, 'body' | 'signal' | 'user'>;

/**
 * As decodeValue reads YAML. Undefined: it is short, and quickly read here. Users take turns. Rejects with the signal's reason if that
 * comes first.
 */
export function readLongYaml(sent: Sent, kind = ''): Promise<Decoded> | undefined {
  if (sent.body.length <= longBytes) return undefined;
  // What kubectl applies is JSON.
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
    // `{a,b}` is more than twice as long in JSON.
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
      reject(new Error('the thread that reads YAML ended without an answer'));
    });
  });
