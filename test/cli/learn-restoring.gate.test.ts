// Tests conflicting console commands: a backup restore and concurrent member control.
import { ConsoleRequestError } from '../../console/control-commands.ts';
import { createProcessControl } from '../../cli/learn/console-adapter.ts';
import { startStore, type Store } from '../../store/start-store.ts';

let store: Store;

beforeAll(async () => {
  store = await startStore({ listenClientUrls: [] });
});
afterAll(() => store.stop());

it('rejects starting, killing or pausing a member during a restore', async () => {
  const processes = createProcessControl([], store.kv);
  const restoring = processes.restore('/there/is/no/such/file');
  for (const act of ['start', 'kill', 'pause'] as const)
    expect(() => {
      processes[act]('member-1');
    }).toThrow(ConsoleRequestError);
  await expect(restoring).rejects.toThrow();
  expect(() => {
    processes.start('member-1');
  }).not.toThrow();
});
