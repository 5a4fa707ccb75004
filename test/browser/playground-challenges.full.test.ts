// Attempts every challenge in the playground, by typing commands. The tests share one cluster.
import { readFile } from 'node:fs/promises';
import { challenges } from '../../console/lessons/challenges/challenges.ts';
import { otherSolutions, wrongAttempts } from '../console/lessons/attempts.ts';
import { describeWithBrowser } from '../support/programs/describe-with-browser.ts';
import { it } from './console-page.ts';
import { laptopSize, playgroundUrl, usePlayground } from './playground-page.ts';

describeWithBrowser('the challenges in the playground', (executablePath) => {
  const ui = usePlayground(executablePath);
  let commandCount = 0;

  async function run(command: string, terminal = 1): Promise<void> {
    await ui.type(`${command}; echo end"ed" ${++commandCount}`, terminal);
    await ui.expectOutput(`ended ${commandCount}`, terminal);
  }

  async function setUp(number: number): Promise<void> {
    const terminal = challenges[number - 1].counter ? 2 : 1;
    await ui.page.getByRole('tab', { name: `Terminal ${terminal}` }).click();
    await ui.page.getByRole('textbox', { name: `Terminal ${terminal}` }).press('Control+C');
    await run('clear', terminal);
    await ui.page.getByRole('button', { name: /^(Set up|Reset challenge)$/ }).click();
    await ui.expectOutput('is set up', terminal);
  }

  /** Resolves to the verdict, or to the requirements that are not met. */
  async function check(): Promise<string[]> {
    await ui.button('Check').click();
    const lines = ui.page.locator('.feedback :is(.error, .answer)');
    await lines.first().waitFor();
    return lines.allTextContents();
  }

  it('opens a challenge from a link, without setting it up', async () => {
    await ui.page.setViewportSize(laptopSize);
    await ui.open('#challenge=1');
    await ui.console.setSpeed('Real time');
    expect(await check()).toEqual([expect.stringContaining('not set up')]);
  });

  it('accepts a manifest that was repaired with vi, and downloads the file', async () => {
    await setUp(1);
    await ui.type('vi challenge-1.yaml');
    await ui.button('Save').waitFor();
    const broken = (await ui.page.locator('.cm-line').allTextContents()).join('\n');
    const repaired = broken
      .replace('never', 'Never')
      .replace('port:', 'ports:')
      .replace('4', '"4"');
    await ui.setManifest(repaired);
    await ui.button('Save').click();
    await run('kubectl create -f challenge-1.yaml');
    expect(await check()).toEqual(['✓ Solved']);
    const download = ui.page.waitForEvent('download');
    await run('download challenge-1.yaml');
    expect(await readFile(await (await download).path(), 'utf8')).toBe(repaired);
  });

  for (const [index, { title, hints, solution, cleanup, members = 3 }] of challenges.entries()) {
    const number = index + 1;

    it(`challenge ${number} rejects doing nothing, and each mistake`, async () => {
      await ui.page.goto(`${playgroundUrl}#challenge=${number}`);
      await ui.page.getByRole('heading', { name: title }).waitFor();
      if ((await ui.button(`${members} members`).getAttribute('aria-pressed')) !== 'true') {
        await ui.button(`Start ${members} members`).click();
        await ui.button('Set up').waitFor();
        await ui.untilReady();
      }
      await setUp(number);
      expect((await check())[0]).toContain('✗');
      await ui.screenshot(`challenge-${number}`);
      for (const [command, unmet] of wrongAttempts[number]) {
        await setUp(number);
        await run(command);
        expect(await check()).toEqual([expect.stringContaining(unmet)]);
      }
    });

    it(`challenge ${number} gives hints, and accepts each solution`, async () => {
      for (const n of hints.keys()) await ui.button(n === 0 ? 'Hint' : 'Next hint').click();
      expect(await ui.page.locator('.feedback p').count()).toBe(hints.length);
      await ui.button('Show a solution').click();
      expect(await ui.page.locator('.feedback pre').allTextContents()).toEqual(solution);
      for (const command of [solution.join('; ')].concat(otherSolutions[number] ?? [])) {
        await setUp(number);
        await run(command);
        expect(await check()).toEqual(['✓ Solved']);
      }
      await ui.screenshot(`challenge-${number}-solved`);
      await run(cleanup);
    });
  }

  it('marks every challenge as solved', async () => {
    await ui.button('All lessons').click();
    expect(await ui.page.getByText('✓ solved').count()).toBe(challenges.length);
  });
});
