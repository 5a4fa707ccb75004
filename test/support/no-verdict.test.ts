import { expectFewWithoutVerdict } from './no-verdict.ts';

it('expectFewWithoutVerdict accepts one case in 20, and names the cases above that share', () => {
  expectFewWithoutVerdict(['a panic'], 20);
  expect(() => expectFewWithoutVerdict(['a panic'], 19)).toThrow('a panic');
});
