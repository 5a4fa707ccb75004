// Runs each command line in bash with the real etcdctl, and in the playground's shell with the page's
// own. Each has a store of its own. docs/reference/differences.md lists the differences.
import { execFile, spawnSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { iterate } from '../../../playground/cluster/channel.ts';
import { serveEtcdCall } from '../../../playground/cluster/etcd-service.ts';
import { Shell } from '../../../playground/shell/shell.ts';
import type { ShellHost } from '../../../playground/shell/types.ts';
import { runEtcd } from '../../store/etcd-server/running-etcd.ts';
import { describeWithEtcd } from '../../support/programs/describe-with-etcd.ts';
import { until } from '../../support/until.ts';

async function openStore() {
  const store = await runEtcd();
  // With --cluster, etcdctl connects to this URL.
  await store.member.publishClientUrls([store.url]);
  return store;
}

describeWithEtcd("the page's etcdctl", () => {
  let directory: string;
  let stores;
  let shell: Shell;
  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'frontdesk-etcdctl-'));
    stores = { real: await openStore(), page: await openStore() };
    const callEtcd: ShellHost['callEtcd'] = (call, signal) =>
      iterate((sink) => serveEtcdCall(stores.page.member, {}, sink, call), signal);
    shell = new Shell({ callEtcd } as ShellHost, (text) => Promise.resolve(text));
  });
  afterAll(async () => {
    await Promise.all([stores.real.close(), stores.page.close()]);
    await rm(directory, { recursive: true });
  });

  const runReal = (line: string) =>
    new Promise<{ code: unknown; stdout: string; stderr: string }>((resolve) => {
      const env = { PATH: process.env['PATH'], ETCDCTL_ENDPOINTS: stores.real.url };
      execFile('bash', ['--norc', '-c', line], { env, cwd: directory }, (error, stdout, stderr) =>
        resolve({ code: error?.code ?? 0, stdout, stderr }),
      ).stdin.end();
    });

  function openTerminal() {
    const terminal = { text: '', columns: 1000, write: (text) => (terminal.text += text) };
    return { terminal, session: shell.openSession(terminal) };
  }

  async function runPage(line: string) {
    const { terminal, session } = openTerminal();
    await session.run(`export ETCDCTL_ENDPOINTS=${stores.page.url}`);
    const code = await session.run(`${line} > out 2> err`);
    const read = async (file: string): Promise<string> => {
      terminal.text = '';
      await session.run(`cat ${file}`);
      return terminal.text
        .split('\r\n')
        .slice(1, -1)
        .map((row) => `${row}\n`)
        .join('');
    };
    return { code, stdout: await read('out'), stderr: await read('err') };
  }

  /** Keeps only the error from stderr, without the advice that can follow a semicolon. */
  const comparable = ({ code, stdout, stderr }) => ({
    code,
    // The real etcdctl prints its usage after an invalid flag.
    stdout: stdout.replace(/^NAME:[^]*/, '').replace(/:\d{4,5}\b/g, ':port'),
    error: /^Error: ([^;\n]*)/m.exec(stderr)?.[1],
  });

  async function compare(lines: readonly string[]): Promise<void> {
    const [real, page] = [[], []];
    for (const line of lines) {
      real.push({ line, ...comparable(await runReal(line)) });
      page.push({ line, ...comparable(await runPage(line)) });
    }
    expect(page).toEqual(real);
  }

  const txn = (input: string, flags = '') => `printf '${input}' | etcdctl txn ${flags}`;
  const inFormats = (line: string) => ['', '-w json', '-w fields'].map((w) => `${line} ${w}`);

  it('puts, gets and deletes as the real one does', async () => {
    await compare([
      'etcdctl put a 1',
      ...inFormats('etcdctl put a "ü 2" --prev-kv'),
      'etcdctl put ab 0',
      'echo piped | etcdctl put b',
      'etcdctl put -- c -1',
      'etcdctl put empty ""',
      'etcdctl put a --ignore-value',
      ...inFormats('etcdctl get a --prefix --limit 1'),
      ...inFormats('etcdctl get none'),
      'etcdctl -w json get empty',
      'etcdctl get a c',
      'etcdctl get "" --prefix --keys-only',
      'etcdctl get b --from-key --print-value-only',
      'etcdctl get a --rev=2 --hex --consistency=s',
      'etcdctl get a z --order=descend --limit=2',
      'etcdctl get a z --sort-by=MODIFY --keys-only',
      ...inFormats('etcdctl del ab c --prev-kv'),
      'etcdctl del e --prefix -w json --prev-kv',
    ]);
  });

  it('runs transactions as the real one does', async () => {
    await compare([
      ...inFormats(
        txn('mod("a") > "0"\\nver("t") = "0"\\n\\nput t "x y"\\ndel none\\n\\nput t z\\n\\n'),
      ),
      txn('value("t") != "z"\\n\\n\\nget t --keys-only\\ndel t --prev-kv\\n\\n', '-i'),
      txn('create("t") < "1"\\n\\nget a\\nput t 1\\n\\n\\n', '-w json'),
      txn('a\\n\\n\\n\\n'),
      txn('mod("a") = "x"\\n\\n\\n\\n'),
      txn('\\nlease grant\\n\\n\\n'),
      txn('\\nput a 1\\n'),
      txn('\\nput a 1\\nput a 2\\n\\n\\n'),
      'etcdctl txn a',
    ]);
  });

  it('prints the events of a watch as the real one does', async () => {
    await compare(['etcdctl put w 1', 'etcdctl del w']);
    const { stdout: json } = await runReal('etcdctl get w -w json');
    const { revision } = JSON.parse(json).header;
    for (const flags of [`--rev=${revision - 1}`, `--rev=${revision} --prefix --prev-kv -w json`]) {
      const [watch, head] = [
        `etcdctl watch w ${flags}`,
        `head -n ${flags.includes('json') ? 1 : 6}`,
      ];
      const real = await runReal(`exec 3< <(exec ${watch}); ${head} <&3; kill $!`);
      const page = await runPage(`${watch} | ${head}`);
      expect(real.stdout).toMatch(/DELETE|"type":1/);
      expect(page.stdout).toBe(real.stdout);
    }
  });

  it('compacts, lists the members and saves a snapshot as the real one does', async () => {
    await compare([
      'etcdctl compaction 3 --physical',
      'etcdctl compaction 3',
      'etcdctl compact 3',
      'etcdctl compaction 999',
      'etcdctl get a --rev=2',
      'etcdctl watch a --rev=2',
      'etcdctl watch a --rev=2 -w json',
      ...inFormats('etcdctl member list'),
      'etcdctl member list -w table',
      'etcdctl snapshot save a.db',
    ]);
  });

  // Later versions have more columns.
  const isVersion34 = String(spawnSync('etcdctl', ['version']).stdout).includes('version: 3.4.');
  (isVersion34 ? it : it.skip)(
    'prints the status and the hash of an endpoint as etcdctl 3.4 does',
    async () => {
      await compare([
        ...inFormats('etcdctl endpoint status'),
        'etcdctl endpoint status --cluster -w table',
        `etcdctl endpoint hashkv -w json | sed -E 's/"hash":[0-9]+/HASH/'`,
      ]);
    },
    60_000,
  );

  it('checks and maintains a member as the real one does', async () => {
    const withoutTimes = `2>&1 | sed -E 's/[0-9.]+.s/TIME/'`;
    const withoutPadding = `| tr -d ' -'`;
    await compare([
      ...inFormats('etcdctl endpoint health --cluster').map((line) => `${line} ${withoutTimes}`),
      `etcdctl endpoint health -w table ${withoutTimes} ${withoutPadding}`,
      `etcdctl endpoint hashkv | sed -E 's/, [0-9]+$/, HASH/'`,
      'etcdctl defrag --cluster',
      'etcdctl alarm list',
      'etcdctl move-leader',
    ]);
    for (const { member } of [stores.real, stores.page])
      await member.maintenance.activateAlarm({ memberId: 7n, alarm: 'nospace' });
    expect(await runPage('etcdctl endpoint health')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('Active Alarm(s): NOSPACE'),
    });
    await compare(['etcdctl alarm list', 'etcdctl alarm disarm', 'etcdctl alarm list']);
  });

  it('rejects mistakes with the messages and exit codes of the real one', async () => {
    const mistakes = `get; get ""; get a b --prefix; get a --prefix --from-key; get a --rev=999
      get a --consistency=x; get a --order=x; get a --sort-by=x; get a --nothing; get a -w x
      get a -w table; get a --print-value-only -w json; put; put a; put "" 1; put a 1 --ignore-value
      put none --ignore-value; del; del ""; del a b --prefix; watch; watch a b --prefix; compaction
      snapshot save`;
    await compare(mistakes.split(/\s*[;\n]\s*/).map((args) => `etcdctl ${args}`));
  });

  it('grants, uses and revokes a lease as the real one does', async () => {
    // Each store chooses its own IDs, and the remaining time depends on the machine.
    const masked = `| sed -E 's/[0-9a-f]{15,}/ID/g' | sed -E 's/\\b59[0-9]\\b|59[0-9]s|600s?/TTL/g'`;
    const withLease = (line: string) =>
      `ID=$(etcdctl lease list | tail -n 1); etcdctl ${line} ${masked}`;
    await compare([
      ...inFormats('etcdctl lease list'),
      `etcdctl lease grant 600 ${masked}`,
      ...[
        'put zoo 1 --lease=$ID',
        'put zoo 2 --ignore-lease',
        'get zoo -w json',
        ...inFormats('lease list'),
        ...inFormats('lease timetolive $ID'),
        ...inFormats('lease timetolive --keys $ID'),
        ...inFormats('lease keep-alive --once $ID'),
      ].map(withLease),
      withLease('lease revoke $ID'),
      'etcdctl get zoo',
      ...inFormats('etcdctl lease timetolive 1f'),
      'etcdctl lease revoke 1f',
      'etcdctl lease keep-alive 1f',
      'etcdctl lease keep-alive --once 1f',
      'etcdctl put zoo 1 --lease=1f',
      'etcdctl put zoo 1 --lease=x',
      ...['grant', 'grant x', 'revoke', 'revoke x', 'timetolive', 'keep-alive'].map(
        (args) => `etcdctl lease ${args}`,
      ),
      ...inFormats('etcdctl lease grant 600').map((line) => `${line} ${masked}`),
    ]);
  }, 120_000);

  it('runs a command under a lock, and rejects bad arguments as the real one does', async () => {
    await compare([
      'etcdctl lock mutex echo inside',
      'etcdctl lock mutex false',
      'etcdctl get mutex --prefix',
      'etcdctl lock',
      'etcdctl elect',
      'etcdctl elect chair',
      'etcdctl elect chair anna -l',
      `printf 'get a\\n' | etcdctl watch -i`,
    ]);
  });

  it.each([
    ['lock mutex', 'lock mutex', /^mutex\/[\da-f]+\r?\n\r?\n/m],
    ['elect chair anna', 'elect chair bob', /^chair\/[\da-f]+\r?\n(anna|bob)\r?\n/m],
  ])('%s holds until Ctrl-C, and then %s takes over', async (first, second, output) => {
    const real = await runReal(
      `exec 3< <(exec etcdctl ${first}); head -n 2 <&3; kill -INT $!; wait $!`,
    );
    expect(real.stdout).toMatch(output);
    const [holder, waiter] = [openTerminal(), openTerminal()];
    const holding = holder.session.run(`etcdctl ${first}`);
    await until(() => output.test(holder.terminal.text));
    const waiting = waiter.session.run(`etcdctl ${second}`);
    const countKeys = async () =>
      JSON.parse((await runPage(`etcdctl get ${first.split(' ')[1]}/ --prefix -w json`)).stdout)
        .count;
    await until(async () => (await countKeys()) === 2);
    expect(waiter.terminal.text).not.toMatch(output);
    holder.session.interrupt();
    await until(() => output.test(waiter.terminal.text));
    waiter.session.interrupt();
    await Promise.all([holding, waiting]);
    await until(async () => (await countKeys()) === undefined);
  });

  it('elect -l prints each leader, and watch -i the changes of each typed key', async () => {
    const [listener, watcher, candidate] = [openTerminal(), openTerminal(), openTerminal()];
    const running = [
      listener.session.run('etcdctl elect -l desk'),
      watcher.session.run('etcdctl watch -i'),
    ];
    watcher.session.input('watch desk --prefix\rprogress\r');
    await until(() => watcher.terminal.text.includes('progress notify: '));
    running.push(candidate.session.run('etcdctl elect desk anna'));
    await until(() => [listener, watcher].every(({ terminal }) => terminal.text.includes('anna')));
    expect(listener.terminal.text).toMatch(/\ndesk\/[\da-f]+\r\nanna\r\n$/);
    expect(watcher.terminal.text).toMatch(/PUT\r\ndesk\/[\da-f]+\r\nanna\r\n$/);
    for (const { session } of [listener, watcher, candidate]) session.interrupt();
    await Promise.all(running);
  });

  it.each([
    ['etcdctl user list', /"user list" needs the real etcdctl/],
    ['etcdctl --user=root get a', /no users; leave out --user/],
    ['etcdctl ls /', /type: etcdctl get \/ --prefix --keys-only/],
    ['etcdutl snapshot save a.db', /type: etcdctl snapshot save/],
    ['etcdctl snapshot restore none.db', /none\.db does not exist/],
    ['etcdctl gte a', /did you mean get\?/],
  ])('%s says what it needs', async (line, stderr) => {
    expect(await runPage(line)).toEqual({
      code: 1,
      stdout: '',
      stderr: expect.stringMatching(stderr),
    });
  });

  it('txn reads the terminal, until its last block or Ctrl-C', async () => {
    const { terminal, session } = openTerminal();
    session.input('etcdctl txn -i\r\rput typed 1x\u007f\r\r\retcdctl get typed\r');
    await until(() => terminal.text.includes('typed\r\n1\r\n') && !session.isBusy);
    expect(terminal.text).toContain('SUCCESS\r\n\r\nOK\r\n');
    terminal.text = '';
    const interrupted = session.run('etcdctl txn -i');
    await until(() => terminal.text.includes('compares:'));
    session.input('\rput typed 2\r\r\u0003');
    expect(await interrupted).toBe(130);
    expect((await runPage('etcdctl get typed --print-value-only')).stdout).toBe('1\n');
  });
});
