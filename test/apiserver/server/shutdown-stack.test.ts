import { describe, expect, it } from '@jest/globals';
import { Lifetime } from '../../../apiserver/server/shutdown-stack.js';

describe('the lifetime of a server', () => {
  it('closes in reverse, and at once what a start that was given up has still opened', async () => {
    const closed: string[] = [];
    const lifetime = new Lifetime();
    const open = (name: string): void => {
      lifetime.closesLater(() => {
        closed.push(name);
        return Promise.resolve();
      });
    };
    open('store');
    open('listener');
    await lifetime.end();
    open('late listener');
    expect(closed).toEqual(['listener', 'store', 'late listener']);
  });
});
