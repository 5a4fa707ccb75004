// Blocks of PEM text, as Go finds them.
import { expect, it } from '@jest/globals';
import { pemBlocks } from '../../../apiserver/apimachinery/pem.js';

const block = (content: string, label = 'A'): string =>
  `-----BEGIN ${label}-----\n${content}\n-----END ${label}-----\n`;
const contents = (text: string): string[] => [...pemBlocks(text)].map(({ content }) => content);

it.each([
  ['text around blocks is free', `a\n${block('AAAA')}b: c\n${block('BBBB')}d`, ['AAAA', 'BBBB']],
  ['BEGIN begins a line', `a${block('AAAA')}${block('BBBB')}`, ['BBBB']],
  ['END begins a line, and ends it', `${block('AAAA').trimEnd()}a\n${block('BBBB')}`, ['BBBB']],
  ['both have the same label', `-----BEGIN B-----${block('AAAA').slice(17)}`, []],
  ['of two BEGINs the last counts', `-----BEGIN A-----\nAAAA\n${block('BBBB')}`, ['BBBB']],
  ['what is no Base64 is no content', `${block('AA-A')}${block('AAA')}${block('A=AA')}`, []],
  ['blanks and line ends are', block('AA\tA\r\nA AAA=\n'), ['AAAAAAA=']],
  ['there may be none', '-----BEGIN A-----\n-----END A-----', ['']],
  ['headers are no content', block('A: b\nABCD: AAAA\n\nBBBB'), ['BBBB']],
  ['they end before it', block('A: b'), []],
])('%s', (_what, text, found) => {
  expect(contents(text)).toEqual(found);
});

it('a block has its label, its text, and says whether it has headers', () => {
  const [plain, other] = pemBlocks(`a\n${block('AAAA', 'B C')} \n${block('A: b\n\nAAAA')}`);
  expect(plain).toEqual({
    ...{ label: 'B C', content: 'AAAA', hasHeaders: false },
    text: block('AAAA', 'B C').trimEnd(),
  });
  expect(other?.hasHeaders).toBe(true);
});
