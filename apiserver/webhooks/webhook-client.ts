// Calls webhooks: JSON over HTTPS on connections that are kept. Each call has its own time and at most so many bytes of answer, and each
// webhook so many calls, new connections and large answers at a time: one that hangs, lies or never ends harms only who waits for it.
import type { IncomingMessage } from 'node:http';
import { request, type RequestOptions } from 'node:https';
import type { RequestHeaders } from '../kubeconfig/connection.js';
import type { Json } from '../object/kube-object.js';
import { noteLongAnswer } from '../object/long-answers.js';
import { answerBytesMax, checkBytes } from './answer-limits.js';
import { Lane } from './lane.js';
import { readAnswer } from './webhook-answer.js';
import { WebhookAgent, type Trust } from './webhook-agent.js';
import { goWords } from './webhook-error.js';
import { withEnds } from './with-ends.js';

export interface WebhookPlace extends Trust {
  /** As messages name it. */
  readonly url: string;
  /** Where it really is: that of a Service is one of its endpoints. */
  readonly address: { readonly host: string; readonly port: number };
  /** Beside those of every call. */
  readonly headers?: RequestHeaders;
  /** Of its answer, more than were asked; undefined: as many as a long list may have. */
  readonly valuesBeside?: number;
}

/** Longer ones are read one a turn of the event loop. */
const readAtOnceBytes = 64 * 1024;
const callsMax = 64;
/** Of users who have no other there, when it is busy with those of others. */
const callsBesideMax = 192;
/** More than this is read from a few at a time only. */
const largeAnswerBytes = 256 * 1024;
const largeAnswersMax = 4;
const webhooksMax = 256;

/**
 * As much of a call's time it may wait beforehand. Then it is made, although others are under way: a webhook may be one that is passed over
 * when it has not answered, and whoever keeps it busy would be.
 */
const waitPart = 1 / 2;
/** Of each byte that is sent: the request that it comes from, what was read of it, and the texts that were made on the way. */
const heldPerByte = 6;

interface Line {
  readonly agent: WebhookAgent;
  readonly calls: Lane;
  readonly largeAnswers: Lane;
}

export class WebhookClient {
  /** By where they lead and whom they trust; the one that was used last stands last. */
  readonly #lines = new Map<string, Line>();
  readonly #laterTurn: (bytes: number) => Promise<void>;
  readonly #linesMax: number;

  /** `linesMax`: more than these are kept only while somebody waits for an answer. */
  constructor(laterTurn: (bytes: number) => Promise<void>, linesMax = webhooksMax) {
    this.#laterTurn = laterTurn;
    this.#linesMax = linesMax;
  }

  /**
   * The answer's JSON. Rejects with an Error in Go's words, with the signal's reason, or with what isTurnedAway tells. `timeoutMs`: from
   * when the webhook is asked. `whom`: who waits for it; where many calls wait they take turns.
   */
  async call(
    place: WebhookPlace,
    body: string,
    timeoutMs: number,
    signal: AbortSignal,
    whom = '',
  ): Promise<Json> {
    const { host, port } = place.address;
    const url = new URL(place.url);
    const line = this.#lineOf(place);
    const bytes = Buffer.byteLength(body);
    const options = {
      method: 'POST',
      host,
      port,
      path: `${url.pathname}${url.search}`,
      headers: {
        Host: url.host,
        Accept: 'application/json, */*',
        'Content-Type': 'application/json',
        'Content-Length': bytes,
        'User-Agent': 'kube-apiserver-admission',
        ...place.headers,
      },
      agent: line.agent,
      whom,
    };
    const wait = { bytes: bytes * heldPerByte, patienceMs: timeoutMs * waitPart };
    await withEnds([signal], (ended) => line.calls.enter(ended, whom, wait));
    const deadline = new Deadline(timeoutMs);
    const [response, answer] = await withEnds([deadline.signal, signal], (ended) =>
      exchange(line, { ...options, signal: ended }, body, deadline),
    )
      .finally(() => {
        deadline.forget();
        line.calls.leave(whom);
      })
      .catch((error: unknown) => {
        const isBroken = error instanceof BrokenBody;
        const cause = isBroken ? error.cause : error;
        const why = deadline.signal.aborted
          ? 'context deadline exceeded'
          : goWords(cause, `${host}:${port}`);
        const what = isBroken
          ? 'unexpected error when reading response body. Please retry. Original error'
          : `Post ${JSON.stringify(place.url)}`;
        throw new Error(`${what}: ${why}`, { cause });
      });
    if (answer.length <= readAtOnceBytes)
      return readAnswer(response, answer, body, place.valuesBeside);
    await this.#laterTurn(answer.length);
    const read = readAnswer(response, answer, body, place.valuesBeside);
    noteLongAnswer(read);
    return read;
  }

  close(): void {
    for (const { agent } of this.#lines.values()) agent.destroy();
    this.#lines.clear();
  }

  #lineOf(place: WebhookPlace): Line {
    const { address, names, authorities, isTrusted, caller } = place;
    const id = JSON.stringify([address, names, authorities, isTrusted, caller?.certificate]);
    const line = this.#lines.get(id) ?? {
      agent: new WebhookAgent(place),
      calls: new Lane(callsMax, callsBesideMax),
      largeAnswers: new Lane(largeAnswersMax),
    };
    this.#lines.delete(id);
    this.#makeRoom();
    this.#lines.set(id, line);
    return line;
  }

  #makeRoom(): void {
    for (const [id, { agent, calls }] of this.#lines) {
      if (this.#lines.size < this.#linesMax) return;
      if (!calls.isEmpty) continue;
      agent.destroy();
      this.#lines.delete(id);
    }
  }
}

/** The answer began, and did not end; the cause says why. */
class BrokenBody extends Error {}

/** Of a call. It begins with the connection: until then it is this server that lets the webhook wait. */
class Deadline {
  readonly #over = new AbortController();
  readonly #ms: number;
  #timer: AbortSignal | undefined;

  constructor(ms: number) {
    this.#ms = ms;
  }

  get signal(): AbortSignal {
    return this.#over.signal;
  }

  /** Again: nothing happens. */
  begin(): void {
    if (this.#timer !== undefined) return;
    this.#timer = AbortSignal.timeout(this.#ms);
    this.#timer.addEventListener('abort', this.#expire, { once: true });
  }

  forget(): void {
    this.#timer?.removeEventListener('abort', this.#expire);
  }

  readonly #expire = (): void => {
    this.#over.abort(this.#timer?.reason);
  };
}

/** `whom`: the agent reads it. */
type Options = RequestOptions & { readonly signal: AbortSignal; readonly whom: string };

async function exchange(
  { largeAnswers }: Line,
  options: Options,
  body: string,
  deadline: Deadline,
): Promise<[IncomingMessage, Buffer]> {
  const response = await post(options, body, deadline);
  const bytesMax = answerBytesMax(Buffer.byteLength(body));
  return [response, await bytesOf(response, bytesMax, largeAnswers, options.signal)];
}

const post = (options: Options, body: string, deadline: Deadline): Promise<IncomingMessage> =>
  new Promise((resolve, reject) => {
    const sent = request(options, resolve);
    sent.once('socket', () => {
      deadline.begin();
    });
    // No other event tells that the answer was this one.
    sent.once('upgrade', (_response, socket) => {
      socket.destroy();
      reject(new Error('the webhook has switched to another protocol'));
    });
    sent.on('error', (error: NodeJS.ErrnoException) => {
      // The webhook closed a kept connection as it was used again: nobody has read this.
      if (sent.reusedSocket && error.code === 'ECONNRESET')
        post(options, body, deadline).then(resolve, reject);
      else reject(error);
    });
    sent.end(body);
  });

async function bytesOf(
  response: IncomingMessage,
  bytesMax: number,
  largeAnswers: Lane,
  signal: AbortSignal,
): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let size = 0;
  let isLarge = false;
  try {
    for await (const chunk of response as AsyncIterable<Buffer>) {
      // as: it has no encoding
      size += chunk.length;
      checkBytes(size, bytesMax);
      if (size > largeAnswerBytes && !isLarge) {
        await largeAnswers.enter(signal);
        isLarge = true;
      }
      chunks.push(chunk);
    }
  } catch (error) {
    throw new BrokenBody('', { cause: error });
  } finally {
    if (isLarge) largeAnswers.leave();
  }
  return Buffer.concat(chunks);
}
