import { envsubst } from '../../../../checkers/repository/flux/envsubst.ts';
import { expansions, invalidExpressions, variables } from './expressions.ts';

const expand = (text: string) => envsubst(text, (name) => variables[name] ?? '');

describe('envsubst', () => {
  it.each(Object.entries(expansions))('expands %s', (text, expected) => {
    expect(expand(text)).toBe(expected);
  });

  it.each(Object.entries(invalidExpressions))('rejects %s', (text, message) => {
    expect(() => expand(text)).toThrow(message);
  });

  it('rejects a default that never ends', () => {
    expect(() => expand('${A:-b\nc: d')).toThrow('unable to parse substitution within function');
  });
});
