import { describeWrite } from '../../console/request-details.ts';

it('describeWrite describes the write inside the fence of an external etcd', () => {
  const [key, value] = [Buffer.from('/registry/pods/default/web'), Buffer.from('{}')];
  const write = {
    compare: [{ key, target: 'mod', result: 'equal', number: 7 }],
    success: [{ type: 'put', key, value }],
    failure: [],
  };
  const fenced = {
    compare: [{ key: Buffer.from('leader'), target: 'lease', result: 'equal', lease: 1n }],
    success: [{ type: 'txn', txn: write }],
    failure: [],
  };
  expect(describeWrite(fenced)).toEqual({
    value,
    payload: { key: String(key), expected: 7, deletes: false, bytes: 2, others: 0 },
  });
});
