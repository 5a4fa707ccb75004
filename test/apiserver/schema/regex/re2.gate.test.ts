// Tests user-supplied regular expressions: Go's syntax and error messages, linear time and bounded
// memory.
import * as fc from 'fast-check';
import { RE2JS } from 're2js';
import {
  GoPattern,
  goPattern,
  MatchBudget,
  PatternCache,
  PatternError,
} from '../../../../apiserver/schema/regex/re2.ts';
import { patternSize } from '../../../../apiserver/schema/regex/pattern-size.ts';

describe("Go's regular expressions", () => {
  // The results are those of FindAllString in Go 1.27.
  it.each([
    ['[^,]*', 'a,b', ['a', 'b']],
    ['[^,]*', 'a,,b,', ['a', '', 'b', '']],
    ['a*', 'baaac', ['', 'aaa', '']],
    ['', 'a😀b', ['', '', '', '']],
    ['x*', '😀x😀', ['', 'x', '']],
    ['\\b', 'ab cd', ['', '', '', '']],
    ['a|$', 'ba', ['a']],
    ['', '', ['']],
  ])('find all matches of %j in %j', (pattern, text, matches) => {
    expect(goPattern(pattern).find(text, Infinity)).toEqual(matches);
    expect(goPattern(pattern).find(text, 2)).toEqual(matches.slice(0, 2));
  });

  it.each([
    ['(?i)^abc$', 'ABC'],
    ['^a(?i:b)c$', 'aBc'],
    ['^[[:alpha:]_]+$', 'aB_'],
    ['\\Aa\\z', 'a'],
    ['^(?P<x>a)b$', 'ab'],
    ['^[a-z\\-]+\\-$', 'a-b-'],
    ['^\\pL+$', 'äß'],
    ['^\\Qa.b\\E$', 'a.b'],
    ['^[^[]$', 'a'],
    ['^.$', '😀'],
    ['\\bb\\b', 'a b c'],
    ['(?m)^b$', 'a\nb\nc'],
    ['', ''],
  ])('%s matches %s', (pattern, text) => {
    expect(goPattern(pattern).matches(text)).toBe(true);
  });

  it.each([
    ['a$', 'a\n'],
    ['^.$', '\n'],
    ['\\bb', 'ab'],
  ])('%s does not match %j', (pattern, text) => {
    expect(goPattern(pattern).matches(text)).toBe(false);
  });

  // The expected messages are those of regexp.Compile in Go 1.26.
  it.each([
    ['(?!a)', 'invalid or unsupported Perl syntax: `(?!`'],
    ['(a)\\1', 'invalid escape sequence: `\\1`'],
    ['(', 'missing closing ): `(`'],
    ['a)', 'unexpected ): `a)`'],
    ['[z-a]', 'invalid character class range: `z-a`'],
    ['*a', 'missing argument to repetition operator: `*`'],
    ['a**', 'invalid nested repetition operator: `**`'],
    ['a{1001}', 'invalid repeat count: `{1001}`'],
    ['(a{50}){50}', 'invalid repeat count: `{50}`'],
    ['a\\', 'trailing backslash at end of expression: ``'],
  ])('reject %s', (pattern, why) => {
    expect(() => goPattern(pattern)).toThrow(new PatternError(`error parsing regexp: ${why}`));
  });

  it('match the same strings as RE2JS', async () => {
    const atoms = ['a', 'b', '.', '[ab]', '\\b', '^', '$', '\\B', '(?m:^)', '(?m:$)', '\n', 'é'];
    const part = fc.tuple(
      fc.constantFrom(...atoms),
      fc.constantFrom('', '*', '+?', '{2}', '{0,3}'),
    );
    const pattern = fc
      .array(part, { maxLength: 6 })
      .map((parts) => parts.map(([atom, times]) => `(?:${atom})${times}`).join(''));
    const text = fc.string({
      unit: fc.constantFrom('a', 'b', '\n', ' ', 'é', '😀'),
      maxLength: 12,
    });
    await fc.assert(
      fc.property(pattern, text, (source, value) => {
        expect(new GoPattern(source).matches(value)).toBe(RE2JS.compile(source).test(value));
      }),
      { numRuns: 500 },
    );
  });
});

describe('a hostile pattern', () => {
  it('takes steps linear, not exponential, in the input length', () => {
    const steps = new MatchBudget();
    const before = steps.remaining;
    expect(goPattern('^(([a-z0-9]+)-?)+$').matches(`${'a'.repeat(10_000)}!`, steps)).toBe(false);
    expect(before - steps.remaining).toBeLessThan(50_000);
  });

  it('with 1,000 active states per character stops when its step budget is exhausted', () => {
    const text = 'abbab'.repeat(200_000);
    expect(goPattern('(a|b)*a(a|b){900}c').matches(text)).toBeUndefined();
  });

  it('is rejected before compilation if its repetitions make it too large', () => {
    const large = 'x{1000}'.repeat(1_000);
    expect(patternSize(large)).toBe(1_000_000);
    expect(() => goPattern(large)).toThrow(/^error parsing regexp: expression too large: /);
  });

  it.each([
    ['abc', 3],
    ['a{3}', 3],
    ['a{2,5}b', 6],
    ['(?:ab{10}){10}', 140],
    ['[a-z]{10}', 10],
    ['[]{9}]{10}', 10],
    ['\\Q{9}\\E', 3],
    ['\\{9}', 3],
  ])('%s has the size %d', (pattern, size) => {
    expect(patternSize(pattern)).toBeGreaterThanOrEqual(size);
    expect(patternSize(pattern)).toBeLessThan(size * 1.5);
  });
});

describe('compiled patterns', () => {
  it('are held in an LRU cache with a byte limit', () => {
    const cache = new PatternCache(3_000_000);
    const cached = cache.get('kept');
    for (let index = 0; index < 500; index++) {
      cache.get(`^[a-z]{100}${index}$`).matches('a'.repeat(90));
      expect(cache.get('kept')).toBe(cached);
      expect(cache.sizeBytes).toBeLessThanOrEqual(3_000_000);
    }
  });
});
