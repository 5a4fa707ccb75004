// node:assert/strict for a browser.

function assert(value: unknown, message = 'assertion failed'): asserts value {
  if (!value) throw new Error(message);
}

export default Object.assign(assert, {
  ok: assert,
  fail: (message?: string): void => {
    assert(false, message);
  },
  equal: (actual: unknown, expected: unknown, message?: string): void => {
    assert(Object.is(actual, expected), message);
  },
});
