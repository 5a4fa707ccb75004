// Scripts of etcdctl commands that must print the same output against frontdesk and etcd. `$name`
// refers to a value captured by an earlier step.

export interface Step {
  readonly args: readonly string[];
  readonly input?: string;
  /** Captures the pattern's first group from the output as `$name` for later steps. */
  readonly capture?: { readonly name: string; readonly pattern: RegExp };
}

export interface Script {
  readonly name: string;
  readonly steps: readonly Step[];
}

/** Splits a command line at whitespace. `'a b'` is one argument. */
const splitArgs = (line: string): string[] =>
  [...line.matchAll(/'([^']*)'|(\S+)/g)].map(([, quoted, plain]) => quoted ?? plain ?? '');

const commands = (...lines: readonly string[]): Step[] =>
  lines.map((line) => ({ args: splitArgs(line) }));

const withInput = (line: string, input: string): Step => ({ args: splitArgs(line), input });

const withCapture = (line: string, name: string, pattern: RegExp): Step => ({
  args: splitArgs(line),
  capture: { name, pattern },
});

const leaseId = /lease (\w+) granted/;

const keys: readonly Script[] = [
  {
    name: 'put',
    steps: [
      ...commands(
        'put greeting hello',
        'put greeting hi --prev-kv',
        'put greeting hi --prev-kv -w json',
        'put greeting --ignore-value',
        'put missing --ignore-value',
        'put greeting hi --ignore-value',
        'put greeting hi --lease=1234',
        'put empty --',
        "put 'with blank' 'a value'",
        "put '' value",
        'put only-a-key',
        'put -w json numbers 1',
        'put -w fields numbers 2',
      ),
      withInput('put from-stdin', 'value on stdin'),
      withInput('put --ignore-lease greeting', 'again'),
      ...commands('get --prefix g', 'get from-stdin'),
    ],
  },
  {
    name: 'get',
    steps: [
      ...commands(
        'put a/1 one',
        'put a/2 two',
        'put a/3 three',
        'put b/1 uno',
        'put a/2 zwei',
        'get a/2',
        'get nothing',
        'get a/1 a/3',
        'get --prefix a/',
        'get --prefix a/ --limit=2',
        'get --prefix a/ --keys-only',
        'get --prefix a/ --print-value-only',
        'get --from-key a/3',
        "get '' --from-key --limit=2",
        "get --prefix ''",
        'get --prefix a/ --order=DESCEND',
        'get --prefix a/ --sort-by=MODIFY',
        'get --prefix a/ --sort-by=MODIFY --order=DESCEND',
        'get --prefix a/ --sort-by=VERSION --order=DESCEND --limit=1',
        'get --prefix a/ --sort-by=CREATE',
        'get --prefix a/ --sort-by=VALUE',
        'get --prefix a/ --sort-by=KEY --order=ASCEND',
        'get --prefix a/ --sort-by=COLOUR',
        'get --prefix a/ --order=SIDEWAYS',
        'get --consistency=s a/1',
        'get --consistency=l a/1',
        'get --consistency=x a/1',
        'get a/2 --rev=20 --hex',
        'get a/2 --rev=1',
        'get a/2 --rev=999999',
        'get --prefix a/ -w json',
        'get --prefix a/ -w fields',
        'get --prefix a/ -w json --limit=1',
        "get ''",
        'get a/3 a/1',
      ),
    ],
  },
  {
    name: 'del',
    steps: commands(
      'put d/1 1',
      'put d/2 2',
      'put d/3 3',
      'put e/1 1',
      'del d/9',
      'del d/1 --prev-kv',
      'del d/2 d/3 -w json --prev-kv',
      'del --prefix d/',
      'del --from-key e',
      "del '' --prefix",
      'del a b --prefix',
      "get '' --prefix --keys-only",
      'put d/1 again -w json',
      'get d/1 -w json',
    ),
  },
  {
    name: 'txn',
    steps: [
      withInput('txn -i', 'mod("t/1") = "0"\n\nput t/1 created\n\nget t/1\n\n'),
      withInput('txn -i', 'mod("t/1") = "0"\n\nput t/1 created\n\nget t/1\n\n'),
      withInput(
        'txn',
        'value("t/1") = "created"\n\nput t/1 changed\nput t/2 new\nget --prefix t/\ndel t/2\n\n\n',
      ),
      withInput(
        'txn',
        'version("t/1") > "1"\ncreate("t/1") < "9999"\n\nget t/1\n\nput t/1 never\n\n',
      ),
      withInput('txn', 'value("t/9") != "x"\n\nget t/1\n\ndel t/1\n\n'),
      withInput('txn', '\nput t/1 a\nput t/1 b\n\n\n'),
      withInput('txn', '\nput t/1 a\ndel --prefix t/\n\n\n'),
      withInput('txn', '\n\n\n'),
      withInput('txn -w json', 'mod("t/1") > "0"\n\nput t/3 3 \nget t/3\n\n\n'),
      withInput('txn', 'colour("t/1") = "red"\n\n\n\n'),
      ...commands('get --prefix t/'),
    ],
  },
  {
    name: 'compact',
    steps: commands(
      'put c 1 -w fields',
      'put c 2',
      'compaction 99999',
      'compaction 5',
      'compaction 5',
      'compaction 4 --physical',
      'get c --rev=4',
      'get c --rev=5',
      'compaction 6 --physical',
      'compaction',
      'compaction x',
    ),
  },
];

const leases: readonly Script[] = [
  {
    name: 'lease',
    steps: [
      withCapture('lease grant 1000', 'first', leaseId),
      withCapture('lease grant 500', 'second', leaseId),
      ...commands(
        'put l/1 x --lease=$first',
        'put l/2 x --lease=$first',
        'put l/3 x --lease=$second',
        'lease list',
        'lease timetolive $first',
        'lease timetolive $first --keys',
        'lease timetolive $second --keys -w json',
        'lease timetolive 1234',
        'lease keep-alive --once $first',
        'lease keep-alive --once 1234',
        'put l/2 y --ignore-lease',
        'put l/1 y',
        'lease timetolive $first --keys',
        'get l/2 -w json',
        'lease revoke $first',
        'lease revoke $first',
        'get --prefix l/',
        'lease revoke $second',
        'get --prefix l/ -w json',
        'lease list',
        'lease grant 0',
        'lease grant -5',
        'lease grant 9000000001',
        'lease grant x',
        'lease revoke zz',
      ),
    ],
  },
];

const operations: readonly Script[] = [
  {
    name: 'members of a single-member cluster',
    steps: [
      withCapture('member list', 'self', /^(\w+), started/m),
      ...commands(
        'member list -w table',
        'member remove $self',
        'member remove 1234',
        'member promote $self',
        'member promote 1234',
        'member update 1234 --peer-urls=http://127.0.0.1:9',
        'member add bad --peer-urls=nonsense',
        'member add none',
      ),
      withCapture(
        'member add helper --learner --peer-urls=http://127.0.0.1:9',
        'learner',
        /Member\s+(\w+) added/,
      ),
      ...commands(
        'member add helper --learner --peer-urls=http://127.0.0.1:9',
        'member add second --learner --peer-urls=http://127.0.0.1:19',
        'member promote $learner',
        'member list',
        // etcd 3.4 turns a learner into a voter here (a bug fixed later), so the list is not
        // compared until the learner is removed.
        'member update $learner --peer-urls=http://127.0.0.1:29',
        'member remove $learner',
        'member remove $learner',
        'move-leader $self',
        'move-leader 1234',
        'member list',
      ),
    ],
  },
  {
    name: 'endpoint and alarm',
    steps: commands(
      'endpoint health',
      'alarm list',
      'alarm disarm',
      'defrag',
      'endpoint health',
      'version',
    ),
  },
];

const asRoot = '--user=root:top-secret';
const asAlice = '--user=alice:wonder';

const auth: readonly Script[] = [
  {
    name: 'auth',
    steps: [
      ...commands(
        'auth enable',
        'auth disable',
        'user add root:top-secret',
        'user add root:top-secret',
        'auth enable',
        'role add root',
        'user grant-role root root',
        'user grant-role root root',
        'user grant-role nobody root',
        'user add alice:wonder',
        'user add ghost --no-password',
        'role add reader',
        'role add reader',
        'role grant-permission reader read shared/ --prefix',
        'role grant-permission reader readwrite private/alice',
        'role grant-permission reader write log/a log/z',
        'role grant-permission nowhere read x',
        'role grant-permission reader sideways x',
        'role get reader',
        'role get nowhere',
        'role list',
        'user grant-role alice reader',
        'user grant-role alice nowhere',
        'user get alice',
        'user get alice --detail',
        'user get nobody',
        'user list',
        'put shared/1 x',
        'put hidden x',
        'put log/b x',
        'auth enable',
        'auth enable',
        'get shared/1',
        'get shared/1 --user=alice:wrong',
        'get shared/1 --user=nobody:x',
        `get shared/1 ${asAlice}`,
        `get --prefix shared/ ${asAlice}`,
        `get hidden ${asAlice}`,
        `put shared/1 y ${asAlice}`,
        `put private/alice mine ${asAlice}`,
        `put log/c y ${asAlice}`,
        `put log/c y --prev-kv ${asAlice}`,
        `get log/c ${asAlice}`,
        `del --prefix shared/ ${asAlice}`,
        `get --prefix '' ${asAlice}`,
        `user add bob:builder ${asAlice}`,
        `user get alice ${asAlice}`,
        `role get reader ${asAlice}`,
        `member list ${asRoot}`,
        `compaction 2 ${asAlice}`,
        `defrag ${asAlice}`,
        `user delete root ${asRoot}`,
        `role delete root ${asRoot}`,
        `user revoke-role root root ${asRoot}`,
        `get --prefix '' --keys-only ${asRoot}`,
      ),
      withInput(`txn ${asAlice}`, 'mod("shared/1") > "0"\n\nget shared/1\n\nput shared/1 z\n\n'),
      withInput(
        `txn ${asAlice}`,
        'mod("shared/1") > "0"\n\nput private/alice 2\nget private/alice\n\n\n',
      ),
      withInput(`user passwd alice --interactive=false ${asRoot}`, 'through-the-glass\n'),
      ...commands(
        `get shared/1 ${asAlice}`,
        'get shared/1 --user=alice:through-the-glass',
        `role revoke-permission reader shared/ --prefix ${asRoot}`,
        `role revoke-permission reader shared/ --prefix ${asRoot}`,
        'get shared/1 --user=alice:through-the-glass',
        `user revoke-role alice reader ${asRoot}`,
        `user revoke-role alice reader ${asRoot}`,
        `role delete reader ${asRoot}`,
        `role delete reader ${asRoot}`,
        `user delete alice ${asRoot}`,
        `user delete alice ${asRoot}`,
        'get shared/1 --user=alice:through-the-glass',
        'get shared/1 --user=ghost:x',
        'auth disable',
        `auth disable ${asRoot}`,
        'get shared/1',
      ),
    ],
  },
];

export const scripts: readonly Script[] = [...keys, ...leases, ...operations, ...auth];
