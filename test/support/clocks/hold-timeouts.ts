import { onTestFinished } from '../cleanup.ts';

/**
 * Keeps each `AbortSignal.timeout` of at least `minMs` from expiring during the test. Calls to
 * webhooks use those, and not the server's clock.
 */
export function holdTimeouts(minMs) {
  const timeout = AbortSignal.timeout.bind(AbortSignal);
  const spy = jest
    .spyOn(AbortSignal, 'timeout')
    .mockImplementation((ms) => (ms < minMs ? timeout(ms) : new AbortController().signal));
  onTestFinished(() => spy.mockRestore());
}
