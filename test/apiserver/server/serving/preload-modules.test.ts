import { setImmediate as turn } from 'node:timers/promises';
import { expect, it } from '@jest/globals';
import { preloadModules } from '../../../../apiserver/server/serving/preload-modules.js';
import { SteppedClock } from '../../../support/stepped-clock.js';

it('preloads lazy modules after startup unless the server stops first', async () => {
  for (const isStopped of [false, true]) {
    const clock = new SteppedClock(0);
    const stop = new AbortController();
    const loaded: string[] = [];
    const part = (name: string) => (): Promise<void> => {
      loaded.push(name);
      return name === 'a' ? Promise.reject(new Error('EMFILE')) : Promise.resolve();
    };
    const done = preloadModules(clock, stop.signal, [part('a'), part('b')]);
    await turn();
    expect(loaded).toEqual([]);
    if (isStopped) stop.abort();
    else clock.advance(2_000);
    await done;
    expect(loaded).toEqual(isStopped ? [] : ['a', 'b']);
  }
});
