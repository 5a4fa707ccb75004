// The errors that informers and controllers report.
import { ApiError } from '../../apiserver/apimachinery/api-error.ts';
import { describeFailure } from '../describe-failure.ts';

/** Prefixes the message with what failed. An ApiError keeps its code, reason and details. */
export function inContext(context: string, cause: unknown, advice = ''): Error {
  const message = `${context}: ${describeFailure(cause, 'the server').line}${advice}`;
  if (!(cause instanceof ApiError)) return new Error(message, { cause });
  const { code, reason, details } = cause;
  return new ApiError(code, reason, message, { ...(details && { details }), cause });
}

/** The default `onError`. A mistake in the caller's code also gets its stack trace. */
export function printError({ message, cause }: Error): void {
  const isBug = cause instanceof TypeError || cause instanceof ReferenceError;
  console.error(isBug ? `${message}\n${cause.stack ?? ''}` : message);
}
