// Tests `frontdesk try` with the user's own Helm and kubectl commands.
import { findProgram } from '../../support/programs/kubectl.ts';
import { deployment, job } from '../../support/objects/workloads.ts';
import { fixture, runTry, write, writeFiles } from './run-try.ts';

const startingWith = (...texts) => texts.map((text) => expect.stringContaining(text));

/** Runs a script in which $HELM and $KUBECTL are the programs, and $1 is `argument`. */
async function runScript(script, argument, ...flags) {
  const home = writeFiles({});
  const variables = [
    `HOME=${home}`,
    `HELM=${await findProgram('helm')}`,
    `KUBECTL=${await findProgram('kubectl')}`,
  ];
  return runTry(
    ...flags,
    '--',
    'env',
    ...variables,
    'sh',
    '-ec',
    `exec >/dev/null 2>&1; ${script}`,
    'sh',
    argument,
  );
}

const install = '$HELM install r "$1" --wait --timeout 60s';

describe('frontdesk try -- helm', () => {
  it.each([
    [
      'hook-secret',
      'missing-secret Job/migrate: secret "db" not found (environment of container a); it is created only after this hook',
    ],
    [
      'webhook-race',
      'webhook-not-ready Pool/main: it was created before webhook pools.example.com had a ready Pod',
    ],
    [
      'webhook-wrong-selector',
      'selector-matches-nothing Service/hook: selector app=hoko matches no Pod, so webhook pools.example.com cannot be called; Deployment hook has app=hook',
    ],
  ])('warns about the chart %s', async (chart, finding) => {
    const report = await runScript(install, fixture(`charts/${chart}`));
    expect(report).toMatchObject({ code: 1, lines: startingWith(finding) });
  });

  it('explains that Helm waits for a status that no operator writes', async () => {
    // Only Helm 4 waits for custom resources, so the script fails in its place under Helm 3.
    const report = await runScript(
      '$HELM install r "$1" --wait --timeout 2s; exit 1',
      fixture('charts/cr-wait'),
    );
    const reason =
      'status.observedGeneration is -1 instead of 1, and no operator runs here to write it';
    expect(report).toMatchObject({
      code: 1,
      command: { waitingFor: [{ kind: 'Source', name: 'main', reason }] },
    });
  });

  it('removes a Job after its TTL, so that an upgrade can replace it', async () => {
    const script = `${install} --set ttl=3 --wait-for-jobs
      $KUBECTL wait --for=delete job/schema --timeout=60s
      $HELM upgrade r "$1" --set ttl=1,tag=2`;
    const report = await runScript(script, fixture('charts/job'));
    expect(report).toMatchObject({
      code: 0,
      lines: [],
      workloads: [{ name: 'schema', status: 'complete' }],
    });
  });

  it('fails if the command only renders the chart', async () => {
    const report = await runScript('$HELM template r "$1"', fixture('charts/job'));
    expect(report).toMatchObject({
      code: 1,
      lines: startingWith('pipe them to `frontdesk try -f -`'),
    });
  });

  it('reports nothing after a correct release is uninstalled', async () => {
    const script =
      'cd; $HELM create shop; $HELM install r shop --wait --set ingress.enabled=true; $HELM uninstall r';
    expect(await runScript(script, '')).toMatchObject({ code: 0, lines: [], objects: [] });
  });
});

describe('frontdesk try -- kubectl', () => {
  it('makes the namespace of -n the default for the command', async () => {
    const report = await runScript(
      '$KUBECTL apply -f "$1"',
      write(deployment('web')),
      '-n',
      'shop',
    );
    expect(report.workloads).toMatchObject([{ namespace: 'shop', name: 'web', ready: true }]);
  });

  it('accepts an object that is created after a wait for its webhook', async () => {
    const script = `cd "$1"; $KUBECTL apply -f crds; $HELM template . > ~/all.yaml
      $HELM template . | sed '/^kind: Pool/,$d' | sed '$d' | $KUBECTL apply -f -
      $KUBECTL rollout status deployment/hook; $KUBECTL apply -f ~/all.yaml`;
    const report = await runScript(script, fixture('charts/webhook-race'));
    expect(report).toMatchObject({ code: 0, lines: [] });
    expect(report.objects).toContainEqual(expect.objectContaining({ kind: 'Pool' }));
  });

  it('takes neither an unrelated read nor a pause for a wait', async () => {
    const script = `$KUBECTL apply -f "$1"; $KUBECTL get pods -n kube-public; sleep 1
      $KUBECTL create secret generic late`;
    const report = await runScript(script, fixture('inputs/silent-excuses/webhook.yaml'));
    expect(report.lines).toEqual(startingWith('webhook-not-ready Secret/late'));
  });

  it('names a workload that became ready only after the command gave up', async () => {
    const script = '$KUBECTL apply -f "$1"; $KUBECTL rollout status deployment/web --timeout=1s';
    const report = await runScript(script, write(deployment('web', { minReadySeconds: 300 })));
    expect(report.workloads).toMatchObject([{ ready: true }]);
    expect(report.command.waitingFor).toMatchObject([{ name: 'web', reason: '0/1 ready' }]);
  });

  it('keeps the failure of a Job that the command deleted', async () => {
    const script =
      '$KUBECTL apply -f "$1"; $KUBECTL wait --for=condition=Failed job/a; $KUBECTL delete job a';
    const report = await runScript(
      script,
      write(job('a', { backoffLimit: 0 }, { behavior: 'fail' })),
    );
    expect(report.lines).toEqual([
      expect.stringMatching(/^deleted-workload-failed Job\/a: .*exit code 1/),
    ]);
  });

  it('warns if the command reads but creates nothing', async () => {
    const report = await runScript('$KUBECTL get nodes', '');
    expect(report).toMatchObject({
      code: 1,
      lines: startingWith('nothing-created: the command created no objects'),
    });
  });
});
