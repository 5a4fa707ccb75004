import { ApiError } from '../../../client/index.ts';
import { inContext, printError } from '../../../client/list-watch/errors.ts';
import { onTestFinished } from '../../support/cleanup.ts';

it('inContext keeps the code, reason and details of an ApiError', () => {
  const details = { retryAfterSeconds: 3 };
  const cause = new ApiError(429, 'TooManyRequests', 'busy', { details });
  const error = inContext('cannot list', cause);
  expect(error).toMatchObject({ code: 429, reason: 'TooManyRequests', details });
  expect(error.cause).toBe(cause);
});

it.each([
  [new TypeError('bug'), true],
  [new ReferenceError('bug'), true],
  [new Error('outage'), false],
])('printError adds the stack of %p only if it is a mistake in the code', (cause, hasStack) => {
  const print = jest.spyOn(console, 'error').mockImplementation(() => undefined);
  onTestFinished(() => print.mockRestore());
  const error = inContext('onEvent failed', cause);
  printError(error);
  expect(print.mock.calls).toEqual([[error.message + (hasStack ? `\n${cause.stack}` : '')]]);
});
