// Changes the members of `frontdesk learn` with the real etcdctl.
import { spawnSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from '../support/cleanup.ts';
import { LearnProcess } from '../support/servers/learn-process.ts';
import { itNeeding } from '../support/needing.ts';

const itWithEtcdctl = itNeeding('etcdctl', spawnSync('etcdctl', ['version']).status === 0);

/** The leader refuses a change until the voters have been connected for five seconds. */
const untilAccepted = (command) => `until ${command}; do sleep 1; done`;

itWithEtcdctl(
  'learn starts again at each stage of a replacement, and heal finishes it',
  async () => {
    const dir = await mkdtemp(join(tmpdir(), 'frontdesk-members-'));
    let learn = await LearnProcess.start([`--data-dir=${dir}`]);
    onTestFinished(async () => {
      await learn.stop();
      await rm(dir, { recursive: true, force: true });
    });
    const restart = async () => {
      await learn.stop();
      learn = await LearnProcess.start([`--data-dir=${dir}`]);
    };
    await learn.run('kubectl create configmap kept --from-literal=a=b');
    await learn.run(
      untilAccepted('etcdctl member remove $(etcdctl member list | grep member-1 | cut -d, -f1)'),
    );
    await restart();
    const advice = await learn.run('frontdesk learn heal member-1');
    expect(advice).toContain('member-1 was removed');
    await learn.run(untilAccepted(/etcdctl member add.*/.exec(advice)[0]));
    await restart();
    await learn.run('frontdesk learn heal member-1');
    await learn.run(untilAccepted('etcdctl member list | grep member-1'));
    await restart();
    expect(await learn.run('frontdesk learn heal && etcdctl member list')).toMatch(
      /(?:.*, started, .*, false\n){3}$/,
    );
    await learn.run(untilAccepted('frontdesk learn heal | grep Nothing'));
    expect(await learn.run('frontdesk learn read /registry/configmaps/default/kept')).toMatch(
      /(?:.*a: b\n){3}/,
    );
  },
  300_000,
);
