import { once } from 'node:events';
import { get } from 'node:https';
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { selectRequestMarks, type TraceMark } from '../../../store/index.js';
import { configmap, configmaps, TestServer } from '../../support/running-server.js';

let server: TestServer;

beforeAll(async () => {
  server = await TestServer.start();
});
afterAll(() => server.stop());

it('traces a create from the socket through the Raft log to its watchers', async () => {
  const watching = get(server.options(`${configmaps}?watch=1`));
  await once(watching, 'response');
  const marks: TraceMark[] = [];
  const ended = new Promise<void>((resolve) => {
    server.server.trace.listen((marked) => {
      marks.push(marked);
      if (marked.mark === 'ended') resolve();
    });
  });
  await server.post(configmaps, configmap('seen'), { 'Audit-Id': 'create-1' });
  await ended;
  watching.destroy();
  const requestMarks = selectRequestMarks('create-1', marks);
  expect(requestMarks.map((each) => (each.mark === 'passed' ? each.name : each.mark))).toEqual([
    'received',
    'metrics',
    'request info',
    'deadline',
    'authentication',
    'audit',
    'impersonation',
    'fairness',
    'authorization',
    'read-only history',
    'breakpoint',
    'sent',
    'filled',
    'checked',
    'asked',
    'proposed',
    'logged',
    'saved',
    'committed',
    'applied',
    'entered',
    'watched',
    'answered',
    'ended',
  ]);
  expect(requestMarks).toContainEqual(
    expect.objectContaining({
      mark: 'watched',
      key: '/registry/configmaps/default/seen',
      watchers: 1,
    }),
  );
});
