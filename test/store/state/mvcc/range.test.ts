import { memoryBackend } from '../../../../store/backend/backend.ts';
import { all, putOp } from '../../../contracts/operations.ts';
import { apply, command, openMachine } from '../machines.ts';

const keyCount = 5_000;
let machine;

beforeAll(() => {
  machine = openMachine(memoryBackend());
  // The keys are written out of order, and many share a value or a revision.
  for (let txn = 0; txn < keyCount / 50; txn++) {
    const keys = Array.from({ length: 50 }, (_, at) => ((txn * 50 + at) * 1_237) % keyCount);
    apply(machine, command(...keys.map((key) => putOp(`k${key}`, String(key % 7)))));
  }
});

it.each(
  ['key', 'mod', 'value', 'version'].flatMap((target) => [
    [target, 'ascend'],
    [target, 'descend'],
  ]),
)(
  'a limit returns the start of a large range that is sorted by %s in order %s',
  (target, order) => {
    const query = { ...all, sort: { target, order } };
    const keysOf = ({ kvs }) => kvs.map(({ key }) => Buffer.from(key).toString());
    const sorted = keysOf(machine.reader.range(query));
    for (const limit of [1, 999, 1_000]) {
      const result = machine.reader.range({ ...query, limit });
      expect([keysOf(result), result.more, result.count]).toEqual([
        sorted.slice(0, limit),
        true,
        keyCount,
      ]);
    }
  },
);
