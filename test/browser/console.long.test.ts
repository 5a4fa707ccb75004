// Tests the console in a real browser against a three-member cluster and kubectl. Playback is set
// to real time, so that no step waits for captions.
import { afterAll, afterEach, beforeAll, expect, it } from '@jest/globals';
import { mkdtemp, rm } from 'node:fs/promises';
import { request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { chromium, type Browser, type Locator, type Page } from 'playwright-core';
import { describeWithBrowser } from '../support/describe-with-browser.js';
import { Kubectl } from '../support/kubectl.js';
import { LearnProcess } from '../support/learn-process.js';

describeWithBrowser('the console', (executablePath) => {
  let home = '';
  let learn: LearnProcess;
  let browser: Browser;
  let page: Page;
  let kubectl: Kubectl;
  const errors: string[] = [];

  beforeAll(async () => {
    home = await mkdtemp(join(tmpdir(), 'frontdesk-browser-'));
    [learn, browser] = await Promise.all([
      LearnProcess.start(),
      chromium.launch({ executablePath, args: ['--no-sandbox'] }),
    ]);
    kubectl = await Kubectl.find(learn.kubeconfig, home);
    const context = await browser.newContext({ viewport: { width: 1280, height: 720 } });
    page = await context.newPage();
    // Shorter than the test timeout, so that a failure names the step that timed out.
    page.setDefaultTimeout(20_000);
    page.on('console', (message) => {
      if (message.type() === 'error') errors.push(message.text());
    });
    page.on('pageerror', ({ message }) => errors.push(message));
    // The first page load in a freshly installed browser has taken over 20 s while other tests ran.
    await page.goto(learn.link, { timeout: 90_000 });
    await page.getByLabel('Speed').selectOption('real time');
  }, 150_000);

  afterAll(async () => {
    await browser.close();
    await learn.stop();
    await rm(home, { recursive: true, force: true });
  }, 30_000);

  afterEach(() => {
    expect(errors).toEqual([]);
  });

  const waitForHeading = (text: string | RegExp): Promise<void> =>
    page.getByRole('heading', { level: 1 }).filter({ hasText: text }).waitFor();
  const create = (name: string) =>
    kubectl.run(['create', 'configmap', name, '--from-literal=greeting=hello']);
  /** Locates the row of a key or a member. */
  const findRow = (name: string | RegExp): Locator =>
    page.locator('#diagram .clickable').filter({ hasText: name }).first();

  it('shows the store and the leader', async () => {
    await waitForHeading('How Kubernetes stores its data');
    await findRow(/member-\d\s+leader/).waitFor();
  });

  it('holds a write at a breakpoint until the viewer releases it', async () => {
    await page.getByRole('button', { name: 'hold before the transaction' }).click();
    await page.getByText('holds the next write').waitFor();
    // Other viewers see the breakpoint too.
    const other = await page.context().newPage();
    await other.goto(new URL('/', learn.link).href);
    await other.getByText('holds the next write').waitFor();
    await other.close();
    let isDone = false;
    const created = create('held').finally(() => {
      isDone = true;
    });
    await waitForHeading('Held before the transaction.');
    expect(isDone).toBe(false);
    await page.getByRole('button', { name: 'Release', exact: true }).click();
    expect(await created).toMatchObject({ code: 0, stdout: 'configmap/held created\n' });
  });

  it('shows an earlier revision and returns to the live view', async () => {
    await create('later');
    await page.getByRole('button', { name: 'Live' }).click();
    await findRow('later').waitFor();
    await page.keyboard.press('/');
    await page.keyboard.type('configmaps/');
    await page.getByRole('button', { name: 'As a table' }).click();
    await page.getByText(/NAME\s+DATA\s+AGE[^]*later/).waitFor();
    await page.getByRole('slider', { name: 'Time' }).press('Home');
    await page.getByText('No objects at this revision.').waitFor();
    await page.keyboard.press('Escape');
    await page.keyboard.press('Escape');
    await waitForHeading(/^The store at revision \d+\.$/);
    await findRow('later').waitFor({ state: 'detached' });
    await page.getByRole('button', { name: 'Live' }).click();
    await findRow('later').click();
    await page.getByText('apiVersion: v1').waitFor();
    await page.getByRole('button', { name: 'Close' }).click();
    // Return to the live view for the next test.
    await page.getByRole('button', { name: 'Pause', exact: true }).waitFor();
    await page.getByRole('button', { name: 'Live' }).click();
  });

  it('kills the leader, shows the new leader, and restarts the killed member', async () => {
    const text = await findRow(/member-\d\s+leader/).textContent();
    const leader = /member-\d/.exec(text ?? '')?.[0] ?? '';
    await page.getByRole('button', { name: `kill: ${leader}` }).click();
    await findRow(new RegExp(`${leader}\\s+down`)).waitFor();
    await findRow(/member-\d\s+leader/).waitFor();
    expect(await create('without-it')).toMatchObject({ code: 0 });
    await page.getByRole('button', { name: `restart: ${leader}` }).click();
    await findRow(new RegExp(`${leader}\\s+follower`)).waitFor();
  }, 45_000);

  it('rejects requests with no valid token or with a foreign Host or Origin', async () => {
    const { host, port } = new URL(learn.link);
    const getStatus = (
      path: string,
      headers: Record<string, string>,
    ): Promise<number | undefined> =>
      new Promise((resolve, reject) => {
        request({ host: '127.0.0.1', port, path, headers }, (response) => {
          response.resume();
          resolve(response.statusCode);
        })
          .on('error', reject)
          .end();
      });
    expect(await getStatus('/keys', { host })).toBe(401);
    expect(await getStatus('/?token=0123456789', { host })).toBe(401);
    expect(await getStatus('/keys', { host: 'example.com' })).toBe(421);
    expect(await getStatus('/keys', { host, origin: 'http://example.com' })).toBe(403);
  });
});
