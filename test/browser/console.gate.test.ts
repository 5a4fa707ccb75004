// Tests the console's controls in a real browser against a three-member cluster and kubectl.
import { request } from 'node:http';
import type { Page, Route } from 'playwright-core';
import { lessons } from '../../console/lessons/lessons.ts';
import { onTestFinished } from '../support/cleanup.ts';
import { describeWithBrowser } from '../support/programs/describe-with-browser.ts';
import { missingEtcdPrograms } from '../support/programs/describe-with-etcd.ts';
import type { LearnProcess } from '../support/servers/learn-process.ts';
import { it, useConsolePage } from './console-page.ts';
import { itNeeding } from '../support/needing.ts';

describeWithBrowser('the console', (executablePath) => {
  const ui = useConsolePage(executablePath);
  let learn: LearnProcess;
  let page: Page;
  beforeAll(() => {
    ({ learn, page } = ui);
  });
  const create = (name: string) =>
    learn.run(`kubectl create configmap ${name} --from-literal=greeting=hello`);

  it('opens on the lesson list, with three regions and no hold or fault controls', async () => {
    await ui.expectHeadline('How Kubernetes stores its data');
    await page.getByRole('button', { name: '1. What is stored' }).waitFor();
    for (const name of ['API server', 'Key-value store', 'Raft log'])
      await page.getByRole('group', { name, exact: true }).waitFor();
    await page.getByRole('list', { name: 'Legend' }).waitFor();
    await ui.row(/member-\d\s+leader/).waitFor();
    expect(await page.getByRole('button', { name: /^hold before|^kill/ }).count()).toBe(0);
  });

  it('holds a write at a breakpoint until the viewer releases it', async () => {
    await page.getByRole('button', { name: 'Close' }).click();
    await ui.inSettings(() => page.getByLabel('Show all controls').check());
    await page.getByRole('button', { name: 'hold before the transaction' }).click();
    await page.getByText('holds the next write').waitFor();
    // Another browser gets its own link, and sees the breakpoint too.
    const other = await ui.browser.newPage({ reducedMotion: 'reduce' });
    await other.goto((await learn.run('frontdesk learn link')).trim());
    await other.getByText('holds the next write').waitFor();
    await other.close();
    let isDone = false;
    const created = create('held').finally(() => {
      isDone = true;
    });
    await ui.expectHeadline('Held before the transaction.');
    expect(isDone).toBe(false);
    const commands = [];
    const onRequest = (sent) => sent.url().endsWith('/commands') && commands.push(sent.postData());
    page.on('request', onRequest);
    await page.getByRole('button', { name: 'Release', exact: true }).dblclick();
    expect(await created).toBe('configmap/held created\n');
    page.off('request', onRequest);
    expect(commands).toEqual([expect.stringContaining('"release"')]);
  });

  it('shows a single write in the request flow view, and then returns to the timeline', async () => {
    const timeline = page.getByRole('group', { name: /^Store at revision/ });
    await timeline.waitFor();
    await ui.setSpeed('Narrated');
    await create('followed');
    await page.getByRole('group', { name: 'Request flow' }).waitFor();
    await ui.setSpeed('Real time');
    await ui.expectHeadline(/^201 Created in /);
    await timeline.waitFor();
  });

  it('shows an earlier revision and returns to the live view', async () => {
    await create('later');
    await page.getByRole('button', { name: 'Live' }).click();
    await ui.row('later').waitFor();
    await page.keyboard.press('/');
    await page.keyboard.type('configmaps/');
    await page.getByRole('button', { name: 'As a table' }).click();
    await page.getByText(/NAME\s+DATA\s+AGE[^]*later/).waitFor();
    await page.getByRole('slider', { name: 'Time' }).press('Home');
    await page.getByText('No objects at this revision.').waitFor();
    await page.keyboard.press('Escape');
    await page.keyboard.press('Escape');
    await ui.expectHeadline(/^The store at revision \d+\.$/);
    await ui.row('later').waitFor({ state: 'detached' });
    await page.getByRole('button', { name: 'Live' }).click();
    await ui.row('later').click();
    await page.getByText('apiVersion: v1').waitFor();
    await page.getByRole('button', { name: 'Close' }).click();
    // Return to the live view for the next test.
    await page.getByRole('button', { name: 'Pause', exact: true }).waitFor();
    await page.getByRole('button', { name: 'Live' }).click();
  });

  it('hides a revealed Secret when it is opened again, before the server answers', async () => {
    await learn.run('kubectl create secret generic reopened --from-literal=pin=314159');
    await ui.row('reopened').click();
    await page.getByRole('button', { name: 'Show the value' }).click();
    await page.getByText(btoa('314159')).waitFor();
    await page.getByRole('button', { name: 'Close' }).click();
    const { promise: heldRequest, resolve: hold } = Promise.withResolvers<Route>();
    await page.route('**/key?*', (route) => hold(route), { times: 1 });
    await ui.row('reopened').click();
    const route = await heldRequest;
    const caption = await page.locator('#caption').innerText();
    await route.continue();
    await page.getByRole('button', { name: 'Show the value' }).waitFor();
    await page.getByRole('button', { name: 'Close' }).click();
    await page.getByRole('button', { name: 'Live' }).click();
    expect(caption).toMatch(/^secrets\/default\/reopened\s+Loading…\s+Close$/);
  });

  /** Waits for an arrow of the Raft view. A failure reports what the view shows instead. */
  async function expectArrow(title: string): Promise<void> {
    const pattern = new RegExp(`^${title}$`, 'm');
    await page
      .getByTitle(pattern)
      .last()
      .waitFor()
      .catch(() => undefined);
    const rows = await page
      .locator('.history :is(.message [title], .note, .fold)')
      .evaluateAll((all: HTMLElement[]) => all.map((each) => each.title || each.textContent));
    expect(rows.join('\n')).toMatch(pattern);
  }

  // Only etcdctl can choose the leader.
  const hasEtcdctl = !missingEtcdPrograms().includes('etcdctl');
  itNeeding('etcdctl', hasEtcdctl)(
    'draws a write into the leader and its entry to the followers, whichever member leads',
    async () => {
      // After a failure, a write that is still held would block those of the later tests.
      onTestFinished(async () => {
        await learn.run('frontdesk learn release');
        await ui.openTab('Timeline');
      });
      const list = await learn.run('etcdctl member list');
      const members = [...list.matchAll(/^(\w+), started, (member-\d)/gm)];
      expect(members).toHaveLength(3);
      for (const [, id, leader] of members) {
        await learn.run(`etcdctl move-leader ${id}`);
        await ui.openTab('Raft');
        await page.locator(`.member.leader[data-member=${leader}]`).waitFor();
        await learn.run('frontdesk learn hold followers');
        const created = create(`led-by-${leader}`);
        await expectArrow(`create led-by-${leader} from client to member-\\d: delivered`);
        for (const [, , follower] of members.filter(([, , name]) => name !== leader)) {
          await expectArrow(`ack \\d+ from ${follower} to ${leader}: held`);
          await expectArrow(`append .* from ${leader} to ${follower}: delivered`);
        }
        await ui.openTab('Request flow');
        const pathEnd = /V([\d.]+)/.exec(await page.locator('.to-leader').getAttribute('d'))[1];
        const log = page.locator('#diagram g', { hasText: `${leader} leader` }).last();
        expect(pathEnd).toBe(await log.locator('line').getAttribute('y1'));
        await learn.run('frontdesk learn release');
        await created;
      }
    },
  );

  it('kills the leader, shows the new leader, and restarts the killed member', async () => {
    const text = await ui.row(/member-\d\s+leader/).textContent();
    const leader = /member-\d/.exec(text ?? '')?.[0] ?? '';
    await page.getByRole('button', { name: `kill: ${leader}` }).click();
    await ui.row(new RegExp(`${leader}\\s+down`)).waitFor();
    await ui.row(/member-\d\s+leader/).waitFor();
    expect(await create('without-it')).toContain('created');
    await page.getByRole('button', { name: `restart: ${leader}` }).click();
    await ui.row(new RegExp(`${leader}\\s+follower`)).waitFor();
  });

  const openLesson = (number: number) =>
    page.getByRole('button', { name: lessons[number - 1].title }).click();

  async function leaveAfterSteps(number: number, count: number): Promise<void> {
    await openLesson(number);
    for (const { command } of lessons[number - 1].steps.slice(0, count)) await learn.run(command);
    await page.getByText(`step ${count + 1} of`).waitFor();
    await page.getByRole('button', { name: 'All lessons' }).click();
  }

  /** Pastes the line that the page offers. */
  async function setUpStep(difference: string): Promise<void> {
    await page.locator('#lessons .error', { hasText: difference }).waitFor();
    await ui.screenshot('difference');
    await page.getByRole('button', { name: 'Set this step up' }).click();
    await ui.screenshot('set-up');
    await learn.run(await page.locator('#lessons .command pre').textContent());
    await page.getByRole('button', { name: 'Continue' }).click();
    await page.locator('#lessons .error').waitFor({ state: 'detached' });
  }

  it('offers a set-up that releases the write that lesson 9 has left held', async () => {
    if (!(await page.locator('#lessons').isVisible()))
      await page.getByRole('button', { name: 'Lessons', exact: true }).click();
    const [hold, write] = lessons[8].steps;
    await openLesson(9);
    await learn.run(hold.command);
    const writing = learn.run(write.command);
    await page.getByText('step 3 of').waitFor();
    await page.getByRole('button', { name: 'All lessons' }).click();
    await openLesson(1);
    await setUpStep('The cluster has a held write');
    expect(await writing).toBe('configmap/three-disks created\n');
    await page.getByRole('button', { name: 'All lessons' }).click();
  });

  it('offers a set-up that stops the encryption of lesson 16, also after a reload', async () => {
    await leaveAfterSteps(16, 3);
    await page.reload();
    await openLesson(14);
    await setUpStep('Encryption is on.');
    await learn.run('kubectl create secret generic plain --from-literal=pin=314159');
    const stored = await learn.run('frontdesk learn bytes /registry/secrets/default/plain');
    expect(stored).toContain(btoa('314159'));
    await page.getByRole('button', { name: 'All lessons' }).click();
  });

  it('keeps the step and the completed lessons of each of two tabs, also after a reload', async () => {
    const other = await page.context().newPage();
    onTestFinished(() => other.close());
    await other.goto(page.url());
    await other.getByRole('button', { name: lessons[2].title }).click();
    await openLesson(1);
    for (const { command } of [...lessons[0].steps, lessons[2].steps[0]]) await learn.run(command);
    await page.locator('#lessons nav', { hasText: 'finished' }).waitFor();
    await other.getByText('step 2 of 10').waitFor();
    await other.reload();
    await other.getByText('step 2 of 10').waitFor();
    await page.reload();
    await page.locator('#lessons nav', { hasText: 'finished' }).waitFor();
    await other.getByRole('button', { name: 'All lessons' }).click();
    const first = other.getByRole('button', { name: /^1\. What is stored/ });
    expect(await first.textContent()).toContain('✓ done');
  });

  it('requests the Raft lab only when its tab is opened', async () => {
    const countRequests = () =>
      page.evaluate(() => performance.getEntriesByName(`${origin}/lab-dialog.js`).length);
    await page.reload();
    await page.getByRole('tab', { name: 'Raft', exact: true }).waitFor();
    expect(await countRequests()).toBe(0);
    await ui.openTab('Raft lab');
    await page.getByRole('button', { name: 'Play P' }).press('n');
    await page.waitForURL(/#lab=election&step=1$/);
    expect(await countRequests()).toBe(1);
    await page.keyboard.press('Escape');
    // The dialog closes later, and a reload before that would open the lab again.
    await page.waitForURL(/#$/);
  });

  it('does not open the Raft lab if the user goes back while it loads', async () => {
    await page.reload();
    await page.getByRole('tab', { name: 'Raft', exact: true }).waitFor();
    let hold: (route: Route) => void;
    const heldRequest = new Promise<Route>((resolve) => (hold = resolve));
    await page.route('**/lab-dialog.js', (route) => hold(route));
    await page.evaluate(() => (location.hash = 'lab=split-vote'));
    const route = await heldRequest;
    await page.goBack();
    await route.continue();
    // This import ends after the page's own.
    await page.evaluate("import('/lab-dialog.js').then(() => undefined)");
    expect(await page.getByRole('dialog', { name: 'Raft lab' }).count()).toBe(0);
    await page.unroute('**/lab-dialog.js');
  });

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
