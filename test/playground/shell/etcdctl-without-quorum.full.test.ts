// Runs each command of the page's etcdctl on the last of three members. The exit codes are those of
// etcd 3.7.1, and are also checked against the real programs if TEST_ETCD selects that release.
import { execFile, spawnSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { iterate } from '../../../playground/cluster/channel.ts';
import { serveEtcdCall } from '../../../playground/cluster/etcd-service.ts';
import { commands } from '../../../playground/shell/etcdctl/commands.ts';
import { Shell } from '../../../playground/shell/shell.ts';
import type { ShellHost } from '../../../playground/shell/types.ts';
import { systemClock } from '../../../runtime/time/clock.ts';
import { TestNodes } from '../../store/member/test-nodes.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { startEtcdCluster } from '../../support/programs/etcd-process.ts';
import { until } from '../../support/until.ts';

/** The real etcdctl waits for a quorum without a limit. The page's fails after its timeout. */
const waits = 'waits';
const waitSeconds = 15;
/** The limit for the other commands, which only a hung one reaches. */
const maxSeconds = 60;

/** These start before the quorum is lost. */
const earlyExitCodes = {
  'etcdctl watch early': 5,
  'etcdctl lock --ttl 5 early': 1,
  "etcdctl lease keep-alive $(etcdctl lease grant 5 | cut -d' ' -f2)": 0,
};

const exitCodes = {
  'etcdctl get a': 1,
  'etcdctl get a --consistency=s': 0,
  'etcdctl put a 2': 1,
  'etcdctl del a': 1,
  'etcdctl watch a': 5,
  "printf '\\nget a\\n\\n\\n' | etcdctl txn": 1,
  "printf '\\nget a --consistency=s\\n\\n\\n' | etcdctl txn": 0,
  'etcdctl compaction 1': 1,
  'etcdctl lease grant 5': 1,
  'etcdctl lease revoke LEASE': 1,
  'etcdctl lease timetolive LEASE': waits,
  'etcdctl lease list | grep LEASE': 0,
  'etcdctl lease keep-alive LEASE': 0,
  'etcdctl lease keep-alive --once LEASE': 2,
  'etcdctl lock mutex': waits,
  'etcdctl elect chair anna': waits,
  'etcdctl elect -l chair': waits,
  'etcdctl member list': 1,
  'etcdctl member list --consistency=s': 0,
  'etcdctl member add new --peer-urls=http://127.0.0.1:1': 1,
  'etcdctl member add new --learner --peer-urls=http://127.0.0.1:1': 1,
  'etcdctl member remove MEMBER': 1,
  'etcdctl member promote MEMBER': 1,
  'etcdctl endpoint status': 0,
  'etcdctl endpoint status --cluster': 1,
  'etcdctl endpoint health': 1,
  'etcdctl endpoint health --cluster': 1,
  'etcdctl endpoint hashkv': 0,
  'etcdctl endpoint hashkv --cluster': 1,
  'etcdctl alarm list': 1,
  'etcdctl alarm disarm': 1,
  'etcdctl defrag': 0,
  'etcdctl defrag --cluster': 1,
  'etcdctl move-leader MEMBER': 128,
  'etcdctl snapshot save a.db && etcdutl snapshot status a.db': 0,
};

type Run = (line: string, limitSeconds?: number) => Promise<{ code: unknown; output: string }>;

async function runWithoutQuorum(run: Run, stopOthers: () => Promise<void>) {
  await run('etcdctl put a 1');
  const [, lease] = /lease (\w+) granted/.exec((await run('etcdctl lease grant 600')).output);
  const [, member] = /(\w+), started/.exec((await run('etcdctl member list')).output);
  const start = (lines: object) =>
    Object.entries(lines).map(async ([line, expected]) => {
      const { code } = await run(
        line.replace('LEASE', lease).replace('MEMBER', member),
        expected === waits ? waitSeconds : maxSeconds,
      );
      return [line, code];
    });
  const early = start(earlyExitCodes);
  await until(async () => /found 3 leases/.test((await run('etcdctl lease list')).output));
  await until(async () => /early\/\w/.test((await run('etcdctl get early --prefix')).output));
  await stopOthers();
  await until(async () => /no leader/.test((await run('etcdctl endpoint status')).output));
  return Object.fromEntries(await Promise.all([...early, ...start(exitCodes)]));
}

it('the table has each command, except the restore, which calls no member', () => {
  const lines = Object.keys(exitCodes).join('\n');
  const missing = [...commands.keys()].filter((name) => !new RegExp(`tl ${name}`).test(lines));
  expect(missing).toEqual(['snapshot restore']);
});

it("the page's etcdctl succeeds or fails without a quorum as etcd 3.7 does", async () => {
  const nodes = new TestNodes();
  onTestFinished(() => nodes.close());
  const [member] = await nodes.bootstrap('a', 'b', 'c');
  await nodes.leader();
  const callEtcd: ShellHost['callEtcd'] = (call, signal) =>
    iterate((sink) => serveEtcdCall(member, {}, sink, call), signal);
  const shell = new Shell({ callEtcd } as ShellHost, (text) => Promise.resolve(text));
  const run: Run = async (line, limitSeconds = maxSeconds) => {
    let output = '';
    const session = shell.openSession({ columns: 1000, write: (text) => (output += text) });
    const cancel = systemClock.after(limitSeconds * 1000, () => session.interrupt());
    const code = await session.run(line);
    cancel();
    return { code, output };
  };
  const codes = await runWithoutQuorum(run, async () => {
    await nodes.stop('b');
    await nodes.stop('c');
  });
  const failing = Object.entries(exitCodes).map(([line, code]) => [
    line,
    code === waits ? 1 : code,
  ]);
  expect(codes).toEqual({ ...earlyExitCodes, ...Object.fromEntries(failing) });
});

const isVersion37 = /Version: 3\.7\./.test(String(spawnSync('etcd', ['--version']).stdout));

(isVersion37 ? it : it.skip)(
  'etcd 3.7 has the exit codes of the table',
  async () => {
    const members = await startEtcdCluster();
    const cwd = await mkdtemp(join(tmpdir(), 'frontdesk-etcdctl-'));
    onTestFinished(async () => {
      await Promise.all(members.map((member) => member.stop()));
      await rm(cwd, { recursive: true });
    });
    const env = { PATH: process.env['PATH'], ETCDCTL_ENDPOINTS: members[0].endpoint };
    const run: Run = (line, limitSeconds = maxSeconds) =>
      new Promise((resolve) => {
        // `timeout` ends the whole pipeline, which is in its process group.
        const args = ['--signal=KILL', String(limitSeconds), 'bash', '--norc', '-c', line];
        execFile('timeout', args, { env, cwd }, (error, output) => {
          resolve({ code: error?.signal === 'SIGKILL' ? waits : (error?.code ?? 0), output });
        });
      });
    const codes = await runWithoutQuorum(run, async () => {
      await Promise.all(members.slice(1).map((member) => member.kill()));
    });
    expect(codes).toEqual({ ...earlyExitCodes, ...exitCodes });
  },
  90_000,
);
