// The Raft lab's picture, and plays in real time. lab.gate.test.ts has the quick checks.
import type { Lab } from '../../console/lab/lab.ts';
import { formatLink } from '../../console/lab/link.ts';
import { messageCaption } from '../../console/ui/captions/raft-messages.ts';
import { playAtRandom } from '../console/lab/positions.ts';
import { createSafetyCheck } from '../console/lab/safety-check.ts';
import { describeWithBrowser } from '../support/programs/describe-with-browser.ts';
import { until } from '../support/until.ts';
import { it } from './console-page.ts';
import { findHidden } from './layout-faults.ts';
import { laptopSize, usePlayground } from './playground-page.ts';

const describeModel = (lab: Lab) => ({
  members: lab
    .listMembers()
    .map(({ name, role, term, isRunning, isCutOff, ticksUntilTimeout }) => ({
      text: `${name} ${isRunning ? role : 'down'} term ${term}`,
      isCutOff,
      ticks: isRunning && role !== 'leader' ? ticksUntilTimeout : null,
    })),
  messages: lab.listMessages().map((message) => messageCaption(message).headline),
});

/** Runs in the page: follows a link, and reads the picture. */
async function readPicture(link: string) {
  location.hash = link;
  await new Promise((resolve) => addEventListener('hashchange', resolve, { once: true }));
  await new Promise(requestAnimationFrame);
  const members = [...document.querySelectorAll('.lab-member')].map((member) => {
    const arc = member.querySelector('.lab-timer');
    return {
      text: /.* term \d+/.exec(member.textContent)[0],
      isCutOff: member.textContent.includes('cut off'),
      ticks: arc && parseFloat(getComputedStyle(arc).strokeDasharray),
    };
  });
  return {
    members,
    messages: [...document.querySelectorAll('.lab-dot')].map((it) => it.ariaLabel),
  };
}

describeWithBrowser('the picture of the Raft lab', (executablePath) => {
  const ui = usePlayground(executablePath);
  const lab = () => ui.page.getByRole('dialog', { name: 'Raft lab' });
  const button = (name: string | RegExp) => lab().getByRole('button', { name });
  const untilCaption = (text: string) => lab().locator('.lab-caption', { hasText: text }).waitFor();
  const countAnimations = () => lab().evaluate((it) => it.getAnimations({ subtree: true }).length);

  beforeAll(() => ui.open('#lab=3'), 120_000);

  for (let first = 0; first < 1000; first += 100)
    it(`equals the model after 100 random lists from seed ${first + 1}, which break no property`, async () => {
      let partitionCount = 0;
      for (let seed = first + 1; seed <= first + 100; seed++) {
        const options = { length: 60, switchesRule: false, onCommand: createSafetyCheck() };
        const { lab: model, position } = playAtRandom(seed, options);
        const picture = await ui.page.evaluate(readPicture, formatLink(position));
        expect({ seed, ...picture }).toEqual({ seed, ...describeModel(model) });
        if (picture.members.some(({ isCutOff }) => isCutOff)) partitionCount++;
      }
      expect(partitionCount).toBeGreaterThan(20);
    });

  it('shows the match of a follower’s own leader while there are two', async () => {
    await ui.open('#lab=5');
    const act = async (member: string, action: string): Promise<void> => {
      await button(new RegExp(`^${member} `)).click();
      await button(new RegExp(`^${action}$`)).click();
    };
    await act('S1', 'Time out');
    await button('Run until quiet').click();
    await act('S1', 'Cut off');
    await act('S2', 'Cut off');
    await act('S3', 'Time out');
    await act('S1', 'Write');
    await button('Run until quiet').click();
    const marks = lab().getByRole('group', { name: 'S2' }).getByRole('img');
    expect(await marks.evaluateAll((all) => all.map((it) => it.ariaLabel))).toEqual([
      'match 2',
      'next 3',
    ]);
  });

  it('plays without animation if motion is reduced, and stops when the tab is hidden', async () => {
    await ui.open('#lab=election&step=1');
    await button('Play').click();
    await untilCaption('store entry 1');
    expect(await countAnimations()).toBe(0);
    // A headless browser never hides a page.
    await ui.page.evaluate(() => document.dispatchEvent(new Event('visibilitychange')));
    expect(await lab().locator('.lab-primary').innerText()).toBe('Play P');
  });

  it('drops a message that is selected in the picture', async () => {
    await button('AppendEntries reply from S2 to S1').click();
    await button('Drop').click();
    expect(await lab().locator('.lab-dot').count()).toBe(3);
    expect(await lab().locator('.lab-caption').innerText()).toBe(
      'The network drops a message to S1.',
    );
  });

  it('deposes a leader in five clicks, while the play continues', async () => {
    await ui.page.setViewportSize(laptopSize);
    await ui.page.emulateMedia({ reducedMotion: 'no-preference' });
    await ui.open('#lab=3');
    await button('Play').click();
    await button(/^S1 leader/).click();
    await button('Cut off').click();
    await button(/^S[23] leader term 2/).waitFor();
    await button(/^S1 /).click();
    await button('Reconnect').click();
    await button(/^S1 follower term 2/).waitFor();
    expect(await lab().locator('.lab-primary').innerText()).toBe('Pause P');
  });

  it('shows the prediction on a phone, and during a play the caption, the picture and the logs', async () => {
    await ui.page.setViewportSize({ width: 390, height: 664 });
    await ui.page.evaluate(() => (location.hash = 'lab=partition&step=3'));
    await untilCaption('S2 commits');
    const prediction = lab().locator('.prediction button');
    // The lab scrolls after it has drawn the step.
    const expectVisible = async (elements) => {
      await until(async () => (await elements.evaluateAll(findHidden)).length === 0);
      expect(await elements.count()).toBeGreaterThan(1);
    };
    await expectVisible(prediction);
    await button('Play').click();
    const parts = lab().locator('.lab-caption, .lab-member, .lab-logs > div, .lab-primary');
    await expectVisible(parts);
  });
});
