// Tests label selector parsing and matching.
import { parseFieldSelector } from '../../../../apiserver/apimachinery/selectors/field-selector.ts';
import {
  labelSelectorFrom,
  parseLabelSelector,
  validateLabelSelector,
} from '../../../../apiserver/apimachinery/selectors/label-selector.ts';

const web = { app: 'web', tier: 'front', size: '10' };

describe('parseLabelSelector', () => {
  it.each([
    ['', true],
    ['app=web', true],
    ['app==web', true],
    ['app!=web', false],
    ['other!=web', true],
    ['app', true],
    ['!app', false],
    ['!other', true],
    ['app in (web,db)', true],
    ['app notin (web)', false],
    ['other notin (x)', true],
    ['app=web,tier=front', true],
    ['app=web,tier=back', false],
    [' app = web , tier in ( front , back ) ', true],
    ['size>9', true],
    ['size<9', false],
    ['app>9', false],
    ['other in (,x)', false],
    ['app in ()', false],
    ['app notin ()', true],
    ['app in (web', 'error'],
    ['in in (x)', false],
    ['in', false],
  ])('%s', (text, expected) => {
    if (expected === 'error') expect(() => parseLabelSelector(text)).toThrow();
    else expect(parseLabelSelector(text).matches(web)).toBe(expected);
  });

  it.each([
    ['a=b=c', "found '=', expected: ',' or 'end of string'"],
    ['a in b', "unable to parse requirement: found 'b' expected: '('"],
    ['a,', "found '', expected: identifier after ','"],
    ['=b', "found '=', expected: !, identifier, or 'end of string'"],
    ['a b', "unable to parse requirement: found 'b', expected: in, notin, =, ==, !=, gt, lt"],
    [
      'a>x',
      `unable to parse requirement: values[0]: Invalid value: "x": for 'Gt', 'Lt' operators, the value must be an integer`,
    ],
    ['!', "unable to parse requirement: found '', expected: identifier"],
    ['!a=b', "found '=', expected: ',' or 'end of string'"],
    ['a,,b', "found ',', expected: identifier after ','"],
    ['a===b', "unable to parse requirement: found '=', expected: identifier"],
    ['a in ((', "unable to parse requirement: found '(', expected: ',', ')' or identifier"],
    ['a in (b c)', "unable to parse requirement: found 'c', expected: ',' or ')'"],
    ['a in', "unable to parse requirement: found '' expected: '('"],
  ])('rejects %s with 400', (text, message) => {
    expect(() => parseLabelSelector(text)).toThrow(expect.objectContaining({ code: 400, message }));
  });

  it('names the invalid label key or value in the error', () => {
    expect(() => parseLabelSelector('a/b/c=d')).toThrow(
      'unable to parse requirement: key: Invalid value: "a/b/c": a valid label key must',
    );
    expect(() => parseLabelSelector('app=-x')).toThrow(
      'values[0][app]: Invalid value: "-x": a valid label must',
    );
    expect(() => parseLabelSelector('-a in (')).toThrow('key: Invalid value: "-a"');
    const several =
      /requirement: \[values\[0\]\[a\]: Invalid value: "-x".*, values\[2\]\[a\]: .*\]$/;
    expect(() => parseLabelSelector('a in (b-,a,-x)')).toThrow(several);
  });

  it.each([
    ['a in ()', ''],
    ['a in (,b)', ',b'],
    ['a in (b,)', ',b'],
    ['a in (b,,c)', ',b,c'],
    ['a in (b,,)', ',b'],
    ['a in (b,in,b)', 'b,in'],
  ])('%s has the values %s', (text, values) => {
    expect(parseLabelSelector(text).text).toBe(`a in (${values})`);
  });

  it('parses long selectors in linear time and limits their length', () => {
    const terms = Array.from({ length: 9_000 }, (_, n) => `a${n}`);
    expect(parseLabelSelector(terms.join()).matches({})).toBe(false);
    expect(parseLabelSelector(`a in (${terms.join()})`).matches({ a: 'a8999' })).toBe(true);
    expect(() => parseLabelSelector('a,'.repeat(40_000))).toThrow('longer than 65536 characters');
  });

  it('formats the selector as in status.selector', () => {
    expect(parseLabelSelector('tier in (b,a),app=web,!x').text).toBe('app=web,tier in (a,b),!x');
  });

  it('does not read inherited properties as labels', () => {
    expect(parseLabelSelector('constructor').matches({})).toBe(false);
  });
});

describe('a selector of thousands of terms', () => {
  const terms = (count: number, term: (n: number) => string): string =>
    Array.from({ length: count }, (_, n) => term(n)).join(',');

  it('matches in time proportional to the number of labels', () => {
    const absent = parseLabelSelector(terms(5_000, (n) => `!x${n}`));
    const other = parseLabelSelector(terms(5_000, (n) => `tier!=x${n}`));
    const fields = parseFieldSelector(terms(3_000, (n) => `metadata.name!=x${n}`));
    for (let n = 0; n < 100_000; n++) {
      const isMatched = absent.matches(web) && other.matches(web);
      if (!isMatched || !fields.matches({ 'metadata.name': 'a' })) throw new Error('not matched');
    }
    expect(absent.matches({ ...web, x4999: '' })).toBe(false);
    expect(other.matches({ ...web, tier: 'x4999' })).toBe(false);
    expect(fields.matches({ 'metadata.name': 'x2999' })).toBe(false);
  });

  it('gives the same results as the equivalent short selector', () => {
    const rest = terms(20, (n) => `!x${n}`);
    const matches = (text: string, labels: Record<string, string>): boolean[] =>
      [text, `${text},${rest}`].map((selector) => parseLabelSelector(selector).matches(labels));
    expect(matches('a in (b,c),a in (c,d)', { a: 'c' })).toEqual([true, true]);
    expect(matches('a in (b,c),a in (c,d)', { a: 'b' })).toEqual([false, false]);
    expect(matches('a,a!=b', {})).toEqual([false, false]);
    expect(matches('a!=b', {})).toEqual([true, true]);
    expect(matches('a>3,a>5,a<9', { a: '6' })).toEqual([true, true]);
    expect(matches('a>3,a>5,a<9', { a: '4' })).toEqual([false, false]);
    expect(matches('a>3,!b', { a: 'x' })).toEqual([false, false]);
    expect(matches('a,!a', { a: '' })).toEqual([false, false]);
  });
});

describe('labelSelectorFrom', () => {
  it('selects nothing when absent, everything when empty', () => {
    expect(labelSelectorFrom(undefined).matches(web)).toBe(false);
    expect(labelSelectorFrom({}).matches(web)).toBe(true);
    expect(labelSelectorFrom({}).empty).toBe(true);
  });

  it('combines matchLabels and matchExpressions', () => {
    const selector = labelSelectorFrom({
      matchLabels: { app: 'web' },
      matchExpressions: [
        { key: 'tier', operator: 'In', values: ['front'] },
        { key: 'gone', operator: 'DoesNotExist' },
      ],
    });
    expect(selector.matches(web)).toBe(true);
    expect(selector.matches({ ...web, gone: '' })).toBe(false);
  });

  it('is validated with field paths', () => {
    const errors = validateLabelSelector(
      {
        matchLabels: { 'a b': 'c' },
        matchExpressions: [
          { key: 'x', operator: 'In' },
          { key: 'y', operator: 'Foo' },
        ],
      },
      'spec.selector',
    );
    expect(errors.map(({ field }) => field)).toEqual([
      'spec.selector.matchLabels',
      'spec.selector.matchExpressions[0].values',
      'spec.selector.matchExpressions[1].operator',
    ]);
  });
});
