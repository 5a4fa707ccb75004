import { goJson, goRawJson } from '../../../../apiserver/apimachinery/json/go-json.ts';

describe('the printers of Go', () => {
  const value = { b: 'a && b\u2028', a: { 9: '<', 10: '>', '-': 2n ** 62n } };
  const a = '"a":{"-":4611686018427387904,"10":"\\u003e","9":"\\u003c"}';
  const b = '"b":"a \\u0026\\u0026 b\\u2028"';

  it('sort every object in goJson', () => {
    expect(goJson(value)).toBe(`{${a},${b}}`);
  });

  it('sort only objects with an integer key in goRawJson', () => {
    expect(goRawJson(value)).toBe(`{${b},${a}}`);
  });
});
