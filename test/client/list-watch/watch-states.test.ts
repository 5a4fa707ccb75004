import { DeadConnectionError } from '../../../client/list-watch/deadline.ts';
import { watchStates } from '../../../client/list-watch/watch-states.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { until } from '../../support/until.ts';
import { failure, ScriptedCollection } from './scripted-collection.ts';

const version = (resourceVersion) => ({ metadata: { resourceVersion } });

let server, stop;
beforeEach(() => {
  [server, stop] = [new ScriptedCollection(), new AbortController()];
});

/** Resolves to the states, or to the error. */
async function collect(onRetry, name = 'a') {
  onTestFinished(() => stop.abort());
  const states = [];
  try {
    for await (const state of watchStates(server, name, stop.signal, onRetry)) states.push(state);
    return states;
  } catch (error) {
    return error;
  }
}

describe('watchStates', () => {
  it('yields each state of the named object, and undefined for a deletion', async () => {
    server.pages = [{ items: [version('1')], ...version('1') }];
    const states = collect(undefined, 'a=b,c');
    await server.send({ type: 'MODIFIED', object: version('2') });
    await server.send({ type: 'DELETED', object: version('3') });
    stop.abort();
    expect(await states).toEqual([version('1'), version('2'), undefined]);
    const selector = { fieldSelector: String.raw`metadata.name=a\=b\,c` };
    expect(server.options).toEqual([selector, expect.objectContaining(selector)]);
  });

  it.each([
    [failure(410), false],
    [new DeadConnectionError('no response'), false],
    [failure(503), true],
  ])('continues after %p, and calls onRetry only for an outage', async (error, isReported) => {
    const reported = [];
    void collect((it) => reported.push(it));
    await server.send(error);
    expect(reported).toEqual(isReported ? [error] : []);
    await until(() => server.options.length > 2);
    expect(server.options[2]).toEqual({
      fieldSelector: 'metadata.name=a',
      signal: expect.any(AbortSignal),
    });
  });

  it.each([
    ['an outage without onRetry', 503, undefined, []],
    ['an outage before the first list', 503, () => undefined, [failure(503)]],
    ['a denial', 403, () => undefined, []],
  ])('fails for %s', async (_, code, onRetry, pages) => {
    server.pages = [...pages];
    const result = collect(onRetry);
    await server.send(failure(code));
    stop.abort();
    expect(await result).toMatchObject({ code });
  });
});
