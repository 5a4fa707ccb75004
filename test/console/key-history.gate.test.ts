// Compares what the console says about a key with generated histories of writes.
import type { KeyResponse } from '../../console/api-types.ts';
import {
  changeCaption,
  findNewerWrite,
  keyCaption,
  wholeChangeCaption,
} from '../../console/ui/captions/selection.ts';
import { EventStore } from '../../console/ui/state/event-store.ts';
import { widgetCrd } from '../cli/commands/preview-histories.ts';
import { seededRandom } from '../store/consensus/raft/simulation.ts';
import { configmaps, TestServer } from '../support/servers/running-server.ts';
import { until } from '../support/until.ts';
import { Viewer } from './viewer.ts';

let server: TestServer;
let viewer: Viewer;
beforeAll(async () => {
  server = await TestServer.start();
  const page = await server.server.openConsole({ port: 0, mayControl: true });
  viewer = await Viewer.login(page.newLink());
});
afterAll(() => server.stop());

const backend = { service: { name: 'web', port: { number: 80 } } };
/** No controller writes these kinds. An update is a subresource, a patch, and a text of its diff. */
const kindsByPrefix = {
  configmaps: {
    path: configmaps,
    fields: { data: { color: 'none' } },
    update: (n) => ['', { data: { color: `c${n}` } }, `color: c${n}`],
  },
  secrets: {
    path: '/api/v1/namespaces/default/secrets',
    fields: {},
    update: (n) => ['', { stringData: { pin: `hidden-${n}` } }, 'pin: (hidden)'],
  },
  ingresses: {
    path: '/apis/networking.k8s.io/v1/namespaces/default/ingresses',
    fields: { spec: { defaultBackend: backend } },
    update: (n) => [
      '/status',
      { status: { loadBalancer: { ingress: [{ hostname: `h${n}` }] } } },
      `h${n}`,
    ],
  },
};
const annotate = (n) => ['', { metadata: { annotations: { note: `hidden-${n}` } } }, 'note'];

interface Write {
  readonly type: string;
  readonly revision: number;
  readonly text?: string;
}

const revisionOf = ({ json }): number => Number(json.metadata.resourceVersion);
const currentRevision = async (): Promise<number> => revisionOf(await server.api.get(configmaps));

async function checkHistory(key: string, writes: Write[], compacted: number): Promise<void> {
  const details = await viewer.json<KeyResponse>(`/key?key=${key}`);
  const retained = writes.findLast(({ revision }) => revision <= compacted);
  const expected = writes.filter(
    (it) => it.revision > compacted || (it === retained && it.type !== 'deleted'),
  );
  const caption = keyCaption(new EventStore(), key, details);
  // Stores differ in whether they keep a deletion at the compacted revision.
  const shown = caption.sheet.historyEntries
    .toReversed()
    .filter(({ revision, label }) => revision > compacted || label !== 'deleted');
  expect(shown.map(({ revision, label }) => [revision, label])).toEqual(
    expected.map(({ revision, type }) => [revision, type]),
  );
  const changes = expected.map(({ revision }) =>
    changeCaption(new EventStore(), key, revision, details),
  );
  for (const [index, it] of expected.entries()) {
    const text = it.type !== 'updated' ? it.type : it === retained ? 'has been compacted' : it.text;
    expect(JSON.stringify(changes[index].panel)).toContain(text);
  }
  const texts = JSON.stringify([caption, changes]);
  expect(texts).not.toMatch(/undefined|NaN/);
  if (key.includes('/secrets/'))
    expect(texts + JSON.stringify(details)).not.toMatch(/hidden-|aGlkZGVu/);
}

/** Creates an object with this data, and then changes it. Returns the revisions of both writes. */
async function writeTwice(path: string, name: string, before: object, after: object) {
  const created = await server.api.post(path, { metadata: { name }, ...before });
  const updated = await server.api.patch(`${path}/${name}`, 'merge', after);
  return [revisionOf(created), revisionOf(updated)];
}

it('the whole change has each field and each character, but no value of a Secret', async () => {
  const fields = Array.from({ length: 250 }, (_, n) => [`f${n}`, `${'x'.repeat(250)}-${n}`]);
  async function readWholeChange(prefix: string, field: string): Promise<string[]> {
    const after = { [field]: Object.fromEntries(fields) };
    const before = { [field]: { first: 'x' } };
    const [, revision] = await writeTwice(kindsByPrefix[prefix].path, 'long', before, after);
    const key = `/registry/${prefix}/default/long`;
    const details = await viewer.json<KeyResponse>(`/key?key=${key}&revision=${revision}&whole=1`);
    const { sheet } = wholeChangeCaption(new EventStore(), key, revision, details);
    return sheet.lists[0].lines.slice(1).map(({ text }) => text);
  }
  expect((await readWholeChange('configmaps', 'data')).toSorted()).toEqual(
    fields.map(([name, value]) => `+   ${name}: ${value}`).toSorted(),
  );
  expect((await readWholeChange('secrets', 'stringData')).toSorted()).toEqual(
    fields.map(([name]) => `+   ${name}: (hidden)`).toSorted(),
  );
});

it('the whole change of many fields below a long key is reported as too large', async () => {
  const widgets = '/apis/example.com/v1/namespaces/default/widgets';
  await server.api.post('/apis/apiextensions.k8s.io/v1/customresourcedefinitions', widgetCrd());
  await until(async () => (await server.api.get(widgets)).code === 200);
  const filledWith = (item: number) => ({
    apiVersion: 'example.com/v1',
    kind: 'Widget',
    spec: { free: { ['k'.repeat(10_000)]: Array(1000).fill(item) } },
  });
  const [, revision] = await writeTwice(widgets, 'wide', filledWith(0), filledWith(1));
  const key = '/registry/example.com/widgets/default/wide';
  const { history } = await viewer.json<KeyResponse>(`/key?key=${key}&whole=1`);
  expect(history.at(-1)).toEqual({ revision, type: 'updated', changes: [], omission: 'too-large' });
});

it('a history gives a user one name, although only one of the requests was recorded', async () => {
  const key = '/registry/configmaps/default/named';
  const [created, updated] = await writeTwice(configmaps, 'named', {}, { data: { a: 'b' } });
  const user = 'kubernetes-admin';
  const eventStore = new EventStore();
  eventStore.handleEvent({ type: 'changed', revision: created, changes: [], user });
  eventStore.handleEvent({ type: 'request', id: 'r', agent: 'kubectl/v1.36.0' });
  eventStore.handleEvent({ type: 'user', id: 'r', user });
  eventStore.handleEvent({ type: 'written', revision: updated, key, user, request: 'r' });
  const { sheet } = keyCaption(eventStore, key, await viewer.json(`/key?key=${key}`));
  expect(sheet.historyEntries.map(({ label }) => label)).toEqual([
    'updated by kubernetes-admin',
    'created by kubernetes-admin',
  ]);
});

it('a key that is shown before its last write leads to that write', () => {
  const key = '/registry/configmaps/default/a';
  const eventStore = new EventStore();
  eventStore.addListedKeys([{ key, create: 5, mod: 9, version: 2 }], 9);
  expect(findNewerWrite(eventStore, key, 8)).toMatchObject({
    description: 'This is not the latest state: the key was updated later, at revision 9.',
    relatedItems: [{ selection: { type: 'key', key, minRevision: 9 } }],
  });
  expect(findNewerWrite(eventStore, key, 9)).toBe(undefined);
});

it.each([1, 2, 3, 4, 5])('a key’s history agrees with the writes of seed %i', async (seed) => {
  const random = seededRandom(seed);
  const pick = <T>(items: readonly T[]): T => items[Math.floor(random() * items.length)];
  const writesByPrefix = new Map<string, Write[]>();
  const name = `history-${seed}`;
  let compacted = 0;

  async function write(prefix: string, last: Write | undefined, n: number): Promise<Write> {
    const { path, fields, update } = kindsByPrefix[prefix];
    if (last === undefined || last.type === 'deleted') {
      const created = await server.api.post(path, { metadata: { name }, ...fields });
      return { type: 'created', revision: revisionOf(created) };
    }
    if (random() < 0.2) {
      await server.api.delete(`${path}/${name}`);
      return { type: 'deleted', revision: await currentRevision() };
    }
    const [subresource, patch, text] = pick([update, annotate])(n);
    const updated = await server.api.patch(`${path}/${name}${subresource}`, 'merge', patch);
    return { type: 'updated', revision: revisionOf(updated), text };
  }

  for (let n = 1; n <= 40; n++) {
    const prefix = pick(Object.keys(kindsByPrefix));
    const writes = writesByPrefix.get(prefix) ?? [];
    writesByPrefix.set(prefix, writes);
    if (random() < 0.25 && (await currentRevision()) > compacted) {
      compacted = await currentRevision();
      expect(await viewer.sendCommand({ type: 'compact', revision: compacted })).toMatchObject({
        code: 200,
      });
    }
    writes.push(await write(prefix, writes.at(-1), n));

    await checkHistory(`/registry/${prefix}/default/${name}`, writes, compacted);
  }
});
