// Fails each test that would pass without an assertion. expect.hasAssertions() is not enough: it
// counts the assertions of hooks, and concurrent tests share its counter.

/** Returns a handler of jest-circus events. */
export function requireAssertions(expect) {
  const state = expect.getState();
  const testsWithAssertions = new WeakSet();
  let lastStarted;
  let calls = 0;

  // Each matcher increments this counter, and Jest resets it after each test.
  Object.defineProperty(state, 'assertionCalls', {
    get: () => calls,
    set(value) {
      calls = value;
      // The asynchronous context tells concurrent tests apart. It is not used for the others,
      // because a callback of a shared server has the context in which the server started.
      const test = lastStarted?.concurrent ? state.currentTestIdentity() : lastStarted;
      if (value > 0 && test) testsWithAssertions.add(test);
    },
  });

  return ({ name, test }) => {
    if (name === 'test_fn_start') lastStarted = test;
    if (name !== 'test_fn_success' || testsWithAssertions.has(test)) return;
    // This error has the stack of the test's declaration.
    test.asyncError.message = 'The test made no assertion. Check a result with expect().';
    test.errors.push(test.asyncError);
  };
}
