import { internalError } from '../../../../apiserver/apimachinery/api-error.ts';
import { handleConvertedRead } from '../../../../apiserver/rest/conversion/convert-reads.ts';
import { until } from '../../../support/until.ts';
import { WatchLog } from '../../../support/servers/rest-fixture.ts';
import { range } from '../../patch/sizes.ts';
import { countLargeSteps, widget } from '../open-rest.ts';
import { openRenamedWidgets, failWith } from './renamed-widgets.ts';

async function setUp() {
  const { rest, webhook } = await openRenamedWidgets();
  for (const name of ['a', 'b', 'c'])
    await rest.send(
      'create widgets',
      widget({ metadata: { name }, old: `${name}=`, spec: { size: 1 } }),
    );
  return { rest, webhook };
}
const down = failWith(internalError('down'));

it('each object is converted once, and not for a read in the storage version', async () => {
  const { rest, webhook } = await setUp();
  expect((await rest.send('get widgets/a')).old).toBe('a=');
  expect((await rest.send('list widgets')).items).toHaveLength(3);
  expect((await rest.send('get widgets.v2/a/status')).new).toBe('a=');
  expect((await rest.send('list widgets.v2')).items.map((it) => it.new)).toEqual([
    'a=',
    'b=',
    'c=',
  ]);
  expect((await rest.send('get widgets.v2/b')).new).toBe('b=');
  expect(webhook.calls).toEqual([1, 2]);
});

it('a failed conversion is not cached, and lets a deletecollection delete nothing', async () => {
  const { rest, webhook } = await setUp();
  webhook.alter = down;
  expect(await rest.outcome('deletecollection widgets.v2')).toMatch(/^500 .*down/);
  webhook.alter = (object) => object;
  expect(
    (await rest.send('deletecollection widgets.v2?fieldSelector=new=b\\=')).items,
  ).toMatchObject([{ new: 'b=' }]);
  expect((await rest.send('list widgets')).items).toMatchObject([{ old: 'a=' }, { old: 'c=' }]);
});

it.each([
  ['limit=2', 'ab', ['continueToken', 'remainingItemCount']],
  ['limit=2&fieldSelector=new=b\\=', 'b', ['continueToken']],
  ['fieldSelector=new!=a\\=,other=,metadata.name!=b', 'c', []],
])('a converted list with %s has %s and %j', async (query, names, fields) => {
  const { rest } = await setUp();
  const page = await rest.send(`list widgets.v2?${query}`);
  expect(page.items.map((it) => it.metadata.name).join('')).toBe(names);
  expect(['continueToken', 'remainingItemCount'].filter((field) => field in page)).toEqual(fields);
  expect(await rest.outcome('list widgets.v2?fieldSelector=old=a')).toBe(
    '400 field label not supported: old',
  );
});

it('a Scale is read from the converted object, which is queued under its client', async () => {
  const { rest, webhook } = await setUp();
  webhook.alter = (object) => ({ ...object, spec: { size: 2 } });
  expect([(await rest.send('get widgets.v2/a/scale')).spec, webhook.client]).toEqual([
    { replicas: 2 },
    'admin',
  ]);
});

it.each([
  [501, 200, [500, 1]],
  [4, 2 ** 18, [2, 2]],
  [3, 200, [3]],
])('%i objects of %i bytes are converted in batches of %j', async (count, size, batches) => {
  const { rest, webhook } = await openRenamedWidgets();
  const text = JSON.stringify(widget({ metadata: { resourceVersion: '1' } })).padEnd(size);
  const page = { entries: range(count).map(() => ({ bytes: Buffer.from(text) })) };
  const request = rest.request('list widgets.v2');
  const handler = { handle: () => ({ type: 'list', page }) };
  const steps = await countLargeSteps(() =>
    handleConvertedRead(rest.deps, handler, request, request.resource.converter),
  );
  expect([webhook.calls, steps > 0]).toEqual([batches, batches.length > 1]);
});

it('a watch ends when a conversion fails, and the next one is refused with the reason', async () => {
  const { rest, webhook } = await setUp();
  const log = new WatchLog();
  (await rest.send('watch widgets.v2')).start(log);
  await until(() => log.events.length === 3);
  expect(log.events[0].object.new).toBe('a=');
  webhook.alter = down;
  await rest.send('merge widgets/a', { old: 'x' });
  await until(() => log.isEnded);
  expect(await rest.outcome('watch widgets.v2')).toBe(
    '429 storage is (re)initializing: failed to list example.com/v2, Kind=Widget: Internal error occurred: down',
  );
  webhook.alter = failWith(new Error('bug'));
  await expect(rest.send('watch widgets.v2')).rejects.toThrow(/^bug$/);
});

it('watches check the cached objects of each namespace once', async () => {
  const { rest } = await setUp();
  const list = jest.spyOn(rest.storage('widgets'), 'list');
  for (const namespace of ['a', 'b', 'a', undefined, 'c'])
    await rest.send('watch widgets.v2', undefined, { namespace });
  expect(list.mock.calls.map(([it]) => `${it.namespace} ${it.version.type}`)).toEqual([
    'a any',
    'b any',
    'undefined any',
  ]);
});

it('only a request in another version warns of a skipped webhook', async () => {
  const findConversionWarning = jest.fn().mockResolvedValueOnce('skipped');
  const { rest } = await openRenamedWidgets({ findConversionWarning });
  const warnings = [];
  for (const version of ['v1', 'v2', 'v2'])
    await rest.send(`list widgets.${version}`, undefined, {
      warn: (...args) => warnings.push([version, ...args]),
    });
  expect(warnings).toEqual([['v2', 'skipped', 'simulation']]);
});

it('a watch of the storage version sends the stored bytes without the converter', async () => {
  const { rest } = await setUp();
  const convert = jest.spyOn(rest.request('get widgets').resource.converter, 'convert');
  const log = new WatchLog();
  (await rest.send('watch widgets')).start(log);
  await until(() => log.events.length === 3);
  expect(convert).not.toHaveBeenCalled();
});

it('a page is filled with objects that match the metadata fields, and is converted once', async () => {
  const { rest } = await setUp();
  const convert = jest.spyOn(rest.request('get widgets.v2').resource.converter, 'convert');
  const list = () => rest.send('list widgets.v2?limit=1&fieldSelector=metadata.name=b,other=');
  expect([(await list()).items, (await list()).items, convert.mock.calls.length]).toMatchObject([
    [{ new: 'b=' }],
    [{ new: 'b=' }],
    1,
  ]);
});
