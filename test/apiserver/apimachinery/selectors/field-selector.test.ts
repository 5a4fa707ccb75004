// Tests field selector parsing and matching.
import { parseFieldSelector } from '../../../../apiserver/apimachinery/selectors/field-selector.ts';

describe('parseFieldSelector', () => {
  it('reads requirements and unescapes values', () => {
    const selector = parseFieldSelector(
      'metadata.name=a\\,b\\=c\\\\,spec.nodeName!=x,status.phase==Running',
    );
    expect(selector.requirements).toEqual([
      { path: 'metadata.name', operator: '=', value: 'a,b=c\\' },
      { path: 'spec.nodeName', operator: '!=', value: 'x' },
      { path: 'status.phase', operator: '=', value: 'Running' },
    ]);
  });

  it('preserves whitespace and does not unescape field names', () => {
    expect(parseFieldSelector(' a = b ,c\\,d!=')).toMatchObject({
      requirements: [
        { path: ' a ', operator: '=', value: ' b ' },
        { path: 'c\\,d', operator: '!=', value: '' },
      ],
    });
  });

  it('counts an absent field as empty', () => {
    expect(parseFieldSelector('spec.nodeName=').matches({})).toBe(true);
    expect(parseFieldSelector('spec.nodeName=x').matches({})).toBe(false);
    expect(parseFieldSelector('spec.nodeName!=').matches({})).toBe(false);
    expect(parseFieldSelector('spec.nodeName!=').matches({ 'spec.nodeName': 'n' })).toBe(true);
  });

  it.each(['', ',', ',,', '=', '!=,'])('matches everything for "%s"', (text) => {
    const selector = parseFieldSelector(text);
    expect([selector.empty, selector.matches({ a: 'b' })]).toEqual([true, true]);
  });

  it.each([
    ['foo', "invalid selector: 'foo'; can't understand 'foo'"],
    ['a=b,foo', "invalid selector: 'a=b,foo'; can't understand 'foo'"],
    ['a=b\\c', 'invalid field selector: invalid escape sequence: \\c'],
    ['a=b\\', 'invalid field selector: invalid escape sequence: \\'],
    ['a=b=c', 'invalid field selector: unescaped character in value: 61'],
    ['a=b!=c', 'invalid field selector: unescaped character in value: 61'],
    ['a\\=b=c', 'invalid field selector: unescaped character in value: 61'],
    ['b=\\x,a=\\y', 'invalid field selector: invalid escape sequence: \\y'],
    ['a='.repeat(40_000), 'invalid selector: longer than 65536 characters'],
  ])('rejects %.20s', (text, message) => {
    expect(() => parseFieldSelector(text)).toThrow(expect.objectContaining({ code: 400, message }));
  });
});
