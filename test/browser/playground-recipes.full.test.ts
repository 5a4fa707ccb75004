// Types the kinds of commands that public answers about etcd under Kubernetes use. The tests share
// one cluster.
import { describeWithBrowser } from '../support/programs/describe-with-browser.ts';
import { it } from './console-page.ts';
import { laptopSize, usePlayground } from './playground-page.ts';

const pki = '/etc/kubernetes/pki/etcd';
const tls = `--cacert=${pki}/ca.crt --cert=${pki}/server.crt --key=${pki}/server.key`;

/** Each recipe is a list of commands that must succeed, with their output. */
const recipes: Record<string, [command: string, output: RegExp][]> = {
  'the backup and restore of the CKA exam': [
    ['grep data-dir /etc/kubernetes/manifests/etcd.yaml', /--data-dir=\/var\/lib\/etcd/],
    ['kubectl create configmap kept', /created/],
    [
      `ETCDCTL_API=3 etcdctl --endpoints=https://[127.0.0.1]:2379 \\\n ${tls} \\\n snapshot save /opt/snap.db`,
      /does not read them\.\nSnapshot saved at \/opt\/snap\.db/,
    ],
    ['etcdutl --write-out=table snapshot status /opt/snap.db', /TOTAL KEYS[^]*\| +2\d\d \|/],
    ['kubectl delete configmap kept', /deleted/],
    [
      'etcdutl --data-dir /var/lib/restored snapshot restore /opt/snap.db',
      /at revision (\d+)\. The store continues at revision \1\.[^]*hostPath/,
    ],
    ['kubectl get configmap kept', /kept +0/],
    ['etcdctl snapshot restore /opt/snap.db --data-dir=/var/lib/restored || true', /not empty/],
    ['etcdutl snapshot restore /opt/snap.db --bump-revision=5 || true', /used together/],
    [
      'etcdutl snapshot restore /opt/snap.db --bump-revision=70000 --mark-compacted',
      /continues at revision 700\d\d\./,
    ],
  ],
  'a health check with the flags in a variable': [
    [`certs="${tls.replaceAll(' ', ' \\\n')}"`, /^$/],
    ['sudo ETCDCTL_API=3 etcdctl endpoint health --cluster $certs', /^(.* is healthy: .*\n){3}$/],
    ['etcdctl snapshot save /backup/etcd-$(date +%Y%m%d).db $certs', /etcd-\d{8}\.db/],
  ],
  'recovery from a full database': [
    ['etcdctl put a 1', /OK/],
    [
      `rev=$(etcdctl --endpoints=:2379 endpoint status --write-out="json" | egrep -o '"revision":[0-9]*' | egrep -o '[0-9].*')`,
      /^$/,
    ],
    ['etcdctl compact $rev', /compacted revision \d+/],
    ['etcdctl defrag --cluster', /^(Finished defragmenting .*\n){3}$/],
    ['etcdctl alarm disarm && etcdctl alarm list', /^$/],
  ],
  'the number of keys of each resource': [
    [
      'etcdctl get / --prefix --keys-only | cut -d/ -f3 | sort | uniq -c | sort -n | tail',
      /^ +\d+ clusterroles$/m,
    ],
    ['etcdctl get /registry/minions --prefix', /Here, type: \/registry\/nodes/],
    ['etcdctl get /registry/nodes --prefix --keys-only', /^\/registry\/nodes\/\S+/],
  ],
  'a Secret that is not encrypted': [
    [
      'kubectl apply -f - <<EOF\napiVersion: v1\nkind: Secret\nmetadata:\n  name: s\nEOF',
      /created/,
    ],
    [`etcdctl ${tls} get /registry/secrets/default/s | hexdump -C`, /\|\/registry\/secret\|/],
  ],
  'etcdctl in the etcd Pod': [
    [
      `kubectl -n kube-system exec etcd-controlplane -- sh -c "ETCDCTL_API=3 etcdctl ${tls} member list"`,
      /(started, member-\d.*\n.*){3}/,
    ],
  ],
  'a change of the leader': [
    [
      `id=$(etcdctl endpoint status --cluster | grep -v true | head -1 | awk -F', ' '{print $2}')`,
      /^$/,
    ],
    ['etcdctl move-leader $id', /Leadership transferred/],
    ['sleep 1; etcdctl endpoint status --cluster | grep $id', /true, false/],
  ],
};

describeWithBrowser('public recipes in the playground', (executablePath) => {
  const ui = usePlayground(executablePath);
  const transcript = () => ui.page.getByRole('log', { name: 'Output of terminal 1' });

  /** Pastes a command, and reads its output as a screen reader gets it. */
  async function paste(command: string): Promise<string> {
    await transcript().evaluate((log) => log.replaceChildren());
    await ui.paste(`${command}\necho "exit $?"\n`);
    await transcript()
      .filter({ hasText: /exit \d+/ })
      .waitFor({ state: 'attached' });
    await ui.untilIdle();
    const chunks = await transcript().evaluate((log) =>
      [...log.childNodes].map((it) => it.textContent),
    );
    const output = chunks.slice(1, -2).join('');
    expect({ command, output, end: chunks.at(-1) }).toEqual({ command, output, end: 'exit 0\n' });
    return output;
  }

  it('completes a key with Tab, and gives the output to a screen reader', async () => {
    await ui.page.setViewportSize(laptopSize);
    await ui.open();
    await ui.page.getByRole('textbox', { name: 'Terminal 1' }).focus();
    await ui.page.keyboard.type('etcdc\tget /reg\tnames\tdef\t--keys\t\n');
    await ui.expectOutput(/--keys-only\s*\/registry\/namespaces\/default/);
    const tree = await ui.page.getByRole('region', { name: 'Terminals' }).ariaSnapshot();
    expect(tree).toMatch(/log "Output of terminal 1".*--keys-only \/registry\/namespaces\/default/);
  });

  for (const [n, [title, steps]] of Object.entries(recipes).entries()) {
    it(`runs ${title}`, async () => {
      for (const [command, output] of steps) expect(await paste(command)).toMatch(output);
      await ui.screenshot(`recipe-${n + 1}`);
    });
  }
});
