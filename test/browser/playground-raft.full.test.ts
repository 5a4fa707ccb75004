// Experiments in the Raft view of five members, by keyboard, and the page on a projector and a phone.
// The tests share one cluster.
import { describeWithBrowser } from '../support/programs/describe-with-browser.ts';
import { findUnreadableLabels, it } from './console-page.ts';
import { laptopSize, usePlayground } from './playground-page.ts';

describeWithBrowser('the Raft view in the playground', (executablePath) => {
  const ui = usePlayground(executablePath);

  /** Opens a menu of experiments and chooses an item, without the pointer. */
  async function choose(subject: string, item: string): Promise<void> {
    await ui.page.getByLabel(`Experiments with ${subject}`).press('Enter');
    await ui.button(item).press('Enter');
  }

  const note = (text: string | RegExp) => ui.page.locator('.history .note', { hasText: text });

  it('starts five members from a link, and draws a write to all of them', async () => {
    await ui.page.setViewportSize(laptopSize);
    await ui.open('#members=5');
    await ui.console.setSpeed('Real time');
    await ui.console.openTab('Raft');
    await ui.type('kubectl create configmap five');
    await ui.page.getByTitle(/^201 Created from/).waitFor();
    expect(await ui.page.locator('.member').count()).toBe(5);
    expect(await ui.page.evaluate('document.documentElement.scrollHeight')).toBe(laptopSize.height);
    await ui.screenshot('five');
    expect(await findUnreadableLabels(ui.page)).toEqual([]);
  });

  it('shows the fields of a message that was chosen with the arrow keys', async () => {
    await ui.page.locator('.history').press('ArrowUp');
    const focused = ui.page.locator('.message.append button:focus');
    for (let n = 0; n < 30 && (await focused.count()) === 0; n++)
      await ui.page.keyboard.press('ArrowUp');
    await ui.page.keyboard.press('Enter');
    await ui.console.expectHeadline(/^AppendEntries from member-\d to member-\d$/);
    expect(await ui.page.locator('#caption').textContent()).toMatch(
      /Accepted: .*prevLogIndex: \d+/,
    );
    await ui.page.keyboard.press('Escape');
  });

  it('draws a split vote when all followers time out at once', async () => {
    await choose('all members', 'time out all followers at once');
    await note('no majority in term').first().waitFor();
    await ui.screenshot('split-vote');
    await ui.page
      .getByTitle(/^vote refused from .*: delivered$/)
      .last()
      .click();
    expect(await ui.page.locator('#caption').textContent()).toContain('has already voted for');
    expect(await findUnreadableLabels(ui.page)).toEqual([]);
    await ui.page.keyboard.press('Escape');
  });

  it('cuts and heals one link', async () => {
    await choose('member-1', 'cut link to member-2');
    await ui.page.locator('[data-member=member-2]').getByText('no link to 1').waitFor();
    await choose('member-2', 'heal link to member-1');
    await note('all links work again').waitFor();
    expect(await ui.page.locator('.member .fault').count()).toBe(0);
  });

  it('says that it has no metrics', async () => {
    await ui.type('kubectl get --raw /metrics');
    await ui.expectOutput('the playground has no metrics');
  });

  it('enlarges the terminals with large text, and closes the settings with Escape', async () => {
    await ui.page.setViewportSize({ width: 1920, height: 1080 });
    await ui.page.getByText('Settings', { exact: true }).press('Enter');
    await ui.page.getByLabel('Large text').press('Space');
    await ui.page.keyboard.press('Escape');
    expect(await ui.page.locator('#settings[open]').count()).toBe(0);
    await ui.screenshot('large-text');
    expect(await ui.terminal().evaluate((rows) => getComputedStyle(rows).fontSize)).toBe('20px');
    expect(await findUnreadableLabels(ui.page)).toEqual([]);
  });

  it('has one column on a phone', async () => {
    await ui.page.setViewportSize({ width: 390, height: 800 });
    await ui.open('#lesson=9');
    await ui.page.locator('#raft').scrollIntoViewIfNeeded();
    await ui.screenshot('phone');
    expect(await ui.page.evaluate('document.documentElement.scrollWidth')).toBe(390);
  });
});
