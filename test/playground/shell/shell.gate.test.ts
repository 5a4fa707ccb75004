// Runs the playground's shell in Node.js, against a real server.
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { HttpTransport } from '../../../client/transport/http-transport.ts';
import { readClientConfig } from '../../../client/transport/kubeconfig-loader.ts';
import { lessons } from '../../../console/lessons/lessons.ts';
import { Shell } from '../../../playground/shell/shell.ts';
import { parseLine } from '../../../playground/shell/syntax.ts';
import { maxManifestBytes } from '../../../playground/shell/types.ts';
import { useCli } from '../../cli/in-process.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';
import { until } from '../../support/until.ts';

const cli = useCli();
let transport: HttpTransport;
let shell: Shell;
let calls: unknown[];
beforeAll(async () => {
  transport = await HttpTransport.open(await readClientConfig(cli.kubeconfigPath()));
});
afterAll(() => transport.close());
beforeEach(() => {
  calls = [];
  const record = (...call) => Promise.resolve(`Call ${calls.push(call)}.`);
  shell = new Shell(
    {
      request: (request) => transport.request(request),
      control: record,
      async *callEtcd() {
        yield Uint8Array.of(0xff, 0) as never;
      },
      areControllersRunning: () => Promise.resolve(false),
      restoreSnapshot: (bytes) => record([...bytes]),
    },
    (text) => Promise.resolve(text.replace('x: old', 'x: new')),
  );
});

function openTerminal(columns = 1000) {
  let written = '';
  const session = shell.openSession({ columns, write: (text) => (written += text) });
  onTestFinished(() => session.close());
  /** The lines that were completed since the last call, without those of the line editor. */
  const takeOutput = (): string => {
    const lines = written.split('\r\n');
    written = lines.pop();
    return lines.flatMap((line) => (line.includes('\u001b[J$ ') ? [] : `${line}\n`)).join('');
  };
  const run = async (line: string) => ({ code: await session.run(line), output: takeOutput() });
  const waitFor = (text: string) => until(() => written.includes(text));
  return { session, run, takeOutput, waitFor };
}

it('mv leaves no copy if it cannot remove the source', async () => {
  const { run } = openTerminal();
  expect((await run('mkdir /tmp/a; cd /tmp/a; mv /tmp/a /tmp/b')).code).not.toBe(0);
  expect((await run('ls /tmp')).output).toBe('a\n');
});

describe('the language', () => {
  it.each([
    `echo a  'b  c' "d 'e' \\"f\\" \\$g \\h" i\\ j \\' '' "" '\\' # comment`,
    'a="1  2"; b=$(echo $a; echo); echo $a "$a" x${b}y "$none" $none $',
    'for i in x{1..3}-{a,b} {3..2} "{a,b}" {a} "y z"; do echo "<$i>"; done',
    'false && echo a || echo b; true || echo c && echo d; false; echo $?',
    'a=$(false) || echo failed; a=1; echo $(a=2; echo "$(echo $a)") $a; a=3 true; echo $a',
    'echo a > f; echo b >> f; cat f < /dev/null; cat < f | tee g | wc -l; rm f; ls; cat g',
    'seq 12 | grep -v 1 | head -n 3; seq 3 5 | head -1; seq 20 | grep -c "^1.\\?$"; seq 2 | grep -q 3',
    `echo 'a+ "2" b' | sed 's/"2"/"3"/' | sed 's|\\(a\\)+|<\\1&$>|g' | sed -E 's/ +b$//'`,
    `echo 'version: "12"' | tr -dc 0-9; echo; eval "export a='b c'; echo \\$a"`,
    'for i in 1 2; do sleep 0.0$i && echo $i > f$i & done; wait; cat f1 f2',
    `printf 'a\\n\\nb\\n'`,
    'echo héllo | base64 | tee f | base64 -d; base64 --decode < f',
    `echo 'a1 b22' | grep -aoE '[0-9]+'`,
    'cat none 2> /dev/null || cat none 2>&1 | wc -l',
    `printf '/r/b/1\\n\\n/r/a/1\\n/r/b/2\\n' | cut -d/ -f3 | sort | uniq -c | sort -rn | tail -2 | sed 's/^/|/'`,
    `printf 'b 10\\na 9\\nb 10\\n' > f; sort -k2 -n f; sort -u f; sort -t' ' -k 2 f; uniq f; tail -n +3 f`,
    `echo a:b:c:d | cut -d : -f 1,3-; echo a b | awk '{print $2, "-" $NF $1}'`,
    `printf '/a/b\\n\\n/c/d\\n' | sed '/^$/d' | awk -F/ '/c/ { print $3 }' | xargs echo x`,
    'seq 20 | grep -A1 -B 2 -w -e 5 -e 8 -e 15; seq 3 | grep -E -- "-|2"',
    'mkdir -p d/e; echo a > d/e/f; cp -r d c; mv c/e/f d; cd d; ls; cat e/../f; cd ..; rm -rf d c; ls',
    'a=1; cat <<EOF | tee f\n"$a" \\$a $(echo b)\n  c\nEOF\ncat <<\'END\'\n$a\nEND',
    'a="1 \\\n2"; echo `echo $a` |\n  cat &&\n  env b=2 sh -c \'echo $b\'; unset a; echo "$a"',
    'date +%Y | wc -c',
    'mkdir d; echo | tee a.db b.db adb; echo *.db "*.db" *.x; mv *.db d; x=d; cp -a "$x"/a* .; ls *; cd d; rm -f * *.x; ls',
  ])('runs %s as bash does', async (line) => {
    const cwd = mkdtempSync(join(tmpdir(), 'frontdesk-shell-'));
    onTestFinished(() => rmSync(cwd, { recursive: true }));
    const { status, stdout } = spawnSync('bash', ['-c', line], { cwd, encoding: 'utf8' });
    // The wc of macOS pads its number.
    const output = stdout.replace(/^ +(?=\d)/gm, '');
    expect(await openTerminal().run(line)).toEqual({ code: status, output });
  });

  it.each([
    ['echo "a', 'the quote " is not closed'],
    ['echo a |', 'expected a command, but the line ends'],
    ['for i in 1; do echo $i', 'expected "done"'],
    ['echo a; while true; do echo b; done', '"while" is not supported'],
    ['echo $((1 + 1))', '"$((" is not supported'],
    ['cat <<EOF', 'no line EOF ends the here-document'],
    ['echo {1..99999}', 'at most 10000 words'],
    ['echo a > f; echo b > f/g', 'f is not a directory'],
    ['echo a! | base64 -d', 'invalid input'],
    ['vi /opt', 'it names a directory'],
    ['rm -f */a.db', 'does not expand the *'],
    ['mv /etc/etcd /tmp', 'skip this step'],
    [
      `echo a | awk '{ h[$3]++ } END {for (k in h) print h[k], k}'`,
      "'{print $3}' | sort | uniq -c",
    ],
    [`echo [] | jq '.[] | length'`, 'supports only: jq'],
    ['echo [] | jq .a', 'cannot select .a from []'],
    [`echo a | awk '{n++} END {print n}'`, 'supports only: awk'],
    ['cat', 'cannot read from this terminal'],
    ['grep -r a f', 'supports only: grep [-acEioqvw]'],
    [`a='eval $a'; eval $a`, 'nested too deeply'],
  ])('rejects %s in one line', async (line, message) => {
    const { code, output } = await openTerminal().run(line);
    expect({ code, lines: output.trimEnd().split('\n') }).toEqual({
      code: 2,
      lines: [expect.stringContaining(message)],
    });
  });

  it('says why it waits for a job in the background', async () => {
    const { output } = await openTerminal().run('sleep 0.01 &');
    expect(output).toContain('there is no job control');
  });

  it('parses every command of the lessons, as bash does', () => {
    const lines = lessons.flatMap(({ steps, cleanup = 'true', abort = 'true' }) => [
      ...steps.map(({ command }) => command),
      cleanup,
      abort,
    ]);
    execFileSync('bash', ['-n'], { input: lines.join('\n') });
    expect(lines.filter((line) => parseLine(line).length === 0)).toEqual([]);
  });
});

describe('the terminal', () => {
  it('asks for more lines until a pasted command is complete', async () => {
    const { session, waitFor, run } = openTerminal();
    session.input(
      'cat > f <<EOF\ra\tb\r\rEOF\rfor i in c\rdo\r\techo "$i\rd" >> f\rdone\recho end$?\r',
    );
    await waitFor('end0');
    expect((await run('cat f')).output).toMatch(/^a b\n\nc\nd\n$/m);
  });

  it('drops an incomplete command on Ctrl-C', async () => {
    const { session, waitFor, run } = openTerminal();
    session.input('echo a > f "\r\u0003echo end$?\r');
    await waitFor('end');
    expect(await run('cat f')).toMatchObject({ code: 2 });
  });

  it.each([
    ['hexd\t', 'hexdump '],
    ['echo | sudo A=1 etcdc\tsnap\tre\t--data\t', 'etcdctl snapshot restore --data-dir '],
    [
      'kubectl -n kube-sy\tge\tnamesp\tdef\t-o ya\t',
      'kubectl -n kube-system get namespaces default -o yaml ',
    ],
    ['cat /etc/k\tm\te\t', 'cat /etc/kubernetes/manifests/etcd.yaml '],
    ['etcdctl endpoint h\t\t', 'hashkv health'],
  ])('completes %j with Tab', async (keys, text) => {
    const terminal = { columns: 1000, text: '', write: (written) => (terminal.text += written) };
    const session = shell.openSession(terminal, new SteppedClock());
    expect(session.canComplete).toBe(false);
    for (const key of keys) session.input(key);
    await until(() => terminal.text.includes(text));
    expect(session.canComplete).toBe(true);
  });
});

describe('the commands', () => {
  it.each([
    ['emacs a', 127, /^emacs: not supported in the playground\.[^]*type: help/],
    ['help', 0, /apply, get[^]*grep/],
    ['kubctl get pods', 127, /did you mean kubectl\?/],
    ['kubectl gte pods', 2, /no command "gte"; did you mean get\? It has: apply/],
    ['k get ns default -o name', 0, /^namespace\/default/],
    ['curl localhost', 127, /needs a network/],
    ['kubectl exec -ti a -- bash', 2, /no command "exec"; it needs the real kubectl and real cont/],
    ['kubectl rollout pause deploy/a', 2, /"rollout pause"; set spec.paused with kubectl edit/],
    ['kubectl set resources deploy/a', 2, /"set resources"; use kubectl edit/],
    ["kubectl get pods -o go-template --template '{{len .items}}'", 2, /use jsonpath here/],
    ["kubectl get pods -o go-template='{.kind}'", 2, /use jsonpath here/],
    [
      `k run a --image=a; export POD_NAME="$(kubectl get pods -o go-template --template '{{range .items}}{{.metadata.name}}{{"\\n"}}{{end}}')"; echo "<$POD_NAME>"`,
      0,
      /\n<a>\n$/,
    ],
    ["k get svc/kubernetes -o go-template='{{(index .spec.ports 0).port}}'", 0, /^443\n$/],
    [
      "k get svc kubernetes --template='ip {{ index .spec.clusterIPs 0 }}' -n default",
      0,
      /^ip 10\./,
    ],
    [
      'k create deploy a --image=a; k set image deploy/a a=a:v10',
      0,
      /updated\n[^]*: image-pull-error\n$/,
    ],
    ['kubectl get pods --show-kind', 2, /unknown flag: --show-kind; this needs the real kubectl/],
    ['kubectl apply -k base', 2, /no kustomize; use -f/],
    ['kubectl -n kube-system exec etcd-node -- sh -c "A=1 echo a"', 0, /no etcd Pod.*\na\n$/],
    ['kubectl describe pod etcd-node -n kube-system', 1, /type: cat \/etc\/kubernetes\/manifests/],
    ['kubectl get pods -n kube-system | grep etcd', 1, /no etcd Pod/],
    ['kubectl exec -n kube-system "$POD" -- etcdctl version', 0, /no etcd Pod.*\netcdctl version/],
    ['kubectl get cs', 0, /No resources found/],
    ['etcdctl --endpoints $NONE snapshot save a.db', 1, /--endpoints has no value/],
    ['etcdctl --endpoints=$NONE lock a', 1, /--endpoints has no value/],
    ['etcd --version', 127, /type: etcdctl version/],
    ['watch kubectl get pods', 127, /kubectl get --watch/],
    ['echo $(hostname).pem', 0, /^node-1\.pem\n$/],
    ['mv /tmp/kube-apiserver.yaml /etc/kubernetes/manifests/', 2, /skip this step/],
    ['mv /var/lib/etcd /var/lib/old && ls /var/lib/old', 0, /keep running\.\nmember\n$/],
    ['mv /etc/kubernetes/manifests/*.yaml /tmp/; ls /tmp', 0, /etcd.yaml\nkube-apiserver.yaml/],
    ["echo /a/b > f; sed -i -e 's#/a#/c#' -e s/b/d/ f; cat f", 0, /^\/c\/d\n$/],
    [`echo '[{"a":{"b":"c"}},{}]' | jq -r '.[] | .a.b'`, 0, /^c\nnull\n$/],
    [`echo '[{"id":9007199254740993}]' | jq .[0]`, 0, /^\{\n {2}"id": 9007199254740993\n\}\n$/],
    ['echo abcdéef | strings', 0, /^abcd\n$/],
    ['KUBECONFIG=/etc/kubernetes/admin.conf k get ns default', 0, /Active/],
    ['kubectl config use-context k8s', 2, /skip this step/],
    ['systemctl restart etcd', 127, /skip this step/],
    [`alias echo='echo 1'; sudo A=2 echo "" '$A'`, 0, /^1 {2}\$A\n$/],
    [
      'echo abcdefghijklmnopq | hexdump -C',
      0,
      /^0{8} {2}61 .* 68 {2}69 .* 70 {2}\|abc\w+p\|\n0+10 {2}71 0a {45}\|q\.\|\n0+12\n$/,
    ],
    ['kubectl create deploy a --image=a', 0, /created\nNote: .* frontdesk learn start-controllers/],
    ['kubectl create deploy a --image=a --dry-run=server', 0, /dry run\)\n$/],
    ['kubectl version', 0, /not the real kubectl/],
    ['kubectl scale --help', 0, /--current-replicas/],
    ['kubectl get pods --as bob', 1, /User "bob" cannot list/],
  ])('%s says what works', async (line, code, pattern) => {
    expect(await openTerminal().run(line)).toEqual({
      code,
      output: expect.stringMatching(pattern),
    });
  });

  it.each(['help', 'emacs a', 'minikube start'])('%s fits a small terminal', async (line) => {
    // This is about the width of a terminal on the smallest supported screen.
    const rows = (await openTerminal(72).run(line)).output.trimEnd().split('\n');
    expect(rows.filter((row) => row.length > 72)).toEqual([]);
    expect(rows.length).toBeLessThanOrEqual(7);
  });

  it('a watch prints no spare column width that a small terminal would wrap', async () => {
    const { session, takeOutput, waitFor } = openTerminal(60);
    const watching = session.run('kubectl get services -w');
    await waitFor('ClusterIP');
    session.interrupt();
    await watching;
    expect(takeOutput()).toMatch(/^kubernetes {3}ClusterIP/m);
  });

  it('a watch streams into a file that another terminal reads, until Ctrl-C', async () => {
    const [watcher, writer] = [openTerminal(), openTerminal()];
    await writer.run('kubectl run a --image=nginx');
    const watching = watcher.session.run('kubectl get pods -w -o name | tee pods; echo next');
    await watcher.waitFor('pod/a');
    await writer.run('kubectl run b --image=nginx');
    await watcher.waitFor('pod/b');
    expect((await writer.run('cat pods')).output).toBe('pod/a\npod/b\n');
    watcher.session.input('\u0003');
    expect(await watching).toBe(130);
    expect(watcher.takeOutput()).toBe('pod/a\npod/b\n^C\n');
  });

  it('a watch ends when the command after it does', async () => {
    const result = await openTerminal().run('frontdesk watch ns default -o name | head -n 1');
    expect(result).toEqual({ code: 0, output: 'namespace/default\n' });
  });

  it('at switches only its own terminal, and log names kubectl as the manager', async () => {
    const { run } = openTerminal();
    const read = 'kubectl get cm a -o jsonpath={.data.x}';
    await run(
      'rv=$(kubectl create cm a --from-literal=x=1 -o jsonpath={.metadata.resourceVersion})',
    );
    await run('kubectl get cm a -o yaml | sed s/\\"1\\"/two/ | kubectl replace -f -');
    expect((await run(`eval "$(frontdesk at $rv)" && ${read}`)).output).toMatch(/\n1\n$/);
    expect((await openTerminal().run(read)).output).toBe('two\n');
    expect((await run(`eval "$(frontdesk at now)" && ${read}`)).output).toMatch(/\ntwo\n$/);
    expect((await run('frontdesk log cm/a | cat')).output).toContain('with kubectl-replace');
  });

  it("edit uses the page's editor", async () => {
    const { run } = openTerminal();
    await run('k create cm a --from-literal=x=old');
    expect((await run('k edit cm a && k get cm a -o jsonpath={.data.x}')).output).toBe(
      'ConfigMap a is open in the editor. Press Save or Cancel there.\nconfigmap/a edited\nnew\n',
    );
  });

  it('learn and snapshot reach the host, and a snapshot keeps its bytes', async () => {
    await openTerminal().run(
      'frontdesk learn kill leader; frontdesk snapshot save a; frontdesk learn restore a',
    );
    expect(calls).toEqual([[{ type: 'fault', member: 'leader', fault: 'kill' }], [[0xff, 0]]]);
  });

  it("an object's data cannot send the terminal a command", async () => {
    const { run } = openTerminal();
    await run(`kubectl create cm a; kubectl patch cm a -p '{"data":{"x":"\\u001b]0;a\\u0007"}}'`);
    expect((await run('kubectl get cm a -o jsonpath={.data.x}')).output).toBe('\ufffd]0;a\ufffd\n');
  });
});

describe('the line editor', () => {
  it.each([
    ['echo ac\u001b[Db\r', 'abc\n'],
    ['cho a\u0001e\u0005b😀\u007f\r', 'ab\n'],
    ['echo a b\u0017c\r', 'a c\n'],
    ['nothing\u0003echo a\r', 'a\n'],
    ['echo a\recho b\r\u001b[A\u001b[Ac\r', 'a\nb\nac\n'],
    ['echo a \\\r b\r', 'a b\n'],
  ])('runs what the keys %j leave', async (keys, output) => {
    const { session, takeOutput } = openTerminal();
    session.input(keys);
    await until(() => !session.isBusy);
    expect(takeOutput()).toBe(output);
  });

  it('Ctrl-C also drops the commands that wait for the running one', async () => {
    const { session, takeOutput, waitFor } = openTerminal();
    const codes = Promise.all([session.run('echo a | tr -d a; sleep 1000'), session.run('echo b')]);
    await waitFor('\r\n\r\n');
    session.interrupt();
    expect(await codes).toEqual([130, 130]);
    expect(takeOutput()).toBe('\n^C\n');
  });
});

describe('apply', () => {
  const manifest = 'apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: a\ndata:\n  x: y1\n';

  it('applies the text, and leaves it as a file', async () => {
    const { session, run } = openTerminal();
    expect(await session.apply(manifest)).toEqual({
      exitCode: 0,
      output: 'configmap/a created\n',
      problems: [],
    });
    expect((await run('cat manifest.yaml')).output).toBe(`configmap/a created\n${manifest}`);
  });

  it.each([
    [manifest.replace('y1', '1'), 6, 'must be a string'],
    [manifest.replace('name: a', 'name: A'), 4, 'not a valid name'],
    [manifest.replace('y1', 'a: b'), 6, 'must be in quotes'],
    [`${manifest}---\nkind: Pod\n`, 8, 'apiVersion is missing'],
    ['', undefined, 'no objects'],
    ['#'.repeat(maxManifestBytes + 1), undefined, 'at most 1 MiB'],
  ])('reports the problem of text %# at its line', async (text, line, message) => {
    const { exitCode, problems } = await shell.apply(text);
    expect(problems).toMatchObject([
      { severity: 'error', line, message: expect.stringContaining(message) },
    ]);
    expect(exitCode).not.toBe(0);
  });

  it.each([
    [504, 'request timed out', undefined],
    [503, 'the store has no leader', undefined],
    [429, 'too many requests', undefined],
    [undefined, 'the connection to member-1 was lost', undefined],
    [403, 'exceeded quota', 1],
  ])('gives the failure %s, "%s", the line %s', async (code, message, line) => {
    const send = transport.request.bind(transport);
    const spy = jest.spyOn(transport, 'request').mockImplementation(async (request) => {
      const response = await send({ ...request, method: 'GET', body: undefined });
      if (request.method === 'GET') return response;
      await Array.fromAsync(response.body);
      if (code === undefined) throw new Error(message);
      const status = JSON.stringify({ kind: 'Status', status: 'Failure', code, message });
      return { ...response, code, body: Readable.from([Buffer.from(status)]) };
    });
    onTestFinished(() => spy.mockRestore());
    const { problems } = await shell.apply(manifest);
    const position = line === undefined ? '^(?:error from server: )?' : '^manifest.yaml.*';
    const text = expect.stringMatching(position + message);
    expect(problems).toEqual([{ severity: 'error', line, message: text }]);
  });
});
