// Tests the failure page in a real browser: in a kept console, and as a file on disk.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { startCluster, type Cluster } from '../../cluster/index.ts';
import { buildReport, renderReport } from '../../console/report/build-report.ts';
import { ApiClient } from '../support/clients/api-client.ts';
import { configMaps } from '../support/servers/controlled-cluster.ts';
import { describeWithBrowser } from '../support/programs/describe-with-browser.ts';
import { it, useBrowser } from './console-page.ts';

const markup = '</script><!--<img src=x onerror=alert(1)>';
const failure = { title: `creates ${markup}`, error: `expected ${markup}` };

describeWithBrowser('the failure page', (executablePath) => {
  const ui = useBrowser(executablePath);
  const directory = mkdtempSync(join(tmpdir(), 'frontdesk-report-'));
  let cluster: Cluster;
  let operator: ApiClient;
  const create = () => operator.post(configMaps, { metadata: { name: 'a' }, data: { markup } });
  beforeAll(async () => {
    cluster = await startCluster();
    const user = { name: markup, groups: ['system:masters'] };
    operator = new ApiClient(cluster.url, await cluster.addUser(user));
    for (let n = 0; n < 150; n++) await operator.get(`${configMaps}/earlier-${n}`);
    cluster.inject({ match: { verb: 'create' }, times: 1, action: { type: 'lost-response' } });
    for (let n = 0; n < 30; n++) await create();
  }, 150_000);
  afterAll(async () => {
    operator.close();
    await cluster.stop();
    rmSync(directory, { recursive: true });
  });
  const rows = () => ui.page.locator('.rows tbody tr');

  async function expectFailure(): Promise<void> {
    await ui.expectHeadline(failure.title);
    expect(await ui.page.locator('.texts pre').allTextContents()).toEqual([
      failure.error,
      expect.stringContaining(`29 x create ConfigMap by ${markup}: 409`),
    ]);
    expect((await rows().allInnerTexts()).slice(-3)).toEqual([
      expect.stringMatching(/504\s+revision \d+ injected lost-response/),
      expect.stringMatching(/29 x create ConfigMap.*409\s+AlreadyExists/s),
      expect.stringMatching(/^Failed at/),
    ]);
    const { y } = await ui.page.locator('tr[aria-selected=true]', { hasText: '504' }).boundingBox();
    expect(y).toBeLessThan(ui.page.viewportSize().height);
    expect(await ui.page.locator('.diff').textContent()).toContain(markup);
    expect(await ui.page.locator('img').count()).toBe(0);
  }

  it('opens from disk on the failure, and loads nothing else', async () => {
    const path = join(directory, 'report.html');
    writeFileSync(path, await cluster.failureReport(failure));
    const loaded: string[] = [];
    ui.page.on('request', (request) => loaded.push(request.url()));
    await ui.page.goto(pathToFileURL(path).href);
    await expectFailure();
    await ui.screenshot('report');
    expect(loaded).toEqual([pathToFileURL(path).href]);
  });

  it('finds a request, and leads to its neighbors', async () => {
    await ui.page.getByLabel('Search').fill('earlier-7 404');
    await rows().getByText('default/earlier-7', { exact: true }).click();
    await ui.page.getByRole('button', { name: 'Show its neighbors' }).click();
    await rows().getByText('default/earlier-6', { exact: true }).waitFor();
    expect(await ui.page.locator('tr[aria-selected=true]').innerText()).toMatch(/earlier-7\s/);
  });

  it('shows a crash beside the clean run, and gives each text the same pane', async () => {
    const request = (id: number, kind: string, more = {}) => ({
      ...cluster.requests().at(-1),
      id,
      kind,
      resource: kind,
      ...more,
    });
    const run = (...requests) => ({ requests, writes: [], secrets: [], omissions: [] });
    const held = request(1, 'Secret', { fault: { id: 1, type: 'hold' } });
    const runs = new Map([
      ['Faulty', { ...run(held), holdPurpose: 'crash' }],
      ['Clean', run(request(1, 'Secret'), request(2, 'ValidatingWebhookConfiguration'))],
    ]);
    const text = 'line\n'.repeat(100);
    const findings = [{ outcome: 'error', title: 'lost', text, runs: [...runs.keys()] }];
    const summary = { title: 'sweep', findings, sections: [{ title: 'Output', text }] };
    const path = join(directory, 'sweep.html');
    writeFileSync(path, await renderReport(await buildReport({ summary, runs })));
    await ui.page.goto(pathToFileURL(path).href);
    expect(await rows().allInnerTexts()).toEqual([
      expect.stringMatching(/Secret.*injected crash$/s),
      expect.not.stringContaining('only in'),
      expect.stringMatching(/Validating.*only in this run$/s),
    ]);
    const overflows = (all) => all.map((it) => it.scrollWidth - it.clientWidth);
    expect(await ui.page.locator('.rows').evaluateAll(overflows)).toEqual([0, 0]);
    const pane = ui.page.locator('.texts pre');
    await pane.evaluate((it) => (it.scrollTop = 100));
    const before = await rows().first().boundingBox();
    await ui.page.getByRole('button', { name: 'Output' }).click();
    expect(await pane.evaluate((it) => it.scrollTop)).toBe(0);
    expect(await rows().first().boundingBox()).toEqual(before);
  });

  it('opens a console on the failure, and stays still until live updates are on', async () => {
    const link = await cluster.consoleLink(failure);
    await operator.get(`${configMaps}/later`);
    await ui.page.goto(link);
    await expectFailure();
    await ui.screenshot('failure-page');
    await ui.page.getByLabel('Live updates').check();
    await rows().getByText('default/later').waitFor();
  });
});
