// Runs the same etcdctl commands against frontdesk and etcd, and compares the output.
import { describeWithEtcd } from '../../support/programs/describe-with-etcd.ts';
import { EtcdProcess, frontdeskEtcd } from '../../support/programs/etcd-process.ts';
import { EtcdctlFixture } from './etcdctl-fixture.ts';
import { scripts } from './scripts.ts';

/** Lowers the bcrypt cost, because every authenticated command requests a token. */
const cheapHashes = ['--bcrypt-cost=4'];

describeWithEtcd('etcdctl output matches that for etcd', () => {
  let servers: readonly EtcdProcess[] = [];
  let ours: EtcdctlFixture;
  let theirs: EtcdctlFixture;

  beforeAll(async () => {
    const [here, there] = await Promise.all([
      EtcdProcess.start({ program: frontdeskEtcd, args: cheapHashes }),
      EtcdProcess.start({ args: cheapHashes }),
    ]);
    servers = [here, there];
    ours = new EtcdctlFixture(here.endpoint);
    theirs = new EtcdctlFixture(there.endpoint);
  });

  afterAll(async () => {
    await Promise.all([ours.close(), theirs.close()]);
    await Promise.all(servers.map((server) => server.stop()));
  });

  test.each(scripts)('$name', async (script) => {
    const [here, there] = await Promise.all([ours.runScript(script), theirs.runScript(script)]);
    expect(here).toEqual(there);
  });
});
