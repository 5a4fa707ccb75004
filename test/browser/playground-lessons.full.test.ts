// Plays every lesson in the playground with its Run buttons, and leaves and reopens it at each step.
// The tests share one cluster.
import { lessons, numberOf } from '../../console/lessons/lessons.ts';
import { monitorTexts, storageOutputs } from '../console/lessons/storage-outputs.ts';
import { describeWithBrowser } from '../support/programs/describe-with-browser.ts';
import { expectVoteForLeader, findUnreadableLabels, it } from './console-page.ts';
import { laptopSize, playgroundUrl, usePlayground } from './playground-page.ts';

/** The first terminal's output after a step, by lesson and step. It confirms the step's text. */
const outputs = {
  ...storageOutputs,
  '1.3': /create_revision \d+.*day: monday/,
  '2.2': /labels\.color.*blue/,
  '2.3': /demo +0\/1 +Pending/,
  '3.4': /Conflict/,
  '3.8': /read-only/,
  '3.9': /apple: "1"/,
  '6.4': /MODIFIED.*MODIFIED/,
  '6.6': /"code":410/,
  '9.7': /no leader|timed out/,
  '9.10': /three-disks[^]*two-disks/,
  '10.2': /configmap\/after created/,
  '13.4': /continues at revision/,
  '13.5': /gold: "100"/,
  '11.9': /configmap\/big created/,
  '7.1': /No resources found/,
  '7.3': /created by kubernetes-admin.*readyReplicas/,
  '8.4': /naive-1 created.*naive-2 created.*naive-3 created/,
  '8.5': /AlreadyExists/,
  '12.4': /cut off +mod_revision \d+ +color: yellow/,
  '12.5': /Healing(.*color: green){3}/,
  '12.6': /NotFound/,
  '14.2': /password: c3dvcmRmaXNo/,
  '14.3': /base64 -d.*swordfish/,
  '17.1': /IS LEADER.*ENDPOINT[ |A-Z]+RAFT INDEX[^h]+\S+member-1[^h]+\S+member-2[^h]+\S+member-3/,
  '14.6': /"password":"c3dvcmRmaXNo"/,
};

const phoneSize = { width: 390, height: 844 };

const notes = {
  '12.4': 'own copy: color: yellow',
  '12.6': 'a quorum confirms the read',
  '18.4': 'member-3 is removed',
  '18.8': 'member-3 is promoted',
};

const etcdctlOutputs = {
  '1.3': /"day":"monday"/,
  '1.4': /OK\s*\$/,
  '2.3': /\/registry\/pods\/default\/demo/,
  '9.3': /http:\/\/member-3:2379/,
  '10.1': /3\.6\.\d+/,
  '13.2': /Snapshot saved at backup.db/,
};

describeWithBrowser('the lessons in the playground', (executablePath) => {
  const ui = usePlayground(executablePath);
  const drawer = () => ui.page.locator('#lessons');
  const clipped: string[] = [];

  async function run(terminal: number): Promise<void> {
    await drawer().getByRole('button', { name: 'Run', exact: true }).first().click();
    if (terminal === 1) await ui.untilIdle();
  }

  const openLesson = (number: number) =>
    drawer()
      .getByRole('button', { name: lessons[number - 1].title })
      .click();

  async function runEtcdctl(output: RegExp): Promise<void> {
    const summary = drawer().getByText('With etcdctl', { exact: true });
    await ui.type('clear');
    await summary.click();
    await drawer().locator('details').getByRole('button', { name: /^Run/ }).click();
    await ui.expectOutput(output);
    await ui.untilIdle();
    await summary.click();
  }

  /** Records the last result, the instruction and the choices, if they are not fully in view. */
  async function findClipped(id: string): Promise<void> {
    const content = drawer().locator('.content');
    // The drawer scrolls in an effect, after the next frame.
    for (let frame = 0; frame < 2; frame++)
      await ui.page.evaluate('new Promise(requestAnimationFrame)');
    const view = await content.boundingBox();
    const parts = content.locator('.last > p, [aria-live] > :not(.step-actions)');
    for (const part of await parts.all()) {
      const { y, height } = await part.boundingBox();
      if (y < view.y - 1 || y + height > view.y + view.height + 1)
        clipped.push(`${id}: ${await part.textContent()}`);
    }
  }

  it('lists the lessons after the example was applied', async () => {
    await ui.page.setViewportSize(laptopSize);
    await ui.open();
    await ui.console.setSpeed('Real time');
    await ui.page.getByRole('button', { name: /^Apply/ }).click();
    await ui.expectOutput(/configmap\/\S+ created/);
    await ui.page.getByRole('tab', { name: 'Lessons' }).click();
    await ui.screenshot('list');
    await drawer()
      .getByRole('button', { name: /^1\. What/ })
      .click();
    expect(
      await drawer()
        .getByText(/step \d+ of/)
        .textContent(),
    ).toContain('step 1 of');
  });

  for (const lesson of lessons) {
    const { title, steps, cleanup } = lesson;
    const number = numberOf(lesson);
    it(`plays lesson ${number} to its end: ${title}`, async () => {
      expect(await drawer().locator('h2').textContent()).toBe(title);
      for (const [n, { prediction, keepsRunning, etcdctl }] of steps.entries()) {
        const id = `${number}.${n + 1}`;
        if (n === 0) await ui.screenshot(`${number}.0`);
        await ui.button('All lessons').click();
        await openLesson(number);
        await findClipped(id);
        if (prediction) await ui.button(prediction.choices[prediction.answer]).click();
        await run(keepsRunning ? 2 : 1);
        await drawer().locator('.done').nth(n).waitFor();
        await ui.screenshot(id);
        expect(await drawer().locator('.done').count()).toBe(n + 1);
        if (id in outputs) await ui.expectOutput(outputs[id]);
        if (id in monitorTexts)
          await ui.page.locator('#monitor', { hasText: monitorTexts[id] }).waitFor();
        if (id in notes)
          await ui.page.locator('.history .note', { hasText: notes[id] }).last().waitFor();
        if (id === '9.2') expect(await ui.page.getByTitle(/^empty append/).count()).toBe(0);
        if (etcdctl) await runEtcdctl(etcdctlOutputs[id]);
        // The controllers also act on the example's objects, which the chart leaves out.
        if (id === '7.2')
          expect(await ui.page.locator('#diagram').textContent()).not.toContain('web');
        const conflict = ui.page.locator('.cell.conflicting').first();
        if (id === '12.2' || id === '12.4') await conflict.waitFor();
        if (id === '12.2') await ui.console.expectHeadline(/cannot reach a quorum/);
        if (id === '12.5') await conflict.waitFor({ state: 'detached' });
        if (id === '9.3')
          await ui.page
            .getByTitle(/^ack .* sent earlier: delivered$/)
            .nth(1)
            .waitFor();
        if (id === '9.4') await ui.page.getByTitle(/^heartbeat.*: lost$/).waitFor();
        if (id === '10.3')
          await ui.page
            .getByTitle(/^append \d+–\d+ .*: delivered$/)
            .last()
            .waitFor();
        if (id === '12.5') await ui.page.getByText(/replaces its entry \d+ of term/).waitFor();
        if (/^(?:9|10|12)\./.test(id)) expect(await findUnreadableLabels(ui.page)).toEqual([]);
        if (id === '9.9' || id === '10.2') await expectVoteForLeader(ui.page);
      }
      if (cleanup !== undefined) {
        await run(1);
        await ui.type('echo "code=$? files=$(ls)"');
        await ui.expectOutput(/code=0 files=manifest\.yaml/);
        await ui.type('clear');
      }
      await drawer()
        .getByRole('button', { name: lesson === lessons.at(-1) ? 'All lessons' : /^Next lesson: / })
        .click();
    });
  }

  it('showed each step without scrolling', async () => {
    expect(clipped).toEqual([]);
  });

  it('sets up the first step of a lesson that was left for another', async () => {
    await openLesson(12);
    await ui.runStep(0);
    await ui.button('All lessons').click();
    await openLesson(1);
    await ui.button('All lessons').click();
    await openLesson(12);
    await ui.setUpStep('configmaps/light already exists');
    await ui.runStep(0);
    await ui.button('All lessons').click();
    expect(await ui.terminalText()).toMatch(/configmap\/light deleted.*configmap\/light created/);
  });

  it('marks every lesson as done', async () => {
    expect(await drawer().getByText('✓ done').count()).toBe(lessons.length);
  });

  it('detects typed commands, and sets the step up again after a wrongly added member', async () => {
    const { steps } = lessons[17];
    const typeStep = async (n: number): Promise<void> => {
      await ui.type(steps[n].command);
      await drawer().locator('.done').nth(n).waitFor();
      await ui.untilIdle();
    };
    // The leader refuses a change until the voters have been connected for five seconds.
    const add = async (flags: string): Promise<void> => {
      do {
        await ui.type(`clear; etcdctl member add member-3 ${flags}; sleep 1`);
        await ui.untilIdle();
      } while (/unhealthy cluster/.test(await ui.terminalText()));
    };
    const undo = async (): Promise<void> => {
      await ui.setUpStep('but this step needs a removed member');
      expect(await drawer().locator('.done').count()).toBe(4);
    };
    await ui.open('#lesson=18');
    await ui.console.setSpeed('Real time');
    for (const n of [0, 1, 2, 3]) await typeStep(n);
    await add('--learner --peer-urls=http://127.0.0.1:2384');
    await ui.type(steps[5].command);
    await ui.expectOutput(/Member (\w+) was added.*2384.*remove ?\1/);
    await undo();
    await add('--peer-urls=$url');
    await undo();
    await typeStep(4);
    await typeStep(5);
    await ui.page
      .getByTitle(/^snapshot up to/)
      .first()
      .waitFor();
  });

  it('runs a skipped step without explaining it, and starts again', async () => {
    const { steps } = lessons[0];
    await ui.open('#lesson=1-what-is-stored');
    await ui.console.setSpeed('Real time');
    await ui.button('Skip').click();
    await ui.button('Skip').click();
    await drawer().getByText('Read the key from the store.').waitFor();
    expect(await drawer().locator('.done > p').allTextContents()).toEqual(['Skipped.', 'Skipped.']);
    await ui.type(steps[2].command);
    await drawer().getByText('step 4 of').waitFor();
    await ui.expectOutput(/create_revision/);
    await ui.button('Start again').click();
    await ui.runStep(0);
    await ui.runStep(1);
  });

  for (const [name, size] of Object.entries({ laptop: laptopSize, phone: phoneSize }))
    it(`does not call an early deletion undone, on a ${name}`, async () => {
      await ui.page.setViewportSize(size);
      await ui.open('#lesson=13');
      await ui.console.setSpeed('Real time');
      await ui.runStep(0);
      await ui.type('k delete cm treasure');
      await ui.setUpStep('configmaps/treasure does not exist', name);
      for (const index of [1, 2, 3, 4]) await ui.runStep(index);
      await ui.expectOutput(/gold: "100"/);
      await ui.screenshot(`restored-${name}`);
      await ui.page.setViewportSize(laptopSize);
    });

  it('offers three members if a lesson is opened while five are starting', async () => {
    await ui.page.goto('about:blank');
    await ui.page.goto(`${playgroundUrl}#lesson=17`);
    await ui.button('5 members').click();
    await drawer().getByText('Goal:').waitFor();
    expect(await drawer().textContent()).not.toContain('started by');
    await ui.button('Start 3 members').waitFor();
    await ui.screenshot('five');
  });
});
