// Plays lessons in the playground, and checks each step's picture at 1280x720 and 1920x1080. By
// default, it plays the first lesson. TEST_ALL_LESSONS=1 plays all, and checks the other views too.
import { lessons, numberOf } from '../../console/lessons/lessons.ts';
import { describeWithBrowser } from '../support/programs/describe-with-browser.ts';
import { it } from './console-page.ts';
import { findLayoutFaults } from './layout-faults.ts';
import { playgroundUrl, usePlayground } from './playground-page.ts';

const playsAll = process.env['TEST_ALL_LESSONS'] === '1';
const views = ['Timeline', 'Request flow', 'Raft', 'Controllers'];
const lessonTimeoutMs = 300_000;

describeWithBrowser('the layout of the pictures', (executablePath) => {
  const ui = usePlayground(executablePath);
  const findFaults = async (place) =>
    (await findLayoutFaults(ui.page)).map((fault) => `${place}, ${fault}`);

  /** Returns to the view that was open. */
  async function findFaultsInViews() {
    const open = await ui.page.locator('#console').getByRole('tab', { selected: true }).innerText();
    const faults = [];
    for (const view of [...views.filter((each) => each !== open), open]) {
      await ui.console.openTab(view);
      faults.push(...(await findFaults(view)));
    }
    return faults;
  }

  it('has no fault in any view after the first Apply', async () => {
    await ui.open();
    expect(await ui.page.locator('.primary').innerText()).toBe('Start lesson 1');
    await ui.console.setSpeed('Real time');
    await ui.button('Apply').click();
    await ui.console.row(/site$/).waitFor();
    expect(await findFaultsInViews()).toEqual([]);
  });

  it('reports each kind of planted fault', async () => {
    await ui.page.evaluate(() => {
      const sheet = new CSSStyleSheet();
      sheet.replaceSync(`rect.region { height: 30px } #caption p { margin-top: -1.5em }
        #console [role=tab] { position: relative; top: 70px }`);
      document.adoptedStyleSheets = [sheet];
    });
    const faults = (await findFaults('planted')).join('\n');
    await ui.page.evaluate('document.adoptedStyleSheets = []');
    for (const kind of ['"site" leaves its box', 'overlaps', 'is covered by'])
      expect(faults).toContain(kind);
  });

  test.each(playsAll ? lessons : lessons.slice(0, 1))(
    'has no fault in the lesson $title',
    async (lesson) => {
      await ui.page.goto(`${playgroundUrl}#lesson=${numberOf(lesson)}`);
      await ui.page.locator('#lessons h2', { hasText: lesson.title }).waitFor();
      const faults = [];
      for (const index of lesson.steps.keys()) {
        await ui.runStep(index);
        faults.push(...(await findFaults(`step ${index + 1}`)));
      }
      if (playsAll) faults.push(...(await findFaultsInViews()));
      if (lesson.cleanup !== undefined) {
        await ui.button('Run').click();
        await ui.untilIdle();
      }
      expect(faults).toEqual([]);
    },
    lessonTimeoutMs,
  );

  it('keeps a finished lesson after a reload, and shows the challenges without scrolling', async () => {
    await ui.open();
    await ui.console.openTab('Lessons');
    await ui.page.getByRole('button', { name: 'What is stored ✓ done' }).waitFor();
    const list = await ui.page.locator('#challenges').boundingBox();
    expect(list.y + list.height).toBeLessThan(
      (await ui.page.locator('#terminals').boundingBox()).y,
    );
  });

  it('scrolls to the picture on a phone, and back to the lesson', async () => {
    await ui.page.setViewportSize({ width: 390, height: 844 });
    await ui.page.getByRole('button', { name: 'Leader election' }).click();
    await ui.button('Run').click();
    expect((await ui.page.locator('#console').boundingBox()).y).toBeCloseTo(0, -1);
    await ui.page.getByRole('button', { name: 'Back to the lesson' }).click();
    expect((await ui.page.locator('#work').boundingBox()).y).toBeCloseTo(0, -1);
  });
});
