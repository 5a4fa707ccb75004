import type { Op } from '../../../../store/kv.ts';
import { checkDuplicateKeys } from '../../../../store/state/mvcc/duplicate-key-check.ts';
import { ModelStore } from '../../../contracts/model-store.ts';
import { Random } from '../../../store-simulation/random.ts';
import { codeOf, deleteOp, putOp, txnOf } from '../../../contracts/operations.ts';

function randomOps(random: Random, depth: number): Op[] {
  return Array.from({ length: random.integer(4) }, (): Op => {
    if (depth > 0 && random.chance(0.5)) {
      const [success, failure] = [randomOps(random, depth - 1), randomOps(random, depth - 1)];
      return { type: 'txn', txn: { compare: [], success, failure } };
    }
    const key = `${random.integer(9)}`;
    if (random.chance(0.6)) return putOp(key);
    return deleteOp(key, random.pick([undefined, undefined, '\0', `${random.integer(10)}`]));
  });
}

describe('checkDuplicateKeys', () => {
  it.each([1, 2, 3])("agrees with the model's pairwise check at depth %i", async (depth) => {
    const random = new Random(depth);
    const codes = new Set<string>();
    for (let i = 0; i < 200; i++) {
      const ops = randomOps(random, depth);
      const expected = await codeOf(new ModelStore().txn(txnOf(ops)));
      expect(await codeOf(Promise.resolve(ops).then(checkDuplicateKeys))).toBe(expected);
      codes.add(expected);
    }
    expect(codes).toEqual(new Set(['no error', 'duplicate-key']));
  });
});
