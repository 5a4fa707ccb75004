import { FencedStore } from '../../../apiserver/storage/fence.ts';

it('a FencedStore passes its transactions through the fence', () => {
  const store = {};
  expect(new FencedStore(store, (...args) => args).txn('txn')).toEqual([store, 'txn']);
});

it('a FencedStore passes everything else to the store', () => {
  const fields = { currentRevision: 7, isHistorical: true };
  const argumentsByMethod = {
    range: [1],
    watch: [1, 2],
    compact: [1],
    grantLease: [1, 2],
    keepLeaseAlive: [1],
    revokeLease: [1],
    status: [],
    close: [],
  };
  for (const [field, value] of Object.entries(fields))
    expect(new FencedStore(fields)[field]).toBe(value);
  for (const [method, args] of Object.entries(argumentsByMethod))
    expect(new FencedStore({ [method]: (...passed) => passed })[method](...args)).toEqual(args);
});
