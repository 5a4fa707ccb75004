// Members that start with their old data after the cluster has gone on without them.
import { onTestFinished } from '../../support/cleanup.ts';
import { runCommand } from '../../support/servers/server-process.ts';
import { until } from '../../support/until.ts';
import { JoinedCluster } from './joined-cluster.ts';

async function stoppedCluster() {
  const cluster = new JoinedCluster();
  onTestFinished(() => cluster.close());
  const members = [await cluster.start('a'), await cluster.start('b'), await cluster.start('c')];
  await Promise.all(members.map((member) => member.stop()));
  return members;
}

it('two former members stop when they reach the recovered server, which keeps serving', async () => {
  const [a, b, c] = await stoppedCluster();
  await runCommand(['recover', `--data-dir=${c.dataDir}`]);
  await c.start();
  for (const member of [a, b]) member.launch();
  await Promise.all([a.exits(), b.exits()]);
  for (const { output } of [a, b]) expect(output).toContain('was removed from its cluster');
  expect((await c.listMembers()).members).toMatchObject([{ name: 'c', state: 'healthy' }]);
}, 120_000);

it('a survivor advises a recovery, also after the others have started again without data', async () => {
  const [a, b, c] = await stoppedCluster();
  await Promise.all([a.loseDisk(), b.loseDisk()]);
  c.launch();
  await until(() => /no quorum, at revision \d+\. .* frontdesk recover/.test(c.output), 60_000);
  await c.stop();

  await a.start();
  await b.start();
  await expect(c.start()).rejects.toThrow(
    /different history than that of a and b.*frontdesk recover/,
  );
}, 120_000);
