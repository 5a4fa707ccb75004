// Rows of `||` and `&&`, which may be as long as an expression can be.
import { expect, it } from '@jest/globals';
import { types } from '../../../apiserver/cel/checker/types.js';
import { compile, evaluate } from '../../../apiserver/cel/environment.js';

function resultOf(text: string): unknown {
  const steps = evaluate(compile(text, { variables: { b: types.bool } }).begin({ b: false }));
  for (;;) {
    const { done, value } = steps.next();
    if (done === true) return value === 'over budget' ? value : value.result;
  }
}

it.each([
  ['tens of thousands of terms', `${'b||'.repeat(33_000)}true`, true],
  ['the other operator', `!(${'!b&&'.repeat(24_000)}b)`, true],
  ['one that is certain, after a failure', '1 / 0 == 1 || b || true', true],
  ['brackets', '(b || true) && (true && (b || !b))', true],
  ['&& within ||', 'true || b && b', true],
])('%s', (_, text, result) => {
  expect(resultOf(text)).toBe(result);
});

it('a term of another type is told at its place', () => {
  const message = `:1:6: expected type 'bool' but found 'int'`;
  expect(() => compile('b || 1 || b', { variables: { b: types.bool } })).toThrow(message);
});
