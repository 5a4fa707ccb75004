import { openBbolt } from '../../../store/backup/bbolt-reader.ts';
import { openBytes } from '../../../store/backup/byte-source.ts';
import { withoutDigest } from '../../../store/backup/digest.ts';
import { statusOfSource } from '../../../store/backup/status.ts';
import { openMember } from '../../../store/index.ts';
import { countKeys } from '../../../store/recovery/count-keys.ts';
import { Random } from '../../store-simulation/random.ts';
import { onTestFinished } from '../../support/cleanup.ts';

it('countKeys agrees with snapshot status before, during and after compactions', async () => {
  const member = await openMember({
    onFatal: (error) => {
      throw error;
    },
  });
  onTestFinished(() => member.close());
  const random = new Random(1);
  for (let round = 0; round < 12; round++) {
    for (let i = 0; i < 20; i++) {
      const key = Buffer.from(`key-${random.integer(15)}`);
      const op = random.chance(0.3)
        ? { type: 'delete', key }
        : { type: 'put', key, value: key, lease: 0n };
      await member.store.txn({ compare: [], success: [op], failure: [] });
    }
    if (round % 3 > 0)
      await member.store.compact(member.header().revision - random.integer(4), round % 3 === 2);
    const chunks: Uint8Array[] = [];
    for await (const chunk of (await member.maintenance.snapshot()).chunks)
      chunks.push(Buffer.from(chunk));
    const source = openBytes('snapshot', Buffer.concat(chunks));
    const { totalKeys } = await statusOfSource(source);
    expect(countKeys(openBbolt(withoutDigest(source)))).toBe(totalKeys);
  }
});
