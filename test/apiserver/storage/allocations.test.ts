import { allocationHook } from '../../../apiserver/storage/allocations.ts';
import { KeyLayout, encodeKey } from '../../../apiserver/storage/keys.ts';
import {
  nodePortBitmapHook,
  nodePortKeyPrefix,
  portsInBitmap,
} from '../../../apiserver/storage/node-port-bitmap.ts';
import { openWidgets, widget, widgetResource } from './widget-storage.ts';

const bitmapKey = '/registry/ranges/servicenodeports';
const conflictError = { field: 'ports', reason: 'FieldValueInvalid', message: 'taken' };
const allocations = ({ ports }) =>
  ports.map((port) => ({
    key: typeof port === 'number' ? nodePortKeyPrefix + port : `/names/${port}`,
    value: { port },
    conflictError,
  }));

/** kube-apiserver stores the big-endian bytes of a number whose bit 0 is the first port. */
const bitmap = (...bytes) =>
  JSON.stringify({
    kind: 'RangeAllocation',
    apiVersion: 'v1',
    metadata: {},
    range: '30000-30015',
    data: Buffer.from(bytes).toString('base64'),
  });

function open(text, layoutName = 'kubernetes') {
  const resource = widgetResource({ strategy: { allocations } });
  const layout = new KeyLayout(layoutName);
  const hooksOf = (store) =>
    [allocationHook(resource, layout), nodePortBitmapHook(resource, layout, store)].filter(Boolean);
  return openWidgets({ resource, layout, hooksOf, initial: { [bitmapKey]: text } });
}

it("allocations and kube-apiserver's bitmap follow their owner", async () => {
  const { create, update, read, storage } = await open(bitmap(0b10));
  const allocated = async (below) => [...(await storage.listAllocated(below))].sort().join();
  const setPorts = (ports) => update('w', () => ({ object: widget('w', { ports }) }));
  await create(widget('w', { ports: [29_999, 30_000, 30_015, 30_016, 'a'] }));
  expect(await read(bitmapKey)).toBe(bitmap(0x80, 0b11));
  expect(await allocated(nodePortKeyPrefix)).toBe('29999,30000,30001,30015,30016');
  expect([await allocated('/names/'), await read('/registry/names/a')]).toEqual([
    'a',
    '{"port":"a"}',
  ]);
  await setPorts([30_000, 30_002]);
  await setPorts([30_000, 30_008]);
  expect(await read(bitmapKey)).toBe(bitmap(1, 0b11));
  await update('w', () => ({ type: 'delete' }));
  expect([await allocated(nodePortKeyPrefix), await allocated('/names/')]).toEqual(['30001', '']);
  expect(storage.allocationsOf({ ports: ['a'] })).toMatchObject([{ key: '/registry/names/a' }]);
});

it('a write without node ports does not touch the bitmap', async () => {
  const { create, store, revision } = await open(bitmap());
  await create(widget('w', { ports: ['a'] }));
  expect((await store.range({ key: encodeKey(bitmapKey) })).kvs[0].modRevision).toBe(revision);
});

it.each([
  [30_001, 'node port 30001 is already allocated'],
  ['a', 'ports: taken'],
])('a write that insists on the taken %s fails after 16 attempts', async (port, message) => {
  const { create, store } = await open(bitmap(0b10));
  await create(widget('first', { ports: ['a'] }));
  const txn = jest.spyOn(store, 'txn');
  await expect(create(widget('second', { ports: [port] }))).rejects.toThrow(message);
  expect(txn.mock.calls.filter(([{ compare }]) => compare.length > 0)).toHaveLength(16);
});

it('a port that kube-apiserver allocates during a write stays in the bitmap', async () => {
  const { create, store, backend, write, read } = await open('{"range":"30000-30015"}');
  expect(await portsInBitmap(store, '/registry')).toEqual([]);
  jest.spyOn(store, 'txn').mockImplementationOnce(async (txn) => {
    await write({ [bitmapKey]: bitmap(0b100) });
    return backend.txn(txn);
  });
  await create(widget('w', { ports: [30_000] }));
  expect(await read(bitmapKey)).toBe(bitmap(0b101));
});

it.each([
  [null, 'kubernetes'],
  ['damaged', 'kubernetes'],
  ['{"range":"a1-2"}', 'kubernetes'],
  ['{"range":"1-2a"}', 'kubernetes'],
  [bitmap(0b11), 'frontdesk'],
])('the bitmap %s is ignored in the layout %s', async (text, layout) => {
  const { create, read, storage } = await open(text, layout);
  await create(widget('w', { ports: [30_000] }));
  expect(await read(bitmapKey)).toBe(text ?? undefined);
  expect([...(await storage.listAllocated(nodePortKeyPrefix))]).toEqual(['30000']);
});
