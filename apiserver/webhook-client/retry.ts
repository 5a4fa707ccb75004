// Calls a webhook that all requests depend on, retrying transient failures with exponential
// backoff.
import { pause, type Clock } from '../../store/index.js';
import type { Json } from '../apimachinery/kube-object.js';
import type { WebhookClient, WebhookPlace } from './webhook-client.js';

/** The outcome of one attempt. */
export type CallResult = 'success' | 'canceled' | 'timeout' | 'error';

export interface Patience {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** The key under which the call is fair-queued. */
  readonly whom?: string;
  /** The timeout of each attempt. */
  readonly timeoutMs: number;
  /** The delay before the first retry. */
  readonly pauseMs?: number;
  readonly called?: (result: CallResult, seconds: number) => void;
  /** Called when the call fails and will not be retried. */
  readonly gaveUp?: (result: CallResult) => void;
}

const triesMax = 5;
const growth = 1.5;

/** Rejects with the error of the last attempt. */
export async function callPatiently(
  client: WebhookClient,
  place: WebhookPlace,
  body: string,
  { clock, signal, whom, timeoutMs, pauseMs = 500, called, gaveUp }: Patience,
): Promise<Json> {
  for (let tries = 1; ; tries++) {
    const startMs = clock.monotonic();
    const tell = (result: CallResult): void => {
      called?.(result, (clock.monotonic() - startMs) / 1000);
    };
    try {
      const answer = await client.call(place, body, timeoutMs, signal, whom);
      tell('success');
      return answer;
    } catch (error) {
      const result = resultOf(error, signal);
      tell(result);
      if (tries === triesMax || signal.aborted || !isWorthAnother(error)) {
        gaveUp?.(result);
        throw error;
      }
    }
    await pause(clock, pauseMs * growth ** (tries - 1), signal);
  }
}

function resultOf(error: unknown, signal: AbortSignal): CallResult {
  if (signal.aborted) return 'canceled';
  return error instanceof Error && error.message.endsWith('context deadline exceeded')
    ? 'timeout'
    : 'error';
}

/** Like Kubernetes' client, retries after a broken connection or a busy or failing server. */
const isWorthAnother = (error: unknown): boolean =>
  error instanceof Error &&
  /connection reset by peer|EOF$|an error on the server|too many requests|time allotted/.test(
    error.message,
  );
