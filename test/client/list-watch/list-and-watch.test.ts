import { getEventListeners } from 'node:events';
import { isOutage, listAndWatch } from '../../../client/list-watch/list-and-watch.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { ManualClock } from './manual-clock.ts';
import { failure, ScriptedCollection, settle } from './scripted-collection.ts';

const selectors = { labelSelector: 'app=web', fieldSelector: 'type=Opaque' };
const firstPage = { items: [], metadata: { continue: 'next' } };
const added = { type: 'ADDED', object: { metadata: { resourceVersion: '8' } } };
const lostConnection = Object.assign(new Error('connection lost'), { code: 'ECONNRESET' });

let server, clock, stop, updates;
beforeEach(() => {
  [server, clock] = [new ScriptedCollection(), new ManualClock()];
  [stop, updates] = [new AbortController(), []];
});

async function follow() {
  onTestFinished(() => stop.abort());
  for await (const update of listAndWatch(server, { selectors, clock, signal: stop.signal }))
    updates.push(update.type === 'FAILED' ? `FAILED ${update.verb}` : update.type);
}

/** Ends the backoff, and returns its delay. */
async function retry() {
  await settle();
  const [delayMs] = clock.fireBackoffs();
  await settle();
  return delayMs;
}

describe('listAndWatch', () => {
  it('sends both selectors with every kind of request', async () => {
    server.pages = [firstPage, failure(410)];
    void follow();
    await server.send(lostConnection);
    await retry();
    expect(server.requests.join()).toBe('list 500,list 500,list all,watch 7,list 1,watch 7');
    expect(server.options).toMatchObject(Array(6).fill(selectors));
  });

  it.each([
    [failure(429), ['watch 7']],
    [failure(502), ['list 1', 'watch 7']],
    [failure(503), ['list 1', 'watch 7']],
    [lostConnection, ['list 1', 'watch 7']],
    [failure(410), ['list 500', 'watch 7']],
    [failure(500), ['list 500', 'watch 7']],
  ])('follows a watch that fails with %p by %j', async (error, requests) => {
    void follow();
    await server.send(error);
    await retry();
    await server.send('end');
    await retry();
    expect(updates[1]).toBe('FAILED watch');
    expect(server.requests.slice(2)).toEqual([...requests, 'watch 7']);
  });

  it('starts the list again if a later page fails', async () => {
    server.pages = [firstPage, failure(503)];
    void follow();
    await retry();
    expect(updates).toEqual(['FAILED list', 'LISTED']);
    expect(server.requests).toEqual(['list 500', 'list 500', 'list 500', 'watch 7']);
  });

  it("abandons a list and a watch 15 seconds after the server's timeout", async () => {
    server.pages = ['hang'];
    void follow();
    await settle();
    expect(clock.fireDeadlines()).toEqual([75_000]);
    await retry();
    const { timeoutSeconds, allowWatchBookmarks, signal } = server.options.at(-1);
    expect(allowWatchBookmarks).toBe(true);
    expect(clock.fireDeadlines()).toEqual([(timeoutSeconds + 15) * 1000]);
    expect(signal.reason.name).toBe('TimeoutError');
  });

  it.each([
    ['resets', 'an event', 0, [added]],
    ['keeps', 'a bookmark', 0, [{ ...added, type: 'BOOKMARK' }]],
    ['resets', 'a watch that ends after half a second', 500, ['end']],
    ['keeps', 'a watch that ends sooner', 499, ['end']],
    ['resets', 'an attempt of more than ten seconds', 10_001, []],
    ['keeps', 'a shorter attempt', 10_000, []],
  ])('%s its backoff after %s', async (result, _, durationMs, messages) => {
    clock.nowMs = 1_000_000;
    void follow();
    await server.send(failure(429));
    await retry();
    clock.nowMs += durationMs;
    for (const message of [...messages, failure(429)]) await server.send(message);
    expect((await retry()) < 100 ? 'resets' : 'keeps').toBe(result);
  });

  it('ends at the signal without a failure, a timer or a listener', async () => {
    const following = follow();
    await settle();
    expect(getEventListeners(stop.signal, 'abort')).toHaveLength(1);
    stop.abort();
    await following;
    expect([updates, clock.size]).toEqual([['LISTED'], 0]);
  });
});

it('isOutage holds for a lost connection, 429 and 5xx', () => {
  const errors = [lostConnection, 'thrown', failure(429), failure(500), failure(403), failure(499)];
  expect(errors.map(isOutage)).toEqual([true, true, true, true, false, false]);
});
