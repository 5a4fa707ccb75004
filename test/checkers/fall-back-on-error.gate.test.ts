import assert, { AssertionError } from 'node:assert';
import { readFileSync } from 'node:fs';
import { fallBackOnError } from '../../checkers/fall-back-on-error.ts';

describe('fallBackOnError', () => {
  it.each<[string, () => unknown]>([
    ['a missing file', () => readFileSync('no-such-file')],
    ['an invalid URL', () => new URL('no URL')],
    ['invalid JSON', () => JSON.parse('{')],
  ])('returns the fallback for %s', (_, use) => {
    expect(fallBackOnError('fallback', use)).toBe('fallback');
  });

  it('throws the error of a bug again', () => {
    expect(() => fallBackOnError('', () => JSON.parse('null').name)).toThrow(TypeError);
    expect(() => fallBackOnError('', () => assert.fail('bug'))).toThrow(AssertionError);
  });
});
