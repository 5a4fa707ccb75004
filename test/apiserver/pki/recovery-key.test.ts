import {
  formatSealingKey,
  generateSealingKey,
  parsePublicSealingKey,
  parseSealingKeys,
} from '../../../apiserver/pki/sealing-key.ts';
import { sealKeys, unsealKeys } from '../../../apiserver/pki/recovery-key.ts';

const [key, other] = [generateSealingKey(), generateSealingKey()];
const line = formatSealingKey('recovery', key);
const utf16 = (text) => Buffer.from(text, 'utf16le');

it.each([
  ['CRLF', `${line}\r\n`],
  ['a byte order mark', `\ufeff${line}`],
  ['UTF-16LE', utf16(`\ufeff${line}\r\n`)],
  ['UTF-16BE', utf16(`\ufeff${line}\r\n`).swap16()],
  ['UTF-16 without a mark', utf16(line)],
  ['blanks', `\n \t\u00a0${line} \n\n`],
  ['a wrapped line', `${line.slice(0, 80)}\r\n  ${line.slice(80)}`],
  ['capital letters', line.toUpperCase()],
  ['a note', `# production\n"${line}"\nFrom now on, snapshots carry`],
])('parseSealingKeys reads a file with %s', (_, content) => {
  expect(parseSealingKeys('recovery', Buffer.from(content))).toEqual([key]);
});

it('parseSealingKeys reads every key of a file', () => {
  const file = Buffer.from(`${line}\n${formatSealingKey('recovery', other)}\n`);
  expect(parseSealingKeys('recovery', file)).toEqual([key, other]);
});

it('parseSealingKeys rejects a line with any one character changed or missing', () => {
  const damaged = Array.from(line, (character, at) => [
    line.slice(0, at) + (character === '0' ? '1' : '0') + line.slice(at + 1),
    line.slice(0, at) + line.slice(at + 1),
  ]).flat();
  damaged.push(formatSealingKey('recovery', { ...key, privateKey: 'f'.repeat(64) }));
  expect(damaged.flatMap((text) => parseSealingKeys('recovery', Buffer.from(text)))).toEqual([]);
});

it('parsePublicSealingKey accepts only a point of the curve', () => {
  expect(parsePublicSealingKey(key.publicKey)).toEqual({ id: key.id, publicKey: key.publicKey });
  for (const text of ['', key.privateKey, `04${'1'.repeat(128)}`])
    expect(parsePublicSealingKey(text)).toBeUndefined();
});

it('sealed keys open only with their recovery key, and only unchanged', async () => {
  const keys = { encryptionConfig: 'secret' };
  const sealed = await sealKeys(keys, parsePublicSealingKey(key.publicKey));
  expect(await unsealKeys(sealed, key)).toEqual(keys);
  await expect(unsealKeys(sealed, other)).rejects.toThrow('decryption operation failed');
  const parts = sealed.ciphertext.split('.');
  parts[3] = (parts[3].startsWith('A') ? 'B' : 'A') + parts[3].slice(1);
  const changed = { ...sealed, ciphertext: parts.join('.') };
  await expect(unsealKeys(changed, key)).rejects.toThrow('decryption operation failed');
});
