// Tests that PEM blocks are found as Go's encoding/pem finds them.
import { pemBlocks } from '../../../apiserver/apimachinery/pem.ts';

const block = (content: string, label = 'A'): string =>
  `-----BEGIN ${label}-----\n${content}\n-----END ${label}-----\n`;
const contents = (text: string): string[] => [...pemBlocks(text)].map(({ content }) => content);

it.each([
  ['ignores text around blocks', `a\n${block('AAAA')}b: c\n${block('BBBB')}d`, ['AAAA', 'BBBB']],
  ['requires BEGIN at the start of a line', `a${block('AAAA')}${block('BBBB')}`, ['BBBB']],
  ['requires END on its own line', `${block('AAAA').trimEnd()}a\n${block('BBBB')}`, ['BBBB']],
  ['requires matching BEGIN and END labels', `-----BEGIN B-----${block('AAAA').slice(17)}`, []],
  ['uses the last of two BEGIN lines', `-----BEGIN A-----\nAAAA\n${block('BBBB')}`, ['BBBB']],
  ['skips blocks with invalid base64', `${block('AA-A')}${block('AAA')}${block('A=AA')}`, []],
  ['ignores whitespace in the content', block('AA\tA\r\nA AAA=\n'), ['AAAAAAA=']],
  ['accepts empty content', '-----BEGIN A-----\n-----END A-----', ['']],
  ['excludes headers from the content', block('A: b\nABCD: AAAA\n\nBBBB'), ['BBBB']],
  ['skips a block that ends within its headers', block('A: b'), []],
])('%s', (_what, text, found) => {
  expect(contents(text)).toEqual(found);
});

it("returns a block's label and text, and whether it has headers", () => {
  const [plain, other] = pemBlocks(`a\n${block('AAAA', 'B C')} \n${block('A: b\n\nAAAA')}`);
  expect(plain).toEqual({
    label: 'B C',
    content: 'AAAA',
    hasHeaders: false,
    text: block('AAAA', 'B C').trimEnd(),
  });
  expect(other?.hasHeaders).toBe(true);
});
