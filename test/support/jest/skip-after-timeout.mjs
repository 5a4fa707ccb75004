// Skips the rest of a file once one of its tests has timed out. That test may still be using the
// file's servers, and the later ones would often wait for the same thing until their own timeouts.

/** Returns a handler of jest-circus events for one file. */
export function skipAfterTimeout() {
  let hasTimedOut = false;
  return ({ name, test, error }) => {
    if (name === 'test_start' && hasTimedOut) test.mode = 'skip';
    // jest-circus reports a timeout as a string.
    if (name === 'test_fn_failure' && typeof error === 'string')
      hasTimedOut ||= error.startsWith('Exceeded timeout');
  };
}
