// Types what the Kubernetes and etcd tutorials teach into the playground. The tests share one cluster.
import { describeWithBrowser } from '../support/programs/describe-with-browser.ts';
import { it } from './console-page.ts';
import { usePlayground } from './playground-page.ts';

const deployment = `apiVersion: apps/v1
kind: Deployment
metadata:
  name: site
spec:
  replicas: 2
  selector:
    matchLabels: { app: site }
  template:
    metadata:
      labels: { app: site }
    spec:
      containers:
        - { name: nginx, image: 'nginx:1.26' }
`;

describeWithBrowser('tutorials in the playground', (executablePath) => {
  const ui = usePlayground(executablePath);
  const editor = () => ui.page.getByRole('textbox', { name: 'Manifest' });
  let lineCount = 0;

  /** Runs each line in a clear terminal, and checks the rows that it leaves. */
  async function follow(steps: readonly (readonly [line: string, output: RegExp])[]) {
    for (const [line, output] of steps) {
      await ui.untilIdle();
      // The quotes keep the typed line from matching.
      await ui.type(`clear; ${line}; echo "end of" ${++lineCount}`);
      await ui.expectOutput(`end of ${lineCount}`);
      expect({ line, text: await ui.terminalText() }).toEqual({
        line,
        text: expect.stringMatching(output),
      });
    }
  }

  it('follows Learn Kubernetes Basics', async () => {
    await ui.open();
    await ui.console.setSpeed('Real time');
    await ui.button('Show one').click();
    await follow([
      ['minikube start', /not needed/],
      ['kubectl cluster-info', /control plane is running at/],
      ['kubectl create deployment app --image=example.com/app:v1', /learn start-controllers/],
      ['kubectl rollout status deployments/app --timeout=4s', /learn start-controllers/],
      ['frontdesk learn start-controllers; k rollout status deployments/app', /successfully/],
      ['kubectl proxy', /needs the real kubectl/],
      [
        `export POD_NAME="$(kubectl get pods -o go-template --template '{{range .items}}{{.metadata.name}}{{"\\n"}}{{end}}')"`,
        /^end of/,
      ],
      ['kubectl describe pods | grep -i image:', /image: example.com\/app:v1/],
      ['kubectl logs "$POD_NAME"', /this container is simulated/],
      ['kubectl exec -ti $POD_NAME -- bash', /Pods are simulated/],
      ['kubectl expose deployment/app --type="NodePort" --port 8080', /service\/app exposed/],
      ['kubectl describe services/app | grep -i port', /nodePort: 3\d{4}/],
      ['kubectl label pods "$POD_NAME" version=v1; k describe pods $POD_NAME | head', /version=v1/],
      ['kubectl scale deployments/app --replicas=2; kubectl get rs', /scaled/],
      [
        'kubectl set image deployments/app app=example.com/app:v2',
        /image updated.*image-pull-error/,
      ],
      ['kubectl rollout status deployments/app', /successfully rolled out/],
      ['kubectl describe deployments/app --show-events=false', /Owns:.*ReplicaSet.*Pod/],
    ]);
    await ui.console.screenshot('playground-describe');
    await follow([
      ['kubectl rollout undo deployments/app', /rolled back/],
      ['kubectl delete deployments/app services/app', /service\/app deleted/],
    ]);
  });

  it('follows the page on Deployments', async () => {
    await follow([['kubectl apply -f https://k8s.example/site.yaml', /paste the manifest/]]);
    await ui.setManifest(deployment);
    await ui.button('Apply').click();
    await ui.expectOutput('deployment.apps/site created');
    await follow([
      ['kubectl rollout status deployment/site', /successfully rolled out/],
      ['kubectl set image deployment.v1.apps/site nginx=nginx:1.27', /image updated/],
      ['kubectl annotate deployment/site kubernetes.io/change-cause="to 1.27"', /annotated/],
      ['kubectl wait --for=condition=Available deployment/site', /condition met/],
      ['kubectl rollout history deployment/site', /2 +to 1.27/],
      ['kubectl rollout history deployment/site --revision=2', /image: nginx:1.27/],
      ['kubectl diff -f manifest.yaml', /\+ +- image: nginx:1.26/],
      ['kubectl rollout undo deployment/site --to-revision=1', /rolled back/],
      ['kubectl rollout restart deployment/site', /restarted/],
      ['kubectl autoscale deployment/site --min=1 --max=5', /write its manifest/],
      ['kubectl rollout pause deployment/site', /spec.paused/],
      ['kubectl explain deployment.spec.paused', /Indicates that the deployment is paused/],
      ['kubectl api-resources --api-group=apps', /deployments +deploy/],
    ]);
  });

  it('edits an object in the editor, and then shows the manifest again', async () => {
    await follow([['kubectl create configmap menu --from-literal=dish=soup', /created/]]);
    const edited = (value: string) =>
      `apiVersion: v1\nkind: ConfigMap\nmetadata: { name: menu, namespace: default }\ndata: { dish: ${value} }\n`;
    await ui.type('kubectl edit configmap menu');
    await editor().getByText('soup').waitFor();
    await ui.console.screenshot('playground-edit');
    await ui.setManifest(edited('[a]'));
    await ui.button('Save').click();
    await editor().getByText('# Error:').waitFor();
    await ui.setManifest(edited('stew'));
    await ui.page.keyboard.press('ControlOrMeta+Enter');
    await ui.expectOutput('configmap/menu edited');
    expect(await editor().innerText()).toContain('name: site');

    await ui.type('kubectl edit configmap menu');
    await editor().getByText('stew').waitFor();
    await ui.button('Cancel').click();
    await ui.expectOutput('Edit cancelled');
    await ui.type('kubectl edit configmap menu');
    await ui.button('Save').waitFor();
    await ui.page.getByRole('textbox', { name: 'Terminal 1' }).press('Control+c');
    await ui.button('Apply').waitFor();
  });

  it("draws etcdctl's calls, and a member that is cut off serves a stale read", async () => {
    await ui.open();
    // The page remembers the speed of the earlier tests, at which it shows no captions.
    await ui.console.setSpeed('Narrated');
    await ui.button('Show one').click();
    const caption = (text: string | RegExp) =>
      ui.page.locator('#console').getByText(text).filter({ visible: true }).first();
    await follow([['etcdctl put color red', /^OK/]]);
    await caption('etcdctl writes color.').waitFor();
    await ui.console.row('color').waitFor();
    await caption('Applied as revision').waitFor();
    await ui.console.screenshot('playground-etcdctl-put');
    await follow([['etcdctl endpoint status --cluster | grep ", false, false"', /member-\d/]]);
    const [follower] = /member-\d/.exec(await ui.terminalText())!;
    const get = `etcdctl get color --print-value-only --endpoints=${follower}`;
    await ui.console.setSpeed('Real time');
    await ui.type('etcdctl watch color & sleep 1; etcdctl put color red');
    await ui.expectOutput(/PUTcolorred/);
    await ui.page.locator('button.live').click();
    await caption(/watches k/).waitFor();
    await ui.page.getByRole('textbox', { name: 'Terminal 1' }).press('Control+c');
    await follow([
      [`${get}; frontdesk learn cut-off ${follower}; etcdctl put color blue`, /^red.*OK/],
      [
        `${get} --command-timeout=1s`,
        /^Error: (?:context deadline exceeded|etcdserver: no leader)/,
      ],
    ]);
    await ui.page.locator('button.live').click();
    await ui.console.setSpeed('Narrated');
    await follow([[`sleep 1; ${get} --consistency=s`, /^red/]]);
    await ui.console.expectHeadline('etcdctl reads color.');
    await caption(/The read is serializable/).waitFor();
    await ui.console.screenshot('playground-etcdctl-stale');
    await follow([
      [`frontdesk learn kill ${follower}; ${get}`, /connection refused/],
      [`${get},127.0.0.1:2379`, /^blue/],
      ['etcdctl get color --endpoints=member-4', /choose from .*member-1, member-2, member-3/],
      [
        'etcdctl snapshot save a.db && etcdctl del color && frontdesk learn restore a.db',
        /Restored/,
      ],
      ['etcdctl get color', /blue/],
    ]);
  });
});
