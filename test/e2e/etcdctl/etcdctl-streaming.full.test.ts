// Tests long-running etcdctl commands: watches, locks, elections, lease keep-alives and mirrors.
// Each case runs against both frontdesk and etcd.
import { describeWithEtcd } from '../../support/programs/describe-with-etcd.ts';
import { EtcdProcess, frontdeskEtcd } from '../../support/programs/etcd-process.ts';
import { EtcdctlFixture } from './etcdctl-fixture.ts';

const programs = [
  ['frontdesk etcd', frontdeskEtcd],
  ['etcd', ['etcd']],
] as const;

for (const [name, program] of programs) {
  describeWithEtcd(`long-running etcdctl commands against ${name}`, () => {
    let server: EtcdProcess;
    let ctl: EtcdctlFixture;

    beforeAll(async () => {
      server = await EtcdProcess.start({ program });
      ctl = new EtcdctlFixture(server.endpoint);
    });

    afterAll(async () => {
      await ctl.close();
      await server.stop();
    });

    const revision = async (): Promise<number> => {
      const response = JSON.parse(await ctl.expect('get', 'none', '-w', 'json')) as {
        header: { revision: number };
      };
      return response.header.revision;
    };

    test('watch from a revision prints past and then new events', async () => {
      const from = (await revision()) + 1;
      await ctl.expect('put', 'w/1', 'one');
      await ctl.expect('put', 'x/1', 'elsewhere');
      await ctl.expect('put', 'w/1', 'two');
      const watch = ctl.background('watch', '--prefix', 'w/', `--rev=${from}`);
      await watch.printed(/two\n$/);
      await ctl.expect('del', 'w/1');
      await ctl.expect('put', 'w/2', 'last');
      await watch.printed(/last\n$/);
      expect(await watch.stop()).toBe(
        'PUT\nw/1\none\nPUT\nw/1\ntwo\nDELETE\nw/1\n\nPUT\nw/2\nlast\n',
      );
    });

    test('watch with previous values', async () => {
      const from = (await revision()) + 1;
      await ctl.expect('put', 'p/1', 'one');
      await ctl.expect('put', 'p/1', 'two');
      await ctl.expect('del', 'p/1');
      const watch = ctl.background('watch', 'p/1', '--prev-kv', `--rev=${from}`);
      await watch.printed(/DELETE\np\/1\ntwo\np\/1\n\n$/);
      expect(await watch.stop()).toBe(
        'PUT\np/1\none\nPUT\np/1\none\np/1\ntwo\nDELETE\np/1\ntwo\np/1\n\n',
      );
    });

    test('watch from a compacted revision fails with the reason', async () => {
      await ctl.expect('put', 'gone', '1');
      await ctl.expect('put', 'gone', '2');
      const compacted = await revision();
      await ctl.expect('compaction', String(compacted));
      const { code, stderr } = await ctl.run(['watch', 'gone', '--rev=1']);
      expect(stderr).toContain(
        `watch was canceled (etcdserver: mvcc: required revision has been compacted)`,
      );
      expect(code).toBe(5);
    });

    test('watch -i runs several watches and reports progress', async () => {
      const from = (await revision()) + 1;
      await ctl.expect('put', 'i/1', 'one');
      await ctl.expect('put', 'j/1', 'two');
      // Start the watches in sequence, because etcdctl interleaves the output of concurrent
      // watches.
      const watch = ctl.background('watch', '-i');
      watch.write(`watch --rev=${from} i/1\n`);
      await watch.printed(/PUT\ni\/1\none\n/);
      watch.write(`watch --rev=${from} j/1\n`);
      await watch.printed(/PUT\nj\/1\ntwo\n/);
      watch.write('progress\n');
      expect(await watch.printed(/progress notify: \d+\n/)).toContain(
        `PUT\ni/1\none\nPUT\nj/1\ntwo\nprogress notify: ${from + 1}\n`,
      );
      await watch.stop();
    });

    test('a second lock request waits until the first is released', async () => {
      const first = ctl.background('lock', 'door');
      await first.printed(/^door\/[0-9a-f]+\n/);
      const second = ctl.background('lock', 'door');
      // Wait until the second client has written its key and is queued.
      while ((await ctl.expect('get', '--prefix', 'door/', '--keys-only')).split('\n').length < 4);
      await first.stop();
      await second.printed(/^door\/[0-9a-f]+\n/);
      await second.stop();
      expect(await ctl.expect('get', '--prefix', 'door/')).toBe('');
      expect(await ctl.expect('lock', 'door', 'echo', 'inside')).toContain('inside\n');
    });

    test('an election has one winner, and observers see it', async () => {
      const winner = ctl.background('elect', 'mayor', 'ada');
      await winner.printed(/^mayor\/[0-9a-f]+\nada\n/);
      const observer = ctl.background('elect', '--listen', 'mayor');
      await observer.printed(/ada\n$/);
      const next = ctl.background('elect', 'mayor', 'bob');
      while ((await ctl.expect('get', '--prefix', 'mayor/', '--keys-only')).split('\n').length < 4);
      await winner.stop();
      await next.printed(/^mayor\/[0-9a-f]+\nbob\n/);
      const observed = await observer.printed(/bob\n$/);
      expect(observed).toMatch(/^mayor\/[0-9a-f]+\nada\nmayor\/[0-9a-f]+\nbob\n$/);
      await observer.stop();
      await next.stop();
    });

    test('keep-alive renews a lease, and its keys are deleted when it expires', async () => {
      const granted = await ctl.expect('lease', 'grant', '2');
      const id = /lease (\w+) granted/.exec(granted)?.[1] ?? '';
      await ctl.expect('put', 'kept', 'x', `--lease=${id}`);
      const renewing = ctl.background('lease', 'keep-alive', id);
      await renewing.printed(/(keepalived with TTL\(2\)\n[^]*){2}/);
      expect(await ctl.expect('get', 'kept')).toBe('kept\nx\n');
      const watch = ctl.background('watch', 'kept', `--rev=${await revision()}`);
      await watch.printed(/PUT\nkept\nx\n/);
      await renewing.stop();
      // Without keep-alives, the lease expires.
      await watch.printed(/DELETE\nkept\n/);
      await watch.stop();
    });
  });
}

describeWithEtcd('etcdctl between two clusters', () => {
  test('make-mirror copies existing keys and later changes in both directions', async () => {
    const [ours, theirs] = await Promise.all([
      EtcdProcess.start({ program: frontdeskEtcd }),
      EtcdProcess.start(),
    ]);
    try {
      const here = new EtcdctlFixture(ours.endpoint);
      const there = new EtcdctlFixture(theirs.endpoint);
      await here.expect('put', 'ours/1', 'one');
      await there.expect('put', 'theirs/1', 'uno');
      const mirrors = [
        here.background('make-mirror', '--prefix=ours/', theirs.endpoint),
        there.background('make-mirror', '--prefix=theirs/', ours.endpoint),
      ];
      const untilSame = async (prefix: string, count: number): Promise<void> => {
        for (;;) {
          const outputs = await Promise.all(
            [here, there].map((ctl) => ctl.expect('get', '--prefix', prefix)),
          );
          if (outputs[0] === outputs[1] && outputs[0]?.split('\n').length === 2 * count + 1) return;
        }
      };
      await untilSame('ours/', 1);
      await untilSame('theirs/', 1);
      await here.expect('put', 'ours/2', 'two');
      await there.expect('put', 'theirs/2', 'dos');
      await untilSame('ours/', 2);
      await untilSame('theirs/', 2);
      await here.expect('del', 'ours/1');
      await untilSame('ours/', 1);
      for (const ctl of [here, there])
        expect(await ctl.expect('get', '--prefix', '', '--print-value-only')).toBe(
          'two\nuno\ndos\n',
        );
      await Promise.all(mirrors.map((mirror) => mirror.stop()));
    } finally {
      await Promise.all([ours.stop(), theirs.stop()]);
    }
  });
});
