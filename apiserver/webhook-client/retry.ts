// Calls a webhook that all requests depend on, retrying transient failures with exponential
// backoff.
import { sleep, type Clock } from '../../runtime/time/clock.ts';
import type { Json } from '../apimachinery/kube-object.ts';
import type { WebhookClient, WebhookEndpoint } from './webhook-client.ts';

export type CallResult = 'success' | 'canceled' | 'timeout' | 'error';

export interface RetryOptions {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** The key under which the call is fair-queued. */
  readonly fairnessKey?: string;
  /** The timeout of each attempt. */
  readonly timeoutMs: number;
  readonly initialDelayMs?: number;
  readonly onAttempt?: (result: CallResult, seconds: number) => void;
  /** Called when the call fails and will not be retried. */
  readonly onGiveUp?: (result: CallResult) => void;
}

const maxAttempts = 5;
const backoffFactor = 1.5;

/** Rejects with the error of the last attempt. */
export async function callWithRetry(
  client: WebhookClient,
  endpoint: WebhookEndpoint,
  body: string,
  options: RetryOptions,
): Promise<Json> {
  const { clock, signal, fairnessKey, timeoutMs, initialDelayMs = 500 } = options;
  for (let attempt = 1; ; attempt++) {
    const startMs = clock.monotonic();
    const report = (result: CallResult): void => {
      options.onAttempt?.(result, (clock.monotonic() - startMs) / 1000);
    };
    try {
      const response = await client.call(endpoint, body, timeoutMs, signal, fairnessKey);
      report('success');
      return response;
    } catch (error) {
      const result = resultOf(error, signal);
      report(result);
      if (attempt === maxAttempts || signal.aborted || !isRetryable(error)) {
        options.onGiveUp?.(result);
        throw error;
      }
    }
    await sleep(clock, initialDelayMs * backoffFactor ** (attempt - 1), signal);
  }
}

function resultOf(error: unknown, signal: AbortSignal): CallResult {
  if (signal.aborted) return 'canceled';
  return error instanceof Error && error.message.endsWith('context deadline exceeded')
    ? 'timeout'
    : 'error';
}

/** Like Kubernetes' client, retries after a broken connection or a busy or failing server. */
const isRetryable = (error: unknown): boolean =>
  error instanceof Error &&
  /connection reset by peer|EOF$|an error on the server|too many requests|time allotted/.test(
    error.message,
  );
