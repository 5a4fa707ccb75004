// Tests the console of a test cluster and of a backup in a real browser.
import { fileURLToPath } from 'node:url';
import { startCluster, type Cluster } from '../../cluster/index.ts';
import { ApiClient } from '../support/clients/api-client.ts';
import { describeWithBrowser } from '../support/programs/describe-with-browser.ts';
import { openBackupProcess } from '../support/servers/opened-backup.ts';
import { until } from '../support/until.ts';
import { it, useBrowser } from './console-page.ts';

const markup = '<img src=x onerror=alert(1)>';
const configMaps = '/api/v1/namespaces/default/configmaps';
const leases = '/apis/coordination.k8s.io/v1/namespaces/default/leases';
const widgets = '/apis/example.com/v1/namespaces/default/widgets';
const crd = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'widgets.example.com' },
  spec: {
    group: 'example.com',
    scope: 'Namespaced',
    names: { kind: 'Widget', plural: 'widgets' },
    versions: [
      { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } },
    ],
  },
};

describeWithBrowser('the console as a debugger', (executablePath) => {
  const ui = useBrowser(executablePath);
  let cluster: Cluster;
  let operator: ApiClient;
  let stranger: ApiClient;
  beforeAll(async () => {
    cluster = await startCluster({ console: true, simulatedNodes: 1, crds: [crd] });
    const groups = ['system:masters'];
    operator = new ApiClient(
      cluster.url,
      await cluster.addUser({ name: 'widget-operator', groups }),
    );
    stranger = new ApiClient(cluster.url, await cluster.addUser({ name: markup }));
    await ui.page.goto(await cluster.consoleLink());
    await ui.setSpeed('Real time');
  }, 150_000);
  afterAll(async () => {
    operator.close();
    stranger.close();
    await cluster.stop();
  });
  const rows = () => ui.page.locator('#requests tbody tr');
  const details = () => ui.page.getByRole('complementary', { name: 'Request details' });
  const click = (name: string) => ui.page.getByRole('button', { name, exact: true }).click();

  it('opens on the requests, marks an injected fault, and leads to the change', async () => {
    await ui.expectHeadline('Requests');
    await ui.page.getByLabel('Live updates').check();
    await operator.post(configMaps, { metadata: { name: 'settings' }, data: { color: 'red' } });
    cluster.inject({ match: { verb: 'patch' }, times: 1, action: { type: 'lost-response' } });
    await operator.patch(`${configMaps}/settings`, 'merge', { data: { color: markup } });
    await ui.page.getByLabel('User', { exact: true }).selectOption('widget-operator');
    await ui.page.getByLabel('Status', { exact: true }).selectOption('Injected fault');
    expect(await rows().innerText()).toMatch(
      /widget-operator.*patch ConfigMap\s+default\/settings.*504\s+revision \d+ injected lost-response/s,
    );
    expect(await details().locator('.added').textContent()).toBe(`+  color: ${markup}`);
    await click('Show the key and its history');
    await ui.page.getByText('updated by widget-operator').waitFor();
    await ui.page.keyboard.press('Escape');
    await click('Show its neighbors');
    await rows().getByText('create ConfigMap').waitFor();
  });

  it('shows names that contain markup as text', async () => {
    await operator.post('/apis/rbac.authorization.k8s.io/v1/clusterroles', {
      metadata: { name: markup },
    });
    await stranger.get(configMaps, { headers: { 'User-Agent': markup } });
    await rows().getByText('list ConfigMap').click();
    await details().getByText(`User "${markup}" cannot list`).waitFor();
    await rows().getByText('create ClusterRole').click();
    await details().getByText(`clusterroles/${markup} created`).waitFor();
    await ui.openTab('Controllers');
    await ui.page
      .locator('.key-row')
      .getByText(/^<img src=x/)
      .waitFor();
    expect(await ui.page.locator('img').count()).toBe(0);
    await ui.openTab('Timeline');
  });

  it('keeps a custom resource in view among Pods, and names the users of watches and writes', async () => {
    const watch = await operator.watch(`${widgets}?watch=1`);
    await operator.post(widgets, {
      apiVersion: 'example.com/v1',
      kind: 'Widget',
      metadata: { name: 'mine' },
    });
    const spec = { containers: [{ name: 'app', image: 'nginx' }] };
    for (let n = 0; n < 8; n++)
      await operator.post('/api/v1/namespaces/default/pods', {
        metadata: { name: `pod-${n}` },
        spec,
      });
    await cluster.settled();
    const diagram = ui.page.locator('#diagram');
    await ui.row('pod-7').waitFor();
    await diagram.getByText('kubelet · nginx').first().waitFor();
    await diagram.getByText(/^widget-op.*widgets$/).waitFor();
    expect(await ui.row('mine').textContent()).toMatch(/widget/i);
    await ui.screenshot('own-objects');
    watch.close();
  });

  it('hides Lease renewals and Events until they are asked for', async () => {
    const lease = { metadata: { name: 'lock' }, spec: { holderIdentity: 'a' } };
    await operator.post(leases, lease);
    for (let n = 0; n < 30; n++) {
      await operator.patch(`${leases}/lock`, 'merge', { spec: { leaseTransitions: n } });
      if (n === 15) await stranger.get(configMaps);
    }
    await operator.post(configMaps, { metadata: { name: 'last' } });
    await ui.row('last').waitFor();
    const dots = () =>
      ui.page.locator('#diagram .dot title').filter({ hasText: 'by widget-operator' });
    expect(await dots().count()).toBeLessThan(10);
    await ui.openTab('Requests');
    await rows().getByText('default/last').waitFor();
    expect(await rows().getByText('Lease').count()).toBe(0);
    await ui.page.getByLabel('Leases, Events, discovery').check();
    // Another user's request, such as the Node's heartbeat, splits the group of patches.
    await ui.page.getByLabel('User', { exact: true }).selectOption('widget-operator');
    await rows().getByText('30 x patch Lease').waitFor();
  });

  it('keeps each setting after a reload', async () => {
    const toggleAll = () =>
      ui.inSettings(async () => {
        for (const label of ['Dark theme', 'Large text', 'Leases and Events'])
          await ui.page.getByLabel(label, { exact: true }).click();
      });
    const readSettings = () =>
      ui.page
        .locator('#settings :is(input, select)')
        .evaluateAll((inputs: HTMLInputElement[]) => inputs.map((it) => it.checked ?? it.value));
    const before = await readSettings();
    await toggleAll();
    const chosen = await readSettings();
    expect(chosen).not.toEqual(before);
    await ui.page.reload();
    await ui.page.getByRole('tab', { name: 'Requests', selected: true }).waitFor();
    expect(await readSettings()).toEqual(chosen);
    await toggleAll();
  });

  it('opens each kind of link, also after a reload', async () => {
    const key = '/registry/configmaps/default/settings';
    const { resourceVersion } = (await operator.get(`${configMaps}/settings`)).json.metadata;
    const tab = (name: string) => ui.page.getByRole('tab', { name, selected: true });
    const links = {
      'view=controllers': tab('Controllers'),
      'view=timeline&follow=1': tab('Request flow'),
      'view=timeline&open=/registry/configmaps/': ui.row('configmaps/default/last'),
      [`view=timeline&key=${key}`]: ui.page.getByText(/^Version 2, created/),
      [`view=timeline&open=&key=${key}&change=${resourceVersion}`]: ui.page.getByText('color: red'),
    };
    for (const [link, shown] of Object.entries(links)) {
      await ui.page.evaluate((fragment) => (location.hash = fragment), link);
      await shown.first().waitFor();
      await ui.page.reload();
      await shown.first().waitFor();
      const query = () => Object.fromEntries(new URLSearchParams(ui.page.url().split('#')[1]));
      const expected = Object.fromEntries(new URLSearchParams(link));
      await until(() => Object.keys(expected).every((name) => name in query()));
      expect(query()).toMatchObject(expected);
    }
  });

  it('shows earlier writes with their users if the console starts after them', async () => {
    const late = await startCluster({ crds: [crd] });
    try {
      const client = late.client('ada', ['system:masters']);
      await client.create({
        apiVersion: 'example.com/v1',
        kind: 'Widget',
        metadata: { name: 'early' },
      });
      await ui.page.goto(await late.consoleLink());
      await ui.openTab('Timeline');
      expect(await ui.row('early').textContent()).toMatch(/widget/i);
      await ui.page.locator('#diagram').getByText('ada', { exact: true }).waitFor();
      await ui.page.goto('about:blank');
    } finally {
      await late.stop();
    }
  });

  it('opens a backup on its keys, with the size of each prefix', async () => {
    const snapshot = new URL('../fixtures/real-cluster/snapshot.db.gz', import.meta.url);
    const backup = await openBackupProcess([fileURLToPath(snapshot), '--console']);
    try {
      await ui.page.goto(/console: (\S+)/.exec(backup.output.stdout)[1]);
      await ui.expectHeadline(/^[\d,]{3,} keys at revision [1-9]\d*\.$/);
      await ui.row('clusterroles/').waitFor();
      await ui.page
        .getByText(/^\d+ keys, [\d.]+ kB$/)
        .first()
        .waitFor();
      await ui.screenshot('backup');
      await ui.page.goto('about:blank');
    } finally {
      await backup.stop();
    }
  });
});
