// One mistake gives one finding, however often the server or a controller reports it.
import { autoscaler } from '../../../support/objects/workloads.ts';
import { app } from '../objects.ts';
import { runTry, write } from '../run-try.ts';

it('a port name that three containers share is one note', async () => {
  const containers = ['a', 'b', 'c'].map((name, index) => ({
    name,
    image: 'nginx',
    ports: [{ name: 'http', containerPort: 80 + index }],
  }));
  expect(
    (await runTry(write(app('web', {}, { containers })), '--phases=install')).notes,
  ).toMatchObject([
    {
      message: expect.stringMatching(
        /containers\[1\].*duplicate port name.*; also for .*containers\[2\]/,
      ),
    },
  ]);
});

it('an autoscaler without requests is the same warning after its Pods were replaced', async () => {
  const version = (image: string) => write(app('web', { image }), autoscaler('web'));
  const { findings } = await runTry(
    version('b'),
    '--upgrade-from',
    version('a'),
    '--phases=upgrade',
  );
  expect(findings).toMatchObject([{ rule: 'warning-event', phase: 'install' }]);
});
