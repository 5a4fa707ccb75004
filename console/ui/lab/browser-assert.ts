// node:assert/strict for a browser. It is the only module of Node.js that the Raft core imports.

function assert(value: unknown, message = 'assertion failed'): asserts value {
  if (!value) throw new Error(message);
}

assert.ok = assert;

assert.fail = (message?: string): void => {
  assert(false, message);
};

assert.equal = (actual: unknown, expected: unknown, message?: string): void => {
  assert(Object.is(actual, expected), message);
};

export default assert;
