// Follows the lessons in a real browser, and checks what the page says at their key steps. The
// tests share one cluster and run in order.
import { lessons } from '../../console/lessons/lessons.ts';
import { isTyped } from '../../console/lessons/results.ts';
import { describeWithBrowser } from '../support/programs/describe-with-browser.ts';
import { expectVoteForLeader, it, useConsolePage } from './console-page.ts';
import { findLayoutFaults } from './layout-faults.ts';

describeWithBrowser('the lessons in the console', (executablePath) => {
  const ui = useConsolePage(executablePath);
  let steps = [];
  let completed = 0;
  const layoutFaults = [];

  async function open(number: number): Promise<void> {
    ui.learn.interrupt();
    if (steps.length > 0) await ui.page.getByRole('button', { name: 'All lessons' }).click();
    await ui.page.getByRole('button', { name: lessons[number - 1].title }).click();
    steps = lessons[number - 1].steps;
    completed = 0;
  }

  /** Runs the steps up to this one, counted from 1. Resolves to the output of the last. */
  async function runThrough(step: number): Promise<string> {
    let output = '';
    while (completed < step) {
      const isConfirmed = isTyped(steps[completed]);
      const { command, keepsRunning, prediction } = steps[completed++];
      const running = ui.learn.run(command);
      if (!keepsRunning) output = await running;
      if (isConfirmed && prediction) await ui.page.locator('.prediction button').first().click();
      if (isConfirmed) await ui.page.getByRole('button', { name: 'I have typed it' }).click();
      await ui.page
        .locator('#lessons .done')
        .nth(completed - 1)
        .waitFor();
      layoutFaults.push(
        ...(await findLayoutFaults(ui.page)).map((fault) => `${command}: ${fault}`),
      );
    }
    return output;
  }

  const textOf = (selector: string): Promise<string> => ui.page.locator(selector).textContent();

  it('lesson 1 shows the namespaces as keys, and its text waits for playback', async () => {
    expect(await textOf('#caption')).toMatch(/export KUBECONFIG=\S+ ETCDCTL_ENDPOINTS=http/);
    await ui.screenshot('intro');
    await open(1);
    await runThrough(1);
    await ui.row('kube-system').waitFor();
    await ui.page.getByRole('button', { name: 'Pause', exact: true }).click();
    await ui.learn.run(steps[completed++].command);
    await ui.page.getByText('Playback is paused.').waitFor();
    expect(await textOf('#lessons')).not.toContain('is stored under one key');
    await ui.page.getByRole('button', { name: 'Jump to the result' }).click();
    await ui.page.getByText('is stored under one key').waitFor();
    await ui.row('notes').waitFor();
  });

  it('lesson 1 asks for a prediction before it shows the command, and then answers it', async () => {
    await runThrough(3);
    expect(await textOf('#lessons')).not.toContain('kubectl delete');
    await ui.page.getByRole('button', { name: 'No, it is erased.' }).click();
    expect(await textOf('#lessons')).toContain('kubectl delete');
    await runThrough(4);
    expect(await textOf('.answer.wrong')).toBe(
      '✗ You predicted: No, it is erased. The answer is: Yes, at an earlier revision.',
    );
  });

  it('lesson 2 colors each field by the step that added it, and draws no Raft log', async () => {
    await open(2);
    await runThrough(1);
    expect(await ui.page.getByRole('group', { name: 'Raft log' }).count()).toBe(0);
    await ui.row('demo').click();
    const fields = {
      client: 'image:',
      default: 'schedulerName:',
      admission: 'tolerations:',
      server: 'uid:',
    };
    for (const [source, field] of Object.entries(fields))
      await ui.page.locator(`.source-${source}`, { hasText: field }).waitFor();
    await ui.page.keyboard.press('Escape');
    await runThrough(4);
  });

  it('lesson 3 shows a stale update as a conflict, and not as a decision of admission', async () => {
    await open(3);
    const sent = Number(/\d+/.exec(await runThrough(2))[0]);
    await runThrough(4);
    await ui.expectHeadline(`409 Conflict: resourceVersion ${sent} is not ${sent + 1}.`);
    await ui.page.locator('#diagram').getByText(`not at revision ${sent}`).waitFor();
    expect(await textOf('#diagram')).not.toContain('rejected');
    await ui.screenshot('lesson-3');
  });

  it('lesson 6 shows no high-traffic mode for a few watches', async () => {
    await open(6);
    await runThrough(4);
    await ui.expectHeadline('kubectl watches configmaps.');
    // The next request reports the rate of the watch's interval, if there is one.
    await ui.learn.run('kubectl get configmap news');
    await ui.expectHeadline('kubectl reads ConfigMap news.');
    expect(await textOf('main')).not.toMatch(/req\/s|per second|Busy/);
  });

  it('lesson 6 marks the compacted revisions, and shows 410 Gone', async () => {
    const [revision] = /\d+/.exec(await runThrough(5));
    await ui.expectHeadline(`Compacted at revision ${revision}.`);
    await ui.page.getByText(`compacted before revision ${revision}`).waitFor();
    const news = ui.page
      .locator('#diagram g', { hasText: 'news' })
      .filter({ has: ui.page.locator('.dot') });
    expect(await news.last().locator('.dot.compacted').count()).toBe(2);
    expect(await runThrough(6)).toContain(
      `too old resource version: ${revision - 2} (${revision})`,
    );
    await ui.expectHeadline('410 Gone: the revision is too old.');
    await ui.page.locator('#diagram').getByText('410 Gone').waitFor();
  });

  it('lesson 9 holds the acknowledgments of a write in the Raft view', async () => {
    await open(9);
    await ui.expectHeadline('How the members agree');
    await runThrough(2);
    expect(await textOf('h1')).toBe('Held before the followers reply.');
    await ui.page.getByText(/^entry \d+: 1 of 3$/).waitFor();
    await ui.page
      .getByTitle(/^ack \d+ .*: held$/)
      .nth(1)
      .waitFor();
    await runThrough(3);
  });

  it('lesson 9 says that the leader steps down when both followers are down', async () => {
    expect(await runThrough(6)).toMatch(/^Killed member-\d\.\n$/);
    await ui.expectHeadline('The leader has lost quorum and steps down.');
  });

  it('lesson 9 explains a write without a quorum, with the message of the server', async () => {
    const [message] = /the store has no leader.*/.exec(await runThrough(7));
    await ui.expectHeadline('No quorum: 1 of 3 members is up.');
    await ui.screenshot('lesson-5');

    expect(await textOf('#caption')).toMatch(/503 Service Unavailable: /);
    expect(await textOf('#caption')).toContain(message);
    await runThrough(10);
    await ui.page.locator('.history .elected').last().waitFor();
    await ui.screenshot('lesson-5-healed');
    await expectVoteForLeader(ui.page);
  });

  it('lesson 10 shows the votes of the election, and the request that the old leader missed', async () => {
    await open(10);
    await runThrough(2);
    const [winner, dead] = await Promise.all(
      ['leader', 'failed'].map((role) =>
        ui.page.locator(`.member.${role}`).getAttribute('data-member'),
      ),
    );
    await ui.page
      .getByTitle(new RegExp(`^vote\\? term \\d+ from ${winner} to ${dead}: lost`))
      .last()
      .waitFor();
    const voter = ['member-1', 'member-2', 'member-3'].find(
      (name) => ![winner, dead].includes(name),
    );
    const vote = ui.page
      .getByTitle(new RegExp(`^vote granted from \\S+ to ${winner}: delivered`))
      .last();
    expect(await vote.getAttribute('title')).toContain(`granted from ${voter} `);
    await ui.screenshot('lesson-6');
    await runThrough(3);
    await ui.page
      .getByTitle(new RegExp(`^append \\d+–\\d+ .* to ${dead}: delivered`))
      .last()
      .waitFor();
  });

  it('lesson 11 calls a slow disk slow, and not a failure', async () => {
    await open(11);
    const [member] = /member-\d/.exec(await runThrough(2));
    await ui.expectHeadline(`${member} has a slow disk.`);
    await ui.page.locator(`[data-member=${member}]`).getByText('slow disk').waitFor();
    expect(await textOf('#time')).not.toMatch(/fault|fails/);
    await ui.learn.run(`frontdesk learn heal ${member}`);
    await ui.expectHeadline(`The disk of ${member} is fast again.`);
    await ui.learn.run(`frontdesk learn slow-disk ${member}`);
  });

  it('lesson 11 reports at least the injected delay for each slow disk', async () => {
    await runThrough(5);
    await ui.expectHeadline(/^Committed when 2 of 3/);
    const lines = ui.page.locator('.member').getByText('on disk after');
    await lines.nth(2).waitFor();
    const times = (await lines.allTextContents()).map((line) => {
      const [, value, unit] = /after ([\d.]+) (m?s)$/.exec(line);
      return Number(value) * (unit === 's' ? 1000 : 1);
    });
    // The leader's disk is the fastest. Timers may fire a millisecond early.
    expect(times.sort((a, b) => a - b)[1]).toBeGreaterThanOrEqual(398);
    await ui.page.getByRole('list', { name: 'Measured latency' }).getByText('two-slow').waitFor();
    await ui.screenshot('lesson-8');

    await ui.learn.run('frontdesk learn heal');
  });

  it('lesson 13 announces the snapshot, and explains the revision after the restore', async () => {
    await open(13);
    await runThrough(2);
    await ui.page.getByText(/^snapshot of revision/).waitFor();
    const [saved] = /\d+/.exec(await ui.expectHeadline(/^Snapshot taken at revision \d+\.$/));
    const [, next] = /continues at revision (\d+)/.exec(await runThrough(4));
    await ui.expectHeadline(`Restored from backup.db at revision ${saved}.`);
    const diagram = ui.page.getByRole('group', { name: 'Restore' });
    expect(await diagram.textContent()).toMatch(/deletion undone\s*treasure,/);
    await ui.screenshot('lesson-7');

    expect(await textOf('#caption')).toContain(`continues at revision ${next}. It skips ahead`);
  });

  it('lesson 7 names each writer and its watch, with the rows in the order of cause', async () => {
    await open(7);
    expect(await runThrough(1)).toContain('No resources found');
    await runThrough(2);
    const labels = (row: string) => ui.page.locator(`${row} text:first-of-type`).allTextContents();
    expect(await labels('.user-row')).toEqual([
      'kubectl',
      'deployment-controller',
      'replicaset-controller',
      'kube-scheduler',
      'kubelet',
    ]);
    expect((await labels('.key-row')).join(' ')).toMatch(/^deploy\S+ replic\S+ pods\S+ pods\S+$/);
    await ui.page.getByLabel('kube-scheduler assigns the Pod to a node.').first().hover();
    await ui.expectHeadline('kube-scheduler assigns the Pod to a node.');
    expect(await textOf('#caption')).toMatch(/Its watch reported that Pod shop-\S+ was created/);
    expect(await ui.page.locator('.current .watch-event').count()).toBe(1);
    await ui.screenshot('lesson-9');
    await ui.page.mouse.move(0, 0);
    await ui.learn.run(lessons[6].cleanup);
  });

  it('lesson 8 shows surplus Pods before the late event, and one Pod after the fix', async () => {
    await open(8);
    expect(await runThrough(5)).toContain('AlreadyExists');
    await runThrough(6);
    await ui.page
      .getByLabel(/^The watch event arrives/)
      .first()
      .waitFor();
    const actions = await ui.page
      .locator('.action')
      .evaluateAll((all) => all.map((each) => each.ariaLabel));
    expect(actions.join(' ')).toMatch(
      /(kubectl creates a Pod\. ){4}.*The watch event arrives [\d.]+ s late/,
    );
    await ui.page.locator('.action').nth(1).hover();
    expect(await textOf('.cache')).toContain('stale: 2 missing');
    await ui.screenshot('lesson-10-naive');
    await ui.page.mouse.move(0, 0);
    expect((await ui.learn.run('kubectl get pods -o name')).match(/fixed/g)).toHaveLength(1);
    await ui.page.getByLabel('kubectl gets 409 Conflict.').first().waitFor();
    await ui.screenshot('lesson-10-fixed');
  });

  it('lesson 18 draws the replacement as a learner, which does not count', async () => {
    await open(18);
    await runThrough(7);
    await ui.expectHeadline('Committed when 2 of 2 voters had it.');
    expect(await textOf('[data-member=member-3] .role')).toContain('learner');
    await ui.screenshot('lesson-18');
    await runThrough(8);
    await ui.expectHeadline('member-3 is promoted to a voter.');
  });

  it('kept all text in its box and uncovered, beside the drawer', async () => {
    expect(layoutFaults).toEqual([]);
  });

  it('shows the commands with frontdesk for a learner without kubectl, whose write it holds', async () => {
    ui.learn.interrupt();
    await ui.learn.run(lessons[7].cleanup);
    await ui.page.getByRole('button', { name: 'All lessons' }).click();
    await ui.page.getByLabel('I have no kubectl').check();
    await ui.page.getByRole('button', { name: lessons[8].title }).click();
    // An earlier test has left this lesson's objects.
    await ui.page.getByText('already exists').waitFor();
    await ui.page.getByRole('button', { name: 'Set this step up' }).click();
    await ui.learn.run(await textOf('#lessons .command pre'));
    await ui.page.getByRole('button', { name: 'Continue' }).click();
    await ui.page.getByRole('button', { name: 'Run it from here' }).click();
    await ui.page.locator('#lessons .done').waitFor();
    const command = await textOf('#lessons .command pre');
    expect(command).toBe('frontdesk create configmap three-disks');
    const writing = ui.learn.run(`${command}-again`);
    await ui.expectHeadline('Held before the followers reply.');
    await ui.learn.run('frontdesk learn release');
    expect(await writing).toBe('configmap/three-disks-again created\n');
  });

  it('keeps the completed lessons after a restart on another port', async () => {
    await ui.page.goto('about:blank');
    await ui.learn.stop();
    await ui.startLearn();
    // The new cluster has none of the objects of the open lesson.
    await ui.page.getByText('step 1 of 10').waitFor();
    await ui.page.getByRole('button', { name: 'All lessons' }).click();
    const firstDone = ui.page.getByRole('button', { name: /^\d+\. .*done/ }).first();
    expect(await firstDone.ariaSnapshot()).toContain('1. What is stored');
  });

  it('opens a challenge from a link, and checks commands from a terminal', async () => {
    await ui.page.goto(new URL('/#challenge=2', ui.learn.link).href);
    await ui.learn.run('frontdesk learn challenge 2');
    await ui.page.getByRole('button', { name: 'Show a solution' }).click();
    await ui.learn.run((await ui.page.locator('.feedback pre').allTextContents()).join('\n'));
    await ui.page.getByRole('button', { name: 'Check', exact: true }).click();
    expect(await textOf('.feedback .answer')).toBe('✓ Solved');
    await ui.screenshot('challenge');
  });
});
