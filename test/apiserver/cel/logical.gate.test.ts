// Tests chains of `||` and `&&`, which can be as long as the expression size limit allows.
import { types } from '../../../apiserver/cel/checker/types.ts';
import { compile, evaluate } from '../../../apiserver/cel/environment.ts';

function resultOf(text: string): unknown {
  const steps = evaluate(
    compile(text, { variables: { b: types.bool } }).startEvaluation({ b: false }),
  );
  for (;;) {
    const { done, value } = steps.next();
    if (done === true) return value === 'over budget' ? value : value.result;
  }
}

it.each([
  ['tens of thousands of terms', `${'b||'.repeat(33_000)}true`, true],
  ['a long chain of &&', `!(${'!b&&'.repeat(24_000)}b)`, true],
  ['a decisive operand after an error', '1 / 0 == 1 || b || true', true],
  ['parentheses', '(b || true) && (true && (b || !b))', true],
  ['&& within ||', 'true || b && b', true],
])('evaluates %s', (_, text, result) => {
  expect(resultOf(text)).toBe(result);
});

it('reports the position of a non-boolean operand', () => {
  const message = `:1:6: expected type 'bool' but found 'int'`;
  expect(() => compile('b || 1 || b', { variables: { b: types.bool } })).toThrow(message);
});
