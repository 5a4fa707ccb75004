import { ShutdownStack } from '../../../cluster/server/shutdown-stack.ts';

describe('the shutdown stack', () => {
  it('closes resources in reverse order, and immediately if they are added after shutdown', async () => {
    const closed: string[] = [];
    const lifetime = new ShutdownStack();
    const open = (name: string): void => {
      lifetime.defer(() => {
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
