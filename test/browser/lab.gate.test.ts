// The Raft lab in the playground. console.gate.test.ts checks how the console loads it.
import { figure8 } from '../../console/lab/experiments/figure-8.ts';
import { describeWithBrowser } from '../support/programs/describe-with-browser.ts';
import { until } from '../support/until.ts';
import { it } from './console-page.ts';
import { findHidden } from './layout-faults.ts';
import { usePlayground } from './playground-page.ts';

describeWithBrowser('the Raft lab', (executablePath) => {
  const ui = usePlayground(executablePath);
  const lab = () => ui.page.getByRole('dialog', { name: 'Raft lab' });
  const press = (key: string) => ui.page.keyboard.press(key);

  async function tabTo(label: string): Promise<void> {
    const focusedText = () => ui.page.evaluate(() => document.activeElement.textContent);
    for (let i = 0; i < 60 && (await focusedText()) !== label; i++) await press('Tab');
    expect(await focusedText()).toBe(label);
  }

  const findScrollingPanes = () =>
    lab()
      .locator('aside, .lab-cluster')
      .evaluateAll((panes) =>
        panes
          .filter((it) => it.scrollHeight > it.clientHeight || it.scrollWidth > it.clientWidth)
          .map((it) => it.textContent),
      );

  it('opens on an election with at most 12 controls, and without scrolling', async () => {
    await ui.open();
    await ui.console.openTab('Raft lab');
    await lab().getByText('Time is stopped').waitFor();
    expect(await lab().locator(':focus').innerText()).toBe('Play P');
    const controls = lab().locator('button, select, summary, a').filter({ visible: true });
    expect(await controls.count()).toBeLessThanOrEqual(12);
    expect(await findScrollingPanes()).toEqual([]);
  });

  it('crashes a member by keyboard, and closes only its menu with Escape', async () => {
    const member = lab().getByRole('button', { name: /^S1 / });
    await member.press('Enter');
    await press('Escape');
    await press('Enter');
    await tabTo('Crash');
    await press('Enter');
    expect(await lab().locator(':focus').textContent()).toMatch(/^S1 down term 0/);
  });

  it('plays figure 8 by keyboard within 1280x720, and names the lost write', async () => {
    await ui.page.evaluate(() => (location.hash = 'lab=figure-8'));
    await lab().getByText('Step 1 of 14').waitFor();
    for (const { result } of figure8.steps) {
      await press('n');
      expect(await lab().innerText()).toContain(result);
      expect(await findScrollingPanes()).toEqual([]);
    }
    expect(await lab().getByRole('alert').innerText()).toMatch(/^A committed write is lost/);
    await ui.screenshot('lab');
  });

  it('keeps the header, the caption and the alert in view at the end of a step on a phone', async () => {
    const size = ui.page.viewportSize();
    await ui.page.setViewportSize({ width: 390, height: 664 });
    await press('u');
    await press('n');
    const parts = lab().locator('header button, .lab-caption, [role=alert], .lab-script p');
    // The lab scrolls after it has drawn the step.
    await until(async () => (await parts.evaluateAll(findHidden)).length === 0);
    expect(await parts.allInnerTexts()).toContainEqual(expect.stringMatching(/write is lost/));
    await ui.page.setViewportSize(size);
  });

  it('leaves the script by keyboard, and restores that state from the address', async () => {
    await press('u');
    await tabTo('Drop');
    await press('Enter');
    await press('Shift+Tab');
    await press('Enter');
    await ui.page.waitForURL(/commands=drop\+m\d+\.deliver\+m\d+$/);
    const text = await lab().innerText();
    expect(text).toContain('You are 2 commands away');
    expect(text).not.toContain(figure8.steps[13].action);
    await ui.open(new URL(ui.page.url()).hash);
    expect(await lab().innerText()).toBe(text);
  });

  it('reports a link that was cut short', async () => {
    await ui.page.evaluate(() => (location.hash = location.hash.slice(0, -1)));
    const notice = lab().getByRole('status').filter({ hasText: 'link' });
    expect(await notice.innerText()).toMatch('it was cut short or changed');
  });

  it('closes with Escape, and opens from the list of lessons', async () => {
    await press('Escape');
    await ui.console.openTab('Lessons');
    await ui.page.getByRole('link', { name: 'Figure 7' }).click();
    await lab().getByRole('group', { name: 'S7' }).waitFor();
    expect(await findScrollingPanes()).toEqual([]);
  });

  it('returns to the finished lesson with Back, from its link and from the tab', async () => {
    await ui.page.evaluate(() => (location.hash = 'lesson=10'));
    for (let step = 1; step <= 3; step++) await ui.button('Skip').click();
    const link = ui.page.getByRole('link', { name: 'A split vote' });
    for (const opener of [link, ui.page.getByRole('tab', { name: 'Raft lab' })]) {
      await opener.click();
      await lab().waitFor();
      await ui.page.goBack();
      await lab().waitFor({ state: 'detached' });
      expect(await link.isVisible()).toBe(true);
    }
  });

  it('closes with Back on a busy page, where the address is about to be updated', async () => {
    await ui.page.evaluate(() => (location.hash = 'lab=figure-8'));
    await lab()
      .getByRole('switch', { name: 'Current-term rule' })
      .evaluate(async (button: HTMLElement) => {
        button.click();
        await new Promise(requestAnimationFrame);
        history.back();
        // The navigation and the lab's timer both wait for this task to end.
        const busyUntil = performance.now() + 1000;
        while (performance.now() < busyUntil);
      });
    await lab().waitFor({ state: 'detached' });
    expect(new URL(ui.page.url()).hash).toBe('#lesson=10');
  });
});
