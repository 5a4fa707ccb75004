// Tests changes during a wait, and missing controllers. The comparison with kubectl has neither.
import { readFile, writeFile } from 'node:fs/promises';
import { Relay } from '../../support/network/relay.ts';
import { until } from '../../support/until.ts';
import { createLocalHost } from '../../../cli/client/local-host.ts';
import { clientCommands } from '../../../cli/client-commands.ts';
import { useCli } from '../in-process.ts';

const cli = useCli();
const run = (line: string) => cli.run(...line.split(' '));

/** Starts a command with an output of its own, and counts its watches. */
function start(line: string, kubeconfigPath = cli.kubeconfigPath()) {
  const [name, ...args] = line.split(' ');
  const local = createLocalHost();
  const state = { output: '', watches: 0 };
  const print = (text: string) => void (state.output += text);
  const connect: typeof local.connect = async (config) => {
    const transport = await local.connect(config);
    return {
      close: () => transport.close(),
      request: (request) =>
        transport
          .request(request)
          .finally(() => (state.watches += Number(request.path.includes('watch=true')))),
    };
  };
  const host = { ...local, stdout: print, stderr: print, connect };
  const result = clientCommands[name]
    .load()
    .then((command) => command([...args, '--kubeconfig', kubeconfigPath], host))
    .catch(() => 1)
    .then((code) => ({ code, output: state.output }));
  return { state, result };
}

it.each([
  ['--for=create cm/b', 'create cm b', 'b'],
  ['--for=delete cm/a', 'delete cm a', 'a'],
  [
    '--for=jsonpath={.metadata.finalizers[0]}=a.b/c cm/a',
    'patch cm a -p {"metadata":{"finalizers":["a.b/c"]}}',
    'a',
  ],
])('wait %s ends after %s', async (args, change, name) => {
  await run('create cm a');
  const { state, result } = start(`wait ${args}`);
  await until(() => state.watches === 1);
  await run(change);
  expect(await result).toEqual({ code: 0, output: `configmap/${name} condition met\n` });
});

it('wait --for=delete ends if the object was replaced while its watch had expired', async () => {
  await run('create cm a');
  const { state, result } = start('wait --for=delete cm/a');
  await until(() => state.watches === 1);
  const match = { verb: 'watch', resource: 'configmaps' };
  cli.inject({ match, action: { type: 'watch-stall' }, times: 1 });
  await run('delete cm a --wait=false');
  await run('create cm a');
  cli.inject({ match, action: { type: 'watch-expiry' }, times: 1 });
  expect(await result).toEqual({ code: 0, output: 'configmap/a condition met\n' });
});

it('wait fails at once if the object is deleted', async () => {
  await run('create cm a');
  const { state, result } = start('wait --for=condition=Ready cm/a --timeout=1h');
  await until(() => state.watches === 1);
  await run('delete cm a');
  const output = 'frontdesk: configmaps/a was deleted before it met the condition\n';
  expect(await result).toEqual({ code: 1, output });
});

it('wait goes on if a controller may create the object again', async () => {
  const kind = { apiVersion: 'v1', kind: 'ConfigMap' };
  const { metadata } = await cli.client().create({ ...kind, metadata: { name: 'owner' } });
  const ownerReferences = [{ ...kind, name: 'owner', uid: metadata.uid, controller: true }];
  const owned = { ...kind, metadata: { name: 'a', ownerReferences } };
  await cli.client().create(owned);
  const { state, result } = start('wait --for=jsonpath={.data.ready} cm/a');
  await until(() => state.watches === 1);
  await cli.client().delete(owned);
  await cli.client().create({ ...owned, data: { ready: 'yes' } });
  expect(await result).toEqual({ code: 0, output: 'configmap/a condition met\n' });
});

it('wait outlasts --request-timeout', async () => {
  const { state, result } = start('wait --for=create cm/a --request-timeout=1s');
  await until(() => state.watches === 2);
  await run('create cm a');
  expect((await result).code).toBe(0);
});

it('wait ignores a condition of an earlier generation', async () => {
  await run('create deploy a --image=a');
  const status = { observedGeneration: 1, conditions: [{ type: 'Available', status: 'True' }] };
  await run(`patch deploy a --subresource=status -p ${JSON.stringify({ status })}`);
  const check = 'wait --for=condition=Available deploy/a --timeout=0';
  expect((await run(check)).code).toBe(0);
  await run('scale deploy a --replicas=2');
  expect((await run(check)).code).toBe(1);
});

it('rollout status tells revisions apart that differ only beyond 2^53', async () => {
  await run('create deploy a --image=a');
  await run('annotate deploy a deployment.kubernetes.io/revision=3546343826724305833');
  const { stderr } = await run('rollout status deploy/a --revision=3546343826724305832');
  expect(stderr).toContain(
    '(3546343826724305832) is different from the running revision (3546343826724305833)',
  );
});

it('a command that needs the controllers says how to start them', async () => {
  await run('create deploy a --image=a');
  await until(async () => (await run('run p --image=a')).code === 0);
  const note = /^Note: no controller has acted on \w+ [ap] yet.*--simulated-nodes=1/m;
  const waits = ['rollout status deploy/a', 'wait --for=condition=Ready pod/p'].map((line) =>
    start(line),
  );
  for (const line of [
    'rollout history deploy/a',
    'rollout undo deploy/a',
    'logs deploy/a',
    'logs p',
  ])
    expect((await start(line).result).output).toMatch(note);
  await until(() => waits.every(({ state }) => note.test(state.output)));
  expect((await run('describe deploy a')).stderr).toContain('--simulated-nodes=1');
  const status = { conditions: [{ type: 'Ready', status: 'True' }] };
  await run(`patch pod p --subresource=status -p ${JSON.stringify({ status })}`);
  await run('delete deploy a');
  await Promise.all(waits.map(({ result }) => result));
});

it.each([
  ['wait deploy/web --for=jsonpath={.status.availableReplicas}=1', 'condition met'],
  ['rollout status deploy/web', 'successfully rolled out'],
])('%s goes on after its connection is reset', async (line, message) => {
  await run('create deploy web --image=web');
  const relay = await Relay.open(await readFile(cli.kubeconfigPath(), 'utf8'));
  const relayed = `${cli.kubeconfigPath()}.relayed`;
  await writeFile(relayed, relay.kubeconfig);
  const { state, result } = start(line, relayed);
  await until(() => state.watches === 1);
  relay.breakAll('reset');
  const counts = { replicas: 1, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1 };
  const patch = JSON.stringify({ status: { observedGeneration: 1, ...counts } });
  await run(`patch deploy web --subresource=status --type=merge -p ${patch}`);
  const { code, output } = await result;
  expect(output).toMatch(/trying again after a failure: the connection to \S+ was lost/);
  expect(output).toContain(message);
  expect(code).toBe(0);
});
