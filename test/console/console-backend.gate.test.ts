import { ConsoleBackend } from '../../console/console-backend.ts';

it('stops a removed member after a restore was rejected', async () => {
  const killed = [];
  const processes = {
    kill: (name) => killed.push(name),
    restore: () => Promise.reject(new Error('not a snapshot')),
  };
  const clock = { now: () => 0, after: (_ms, callback) => callback() };
  const backend = new ConsoleBackend({ keyRoot: '/registry', links: [], clock, processes }, String);
  const report = (applied, names) => {
    const members = names.map((name, id) => ({ id: String(id), name, hasStarted: true }));
    backend.publish({ type: 'membership', at: 0, member: 'a', applied, members });
  };
  report(5, ['a', 'b', 'c']);
  await expect(backend.execute({ type: 'restore', file: 'x' })).rejects.toThrow('not a snapshot');
  report(6, ['a', 'b']);
  expect(killed).toEqual(['c']);
});
