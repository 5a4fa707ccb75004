// Compares the commands for scripts and for learning with the real kubectl. The differences that
// these tests leave out are listed in docs/guides/apply-manifests.md and
// docs/reference/differences.md.
import { openSelfSigned } from '../../../apiserver/pki/self-signed.ts';
import { systemClock } from '../../../runtime/time/clock.ts';
import { useCli } from '../in-process.ts';
import { useKubectlComparison } from '../kubectl-comparison.ts';

const cli = useCli({ simulatedNodes: 1 });
const compare = useKubectlComparison(cli);
const timeoutMs = 120_000;
const preview = '--dry-run=client -o yaml';

const configMap = (name: string, data: object = {}) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name },
  data,
});

function workload(kind: string, name: string, spec: object = {}) {
  const ports = [{ containerPort: 80 }, { containerPort: 53, protocol: 'UDP' }];
  const containers = [
    { name: 'a', image: 'a:1', ports },
    { name: 'b', image: 'b:1' },
  ];
  const template = { metadata: { labels: { app: name } }, spec: { containers } };
  const selector = { matchLabels: { app: name } };
  return { apiVersion: 'apps/v1', kind, metadata: { name }, spec: { selector, template, ...spec } };
}

const withoutServerFields = (stdout: string): string =>
  stdout.replace(/((?:uid|creationTimestamp|resourceVersion): ).*/g, '$1');

it(
  'create secret, create serviceaccount and annotate do what kubectl does',
  async () => {
    const [one, other] = await Promise.all([createKeyPair('one'), createKeyPair('other')]);
    const envFile = await cli.write('a.env', '\ufeffA=1\r\n\r\n  # note\r\n B="x=y" \r\nC=');
    await compare(
      [
        `create secret generic a --from-literal=x=ü --from-file=k=${one.key} --type=example.com/a`,
        `create secret generic b --from-env-file=${envFile}`,
        `create secret generic c --from-literal=x=1 ${preview}`,
        `create secret generic c ${preview}`,
        `create secret tls t --cert=${one.cert} --key=${one.key}`,
        ['create secret generic a', 'secrets "a" already exists'],
        ['create secret generic', 'exactly one NAME is required, got 0'],
        ['create secret generic d --from-literal=x=1 --from-literal=x=2', 'cannot add key'],
        ['create secret tls u', 'key and cert must be specified'],
        [`create secret tls u --cert=${one.cert} --key=${other.key}`, 'does not match public key'],
        [`create secret tls u --cert=${envFile} --key=${one.key}`, 'failed to find'],
        'create serviceaccount robot',
        `create sa b ${preview}`,
        ['create sa robot', 'serviceaccounts "robot" already exists'],
        'annotate sa robot a=1 example.com/b=x=y',
        'annotate sa robot a=1',
        ['annotate sa robot a=2', "'a' already has a value (1)"],
        'annotate sa/robot secret/a a=2 --overwrite -o name',
        'annotate sa --all c=3 none- --dry-run=server',
        'annotate sa robot a- -o jsonpath={.metadata.annotations}',
        ['annotate sa robot', 'at least one annotation update is required'],
        ['annotate sa robot a=1 a-', 'can not both modify and remove'],
        ['annotate sa none a=1', 'serviceaccounts "none" not found'],
      ],
      { resources: 'secrets,sa' },
    );
  },
  timeoutMs,
);

async function createKeyPair(name: string) {
  const { certificate, key } = await openSelfSigned({
    commonName: name,
    hosts: [name],
    nowMs: systemClock.now(),
    paths: undefined,
  });
  return {
    cert: await cli.write(`${name}.crt`, certificate),
    key: await cli.write(`${name}.key`, key),
  };
}

it(
  'apply -o, get -f, get --ignore-not-found and delete --all do what kubectl does',
  async () => {
    const one = await cli.write('one.yaml', configMap('a', { x: '1' }));
    const two = await cli.write('two.yaml', configMap('a', { x: '2' }), configMap('b'));
    await compare(
      [
        [`get -f ${one}`, 'configmaps "a" not found'],
        `get -f ${two} --ignore-not-found`,
        `apply -f ${one} --dry-run=client -o jsonpath={.data}`,
        `apply -f ${one} -o yaml`,
        `apply -f ${one} -o jsonpath={.data.x}`,
        `get -f ${two} --ignore-not-found -o jsonpath={.kind}`,
        `apply -f ${two} --dry-run=server -o name`,
        `apply -f ${two} -o jsonpath={.kind},{.items[*].data.x}`,
        `get -f ${one} -o jsonpath={.kind}`,
        `get -f ${two} -o name`,
        [`get -f ${one} cm a`, 'specify'],
        ['get -f missing.yaml', 'missing.yaml'],
        'get cm none --ignore-not-found -o yaml',
        'get cm a none --ignore-not-found -o name',
        'get ingresses --ignore-not-found',
        'get ingresses --ignore-not-found -o json',
        'create secret generic a',
        'create secret generic b',
        ['delete secret a --all', 'name'],
        ['delete secrets --all -l a=b', 'selector'],
        'delete secrets --all --dry-run=server',
        'delete secrets --all',
        'delete secrets --all',
      ],
      {
        resources: 'secrets',
        normalize: (stdout) =>
          withoutServerFields(stdout).replace(/ "(\w)" deleted from \w+ namespace/g, '/$1 deleted'),
      },
    );
  },
  timeoutMs,
);

it(
  'diff prints the hunks of kubectl, and has its exit codes',
  async () => {
    const data = Object.fromEntries([...'abcdefghijklmnop'].map((key) => [key, '1']));
    const before = await cli.write('before.yaml', configMap('a', data));
    const after = await cli.write('after.yaml', configMap('a', { ...data, a: '2', h: '2', q: '' }));
    const web = await cli.write('web.yaml', workload('Deployment', 'web', { replicas: 0 }));
    const secret = (b: string) => ({ ...configMap('s', { a: 'MQ==', b }), kind: 'Secret' });
    const [old, next] = await Promise.all(
      ['MQ==', 'Mg=='].map((value, n) => cli.write(`secret-${n}.yaml`, secret(value))),
    );
    await compare(
      [
        [`diff -f ${before}`, ''],
        `create -f ${before}`,
        `diff -f ${before} --server-side`,
        [`diff -f ${after} --server-side --force-conflicts`, ''],
        [`diff -f ${after} --server-side`, 'conflict'],
        `apply -f ${web}`,
        `diff -f ${web}`,
        `create -f ${old}`,
        [`diff -f ${next} --server-side --force-conflicts`, ''],
        ['diff -f missing.yaml', 'missing.yaml'],
      ],
      {
        normalize: (stdout) =>
          withoutServerFields(stdout)
            .replace(/\S*(LIVE|MERGED)[-\d]*(\S+)(?:\t.*)?/g, '$1$2')
            .replaceAll("'", '"'),
      },
    );
    expect((await cli.run('diff', '-f', after)).code).toBe(1);
    expect((await cli.run('diff', '-f', after, '-n', 'none')).code).toBe(2);
    expect((await cli.run('diff', '-f', 'missing.yaml')).code).toBe(2);
  },
  timeoutMs,
);

it(
  'wait and logs do what kubectl does',
  async () => {
    const web = await cli.write('web.yaml', workload('Deployment', 'web'));
    const ready = '{.status.conditions[?(@.type=="Ready")].status}';
    await compare(
      [
        'run p --image=nginx',
        `apply -f ${web}`,
        'wait --for=condition=Ready pod/p',
        `wait --for=condition=available -f ${web} -o name`,
        'wait --for=condition=Ready=true pods -l run=p --timeout=0',
        'wait --for=jsonpath={.status.phase}=Running pod p',
        `wait --for=jsonpath=${ready}=True pod p`,
        'wait --for=jsonpath=.status.podIP pod p',
        'wait --for=jsonpath={.status.readyReplicas}=1 deploy --all',
        'wait --for=create pod/p',
        'wait --for=delete pod/none',
        'wait --for=delete pods -l a=b',
        ['wait --for=condition=Ready=false pod/p --timeout=2s', 'condition on pods/p'],
        ['wait --for=condition=Other pod/p --timeout=0', 'condition not met for pods/p'],
        ['wait --for=delete pod/p --timeout=2s', 'timed out waiting for the condition on'],
        ['wait --for=create pods -l a=b --timeout=2s', 'timed out waiting for the condition'],
        ['wait --for=condition=Ready pod/none', 'pods "none" not found'],
        ['wait --for=condition=Ready pods -l a=b', 'no matching resources found'],
        ['wait --for=ready pod/p', 'unrecognized condition: "ready"'],
        ['wait --for=jsonpath={.status}=a pod/p', 'nested object or list'],
        ['wait --for=jsonpath={.status.conditions[*].status}=True pod/p', 'more than one value'],
        ['wait --for=jsonpath={.status.phase}= pod/p', 'has to have a value after equal sign'],
        'logs p',
        'logs pod/p p --tail=0',
        'logs -l run=p --prefix --since=1h',
        ['logs deploy/web', 'Defaulted container "a" out of: a, b'],
        'logs deploy/web -c b',
        'logs deploy/web --all-containers',
        ['logs -l a=b', 'No resources found in'],
        ['logs p none', 'container none is not valid for pod p'],
        ['logs p -p', 'previous terminated container "p" in pod "p" not found'],
        ['logs none', 'pods "none" not found'],
        ['logs p -l a=b', 'selector'],
        ['logs sa/default', 'cannot get the logs from'],
      ],
      {
        resources: 'deploy',
        // kubectl prints the containers in a random order.
        normalize: (stdout, line) =>
          line.endsWith('--all-containers') ? stdout.split('\n').sort().join('\n') : stdout,
      },
    );
  },
  timeoutMs,
);

it(
  'expose and edit do what kubectl does',
  async () => {
    const web = await cli.write('web.yaml', workload('Deployment', 'web', { replicas: 0 }));
    const script = `const fs = require('node:fs'), file = process.argv[2];
      fs.writeFileSync(file, fs.readFileSync(file, 'utf8').replace(/^  x: old\\n  z: gone/m, '  x: new').replace('port: 81', 'port: 0'));`;
    process.env['KUBE_EDITOR'] = `node ${await cli.write('editor.cjs', script)}`;
    await compare(
      [
        `apply -f ${web}`,
        'run p --image=nginx',
        `expose deploy web ${preview}`,
        'expose deploy/web --type=NodePort --port 8080',
        `expose -f ${web} --name=dns --port=53 --target-port=dns -l a=b --selector=c=d`,
        'expose svc web --name=copy --session-affinity=ClientIP -o name',
        `expose svc web --external-ip=192.0.2.1 ${preview}`,
        'expose pod p --cluster-ip=None',
        'expose pod p --name=tcp --port=81 --target-port=82 --protocol=SCTP',
        ['expose deploy web', 'services "web" already exists'],
        ['expose pod p --name=q', "couldn't find port via --port flag or introspection"],
        ['expose deploy web --name=q --type=Other', 'Unsupported value: "Other"'],
        ['expose sa default', 'cannot expose a ServiceAccount'],
        ['expose deploy none', 'deployments.apps "none" not found'],
        'create cm a --from-literal=x=old --from-literal=z=gone',
        'edit cm a',
        ['edit cm/a', 'Edit cancelled, no changes made.'],
        ['edit svc tcp', 'no valid changes were saved'],
        ['edit cm none', 'configmaps "none" not found'],
      ],
      { resources: 'cm,svc' },
    );
  },
  timeoutMs,
);

it(
  'set image and rollout do what kubectl does',
  async () => {
    const files = await cli.write(
      'workloads.yaml',
      workload('Deployment', 'web'),
      workload('DaemonSet', 'agent'),
      workload('StatefulSet', 'db'),
    );
    const rollOut = (name: string) => [
      `rollout status ${name}`,
      [`rollout undo ${name}`, 'no '] as const,
      `set image ${name} a=a:2`,
      `rollout status ${name} --timeout=1m`,
      `rollout history ${name}`,
      `rollout undo ${name} --to-revision=2`,
      `rollout undo ${name}`,
      `rollout status ${name}`,
    ];
    await compare(
      [
        `apply -f ${files}`,
        ...['deployment.v1.apps/web', 'ds/agent', 'sts/db'].flatMap(rollOut),
        'annotate deploy/web kubernetes.io/change-cause=first',
        'rollout status deploy web',
        'set image deploy web *=c:1 -o name',
        'set image deploy web *=c:1',
        'annotate deploy/web kubernetes.io/change-cause=second --overwrite',
        'rollout status deploy',
        'rollout history deploy/web',
        'rollout undo deploy/web --to-revision=2 --dry-run=server',
        'rollout undo deploy/web --to-revision=3',
        'rollout status deploy/web',
        'rollout restart deploy/web ds/agent',
        `rollout status -f ${files}`,
        'rollout status deploy/web --watch=false',
        'set image deploy --all b=b:3 --dry-run=client',
        ['set image deploy/web none=a', 'unable to find container named "none"'],
        ['set image deploy/web', 'at least one image update is required'],
        ['set image deploy/web a=', 'image: Required value'],
        ['set image sa/default a=b', 'does not have a pod template'],
        ['rollout status deploy/web --revision=1', 'desired revision (1) is different'],
        ['rollout status deploy -l a=b', 'No resources found in'],
        ['rollout status deploy/none', 'deployments.apps "none" not found'],
        ['rollout status sa/default', 'ServiceAccount'],
        ['rollout history deploy/web --revision=9', 'unable to find the specified revision'],
        ['rollout undo deploy/web --to-revision=9', 'unable to find specified revision 9'],
        'patch deploy web -p {"spec":{"paused":true}}',
        ['rollout undo deploy/web', 'paused deployment'],
        ['rollout restart deploy/web', 'paused deployment'],
        'set image deploy/web a=a:4',
        ['rollout status deploy/web --timeout=2s', 'timed out waiting for the condition'],
      ],
      // Each client sees other intermediate states.
      { resources: 'deploy,ds,sts', normalize: (stdout) => stdout.replace(/^Waiting.*\n/gim, '') },
    );
  },
  timeoutMs,
);

it(
  'a missing name, namespace or kind is reported as by kubectl',
  async () => {
    const commands = [
      'get',
      'describe',
      'edit',
      'logs',
      'rollout status',
      'scale --replicas=1',
      'expose --port=80',
      'patch -p {}',
      'wait --for=condition=Ready',
    ];
    const acrossNamespaces = 'cannot be retrieved by name across all namespaces';
    await compare([
      ...commands.map((it) => [`${it} deploy/a -n none`, 'namespaces "none" not found'] as const),
      ['label deploy/a -n none a=b', 'namespaces "none" not found'],
      ['delete deploy/a -n none', 'deployments.apps "a" not found'],
      ['get deploy/a', 'deployments.apps "a" not found'],
      ['get clusterrole/a -n none', 'clusterroles.rbac.authorization.k8s.io "a" not found'],
      'get deploy/a -n none --ignore-not-found',
      ['get sa default -A', acrossNamespaces],
      ['get sa default -A --ignore-not-found', acrossNamespaces],
      ['describe sa default -A', acrossNamespaces],
      'get ns default -A -o name',
      'wait ns/default -A --for=create',
      ['edit deploy', 'edit cancelled, no objects found'],
      ['get nothing/a --ignore-not-found', 'resource type "nothing"'],
      ['delete pod a --force --grace-period=1', 'cannot be specified together'],
    ]);
  },
  timeoutMs,
);

it(
  'explain and api-resources print what kubectl does',
  async () => {
    await compare(
      [
        'api-resources',
        'api-resources -o wide --api-group=apps --no-headers',
        'api-resources -o name --namespaced=false --verbs=list,delete --sort-by=kind',
        'api-resources --api-group= --categories=all',
        ['api-resources pods', 'unexpected arguments'],
        'explain deploy',
        'explain pods.spec.containers',
        'explain deployments.apps.spec.strategy --recursive',
        'explain svc.spec.type',
        'explain pod.metadata.labels',
        'explain hpa.spec --api-version=autoscaling/v1',
        'explain crd.spec.versions --recursive',
        ['explain', 'specify the type of resource to explain'],
        ['explain nothing', 'resource type "nothing"'],
      ],
      // Blanks at the end of a line or of the output differ.
      { normalize: (stdout) => stdout.replace(/ +$/gm, '').trimEnd() },
    );
  },
  timeoutMs,
);
