// Tests that strings are quoted like Go's %q verb.
import { quote } from '../../../apiserver/apimachinery/api-error.ts';

describe('quote', () => {
  it.each([
    ['plain', '"plain"'],
    ['say "hi"', '"say \\"hi\\""'],
    ['a\nb\tc', '"a\\nb\\tc"'],
    ['a\u0001\u0007\u000b\u007f', '"a\\x01\\a\\v\\x7f"'],
    ['\\u0001\n', '"\\\\u0001\\n"'],
    ['é😀', '"é😀"'],
  ])('prints %j as Go does', (text, quoted) => {
    expect(quote(text)).toBe(quoted);
  });
});
