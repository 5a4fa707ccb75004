// Tests the etcd harness itself. Many tests rely on it to restart etcd on the same port with the
// same data.
import { describeWithEtcd } from './describe-with-etcd.ts';
import { etcdctl, EtcdProcess, startEtcdCluster } from './etcd-process.ts';

describeWithEtcd('a real etcd', () => {
  const running: EtcdProcess[] = [];
  afterEach(async () => {
    await Promise.all(running.splice(0).map((member) => member.stop()));
  });

  it('keeps its data and port after a kill and restart', async () => {
    const etcd = await EtcdProcess.start({ isQuick: false });
    running.push(etcd);
    const { endpoint } = etcd;
    expect(await etcdctl(['put', 'a', '1'], [endpoint])).toMatchObject({ code: 0, stdout: 'OK\n' });
    await etcd.restart();
    expect(etcd.endpoint).toBe(endpoint);
    expect((await etcdctl(['get', 'a'], [endpoint])).stdout).toBe('a\n1\n');
  });

  it('starts as a three-member cluster', async () => {
    running.push(...(await startEtcdCluster(3)));
    const endpoints = running.map(({ endpoint }) => endpoint);
    const members = await etcdctl(['member', 'list'], endpoints);
    expect(members.stdout.match(/, started, m[123], /g)).toHaveLength(3);
    expect((await etcdctl(['endpoint', 'health'], endpoints)).code).toBe(0);
  });
});
