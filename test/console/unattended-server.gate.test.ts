// Opens the console on a server that was compacted, restarted, restored or written to while no page
// was open, and compares what each view computes with the server's state.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { KeyResponse, ListedKeys, TableResponse } from '../../console/api-types.ts';
import { unpackReport } from '../../console/report/packed-report.ts';
import { historyCaption } from '../../console/ui/captions/select-caption.ts';
import { PlaybackScheduler } from '../../console/ui/playback/scheduler.ts';
import { BackgroundFilter } from '../../console/ui/state/background-filter.ts';
import { EventStore } from '../../console/ui/state/event-store.ts';
import { computeControllerChart } from '../../console/ui/view-model/controller-chart.ts';
import { computeFrame } from '../../console/ui/view-model/frame.ts';
import { listMatchingKeys } from '../../console/ui/view-model/key-list.ts';
import { configMap } from '../support/objects/objects.ts';
import { configmaps } from '../support/servers/running-server.ts';
import { runCommand, ServerProcess } from '../support/servers/server-process.ts';
import { Viewer, type ViewerStream } from './viewer.ts';

const prefix = '/registry/configmaps/default/';
const leases = '/apis/coordination.k8s.io/v1/namespaces/default/leases';
const events = '/api/v1/namespaces/default/events';

let directory: string;
let server: ServerProcess;
let viewer: Viewer;

async function start(): Promise<void> {
  server = await ServerProcess.start(['--console=control'], join(directory, 'data'));
  const { text } = await server.api.get('/debug/console-link');
  viewer = await Viewer.login(/http:[^"\s]+/.exec(text)[0]);
}

async function stop(): Promise<void> {
  viewer.disconnect();
  await server.stop();
}

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'frontdesk-'));
  await start();
}, 60_000);
afterAll(async () => {
  await stop();
  await rm(directory, { recursive: true });
}, 60_000);

const revisionOf = ({ json }): number => Number(json.metadata.resourceVersion);
const paint = async (color: string): Promise<number> =>
  revisionOf(await server.api.patch(`${configmaps}/notes`, 'merge', { data: { color } }));

/** Returns the revision of the last write. The timeline gives none of these a column. */
async function writeInBackground(name: string): Promise<number> {
  await server.api.post(leases, { metadata: { name } });
  await server.api.patch(`${leases}/${name}`, 'merge', { spec: { holderIdentity: 'me' } });
  const event = { metadata: { name }, involvedObject: { namespace: 'default' } };
  return revisionOf(await server.api.post(events, event));
}

async function compact(): Promise<void> {
  await server.api.post(configmaps, configMap('notes', { color: 'red' }));
  await paint('blue');
  const revision = await writeInBackground('first');
  await viewer.sendCommand({ type: 'compact', revision });
}

async function restartAndWrite(): Promise<void> {
  await stop();
  await start();
  await paint('yellow');
  await paint('green');
  await server.api.post(configmaps, configMap('gone'));
  await server.api.delete(`${configmaps}/gone`);
  await writeInBackground('second');
}

async function restore(): Promise<void> {
  const file = join(directory, 'backup.db');
  const saved = await runCommand(['snapshot', 'save', file, '--kubeconfig', server.kubeconfigPath]);
  await paint('undone');
  await stop();
  const recovered = await runCommand(['recover', '--data-dir', server.dataDir, '--from', file]);
  expect([saved, recovered]).toMatchObject([{ code: 0 }, { code: 0 }]);
  await start();
}

/** `names` are the results of a search, and `writes` counts those since the last compaction. */
const histories = [
  { history: 'compacted', prepare: compact, color: 'blue', names: ['notes'], dots: 1, writes: 0 },
  {
    history: 'restarted and written to',
    prepare: restartAndWrite,
    color: 'green',
    names: ['notes', 'gone'],
    dots: 2,
    writes: 4,
  },
  { history: 'restored', prepare: restore, color: 'green', names: ['notes'], dots: 1, writes: 0 },
];

describe.each(histories)('the console of a server that was $history', (expected) => {
  const { prepare, color, names, dots, writes } = expected;
  let stream: ViewerStream;
  let listed: ListedKeys;
  beforeAll(async () => {
    await prepare();
    stream = await viewer.look();
    listed = await viewer.json('/keys');
    await stream.event('status');
    if (listed.revision > Number(stream.hello.oldestRevision))
      await stream.event('changed', ({ revision }) => revision === listed.revision);
  }, 60_000);

  /** Does what the page does. An external etcd has no log, and reports only changes. */
  function openPage(first: 'list' | 'replay', hasLog: boolean): PlaybackScheduler {
    const eventStore = new EventStore(true);
    eventStore.hasLog = hasLog;
    eventStore.oldestRevision = Number(stream.hello.oldestRevision);
    const scheduler = new PlaybackScheduler(eventStore);
    const filter = new BackgroundFilter();
    const endOfReplay = stream.events.findIndex(
      (event) => event.type !== 'status' && 'revision' in event && event.revision > listed.revision,
    );
    const replayed = stream.events.slice(0, endOfReplay < 0 ? undefined : endOfReplay);
    filter.add(replayed.filter(({ type }) => hasLog || type === 'changed'));
    const addList = () => eventStore.addListedKeys(listed.keys.flat(), listed.revision);
    if (first === 'list') addList();
    scheduler.handleEvents(filter.take(Infinity));
    if (first === 'replay') addList();
    scheduler.scheduleUpTo(Number(stream.hello.now) + 600_000);
    return scheduler;
  }

  const view = {
    columns: 100,
    rows: 5,
    watchers: 2,
    listed: [{ key: `${prefix}notes`, count: 1, bytes: 1 }],
  };

  describe.each([
    { first: 'list', hasLog: true },
    { first: 'replay', hasLog: true },
    { first: 'list', hasLog: false },
    { first: 'replay', hasLog: false },
  ] as const)('if the $first arrives first, and hasLog is $hasLog,', ({ first, hasLog }) => {
    function goLive() {
      const page = openPage(first, hasLog);
      return {
        page,
        eventStore: page.eventStore,
        frame: computeFrame(page, page.schedule.end, view),
      };
    }

    it('opens a key and a table', async () => {
      const revision = `revision=${goLive().frame.storeRevision}`;
      const key = await viewer.json<KeyResponse>(`/key?key=${prefix}notes&${revision}`);
      expect(key).toMatchObject({ value: expect.stringContaining(`color: ${color}`) });
      const table = await viewer.json<TableResponse>(`/table?folder=${prefix}&${revision}`);
      expect(table.rows.map(([name]) => name)).toEqual(['notes']);
    });

    it('counts the keys, and finds the last Event and a deleted key that has a history', () => {
      const { eventStore, frame } = goLive();
      const search = (filter: string) =>
        listMatchingKeys(eventStore, frame.storeRevision, filter).map(({ key }) => key);
      expect(eventStore.keyHistories.countAt(frame.storeRevision)).toBe(listed.count);
      expect(search(prefix)).toEqual(names.map((name) => prefix + name));
      expect(search('events/')).toContain('/registry/events/default/first');
    });

    it('draws the writes of a key in order, on a line that starts before them', () => {
      const { frame } = goLive();
      const revisions = frame.columns.flatMap(({ column }) => column.revision ?? []);
      expect(revisions).toEqual([...new Set(revisions)].sort((a, b) => a - b));
      expect(frame.rows).toMatchObject([
        { state: { summary: `color: ${color}` }, spans: [[-Infinity, Infinity]] },
      ]);
      expect(frame.rows[0].dots).toHaveLength(dots);
    });

    it('says that the first revision of the timeline is compacted', () => {
      const { eventStore, page } = goLive();
      const past = computeFrame(page, eventStore.firstColumnNumber + 1, view);
      expect(past.compacted).toBe(stream.hello.oldestRevision);
      expect(historyCaption(eventStore, past)).toEqual({
        headline: `The store at revision ${past.revision}.`,
        description: expect.stringContaining('has been compacted'),
      });
    });
  });

  it('shows its leader, and names the user of each write in the controller view', () => {
    const page = openPage('list', true);
    expect(computeFrame(page, page.schedule.end, view).members).toMatchObject([{ role: 'leader' }]);
    const { actions } = computeControllerChart(page, page.schedule.end, 0);
    const users = actions.filter(({ key }) => key.startsWith(prefix)).map(({ user }) => user);
    expect(users).toEqual(Array(writes).fill('kubernetes-admin'));
  });

  it('lists a new request', async () => {
    await server.api.get(`${configmaps}/missing`);
    const { runs } = unpackReport(await viewer.json('/report'));
    expect(runs[0].rows).toContainEqual(expect.objectContaining({ name: 'missing', code: 404 }));
  });
});
