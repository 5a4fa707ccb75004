// The private keys to which a cluster seals its shared keys for this member. Keys are only added to
// the file, because the keyring in an earlier snapshot is sealed to an earlier one.
import { join } from 'node:path';
import { ensureDirectory } from '../../store/index.ts';
import { readFileIfExists, writePrivate } from './pki.ts';
import { formatSealingKey, parseSealingKeys, type SealingKey } from './sealing-key.ts';

export const memberKeyPath = (dataDir: string): string => join(dataDir, 'pki', 'member.key');

/** The last key is the current one. */
export async function readMemberKeys(dataDir: string): Promise<readonly SealingKey[]> {
  const text = (await readFileIfExists(memberKeyPath(dataDir))) ?? '';
  return parseSealingKeys('member', Buffer.from(text));
}

/** Appends the keys that the file lacks. */
export async function addMemberKeys(dataDir: string, keys: readonly SealingKey[]): Promise<void> {
  const path = memberKeyPath(dataDir);
  const text = (await readFileIfExists(path)) ?? '';
  const lines = keys.map((key) => `${formatSealingKey('member', key)}\n`);
  ensureDirectory(join(dataDir, 'pki'));
  await writePrivate(path, text + lines.filter((line) => !text.includes(line)).join(''), {
    flush: true,
  });
}
