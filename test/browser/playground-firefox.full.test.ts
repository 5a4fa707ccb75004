// Plays some lessons and challenges in an installed Firefox.
import { formatLink } from '../../console/lab/link.ts';
import { whatIsStored } from '../../console/lessons/1-what-is-stored.ts';
import { lessons } from '../../console/lessons/lessons.ts';
import { playAtRandom } from '../console/lab/positions.ts';
import { findBrowser } from '../support/programs/describe-with-browser.ts';
import { playInFirefox } from './firefox.ts';
import { buildPlayground, playgroundUrl } from './playground-page.ts';
import { describeNeeding } from '../support/needing.ts';

const timeoutMs = 240_000;
const executablePath = findBrowser(['firefox', 'firefox-esr']);
const describeWithFirefox = describeNeeding('firefox', executablePath !== undefined);

async function play(page, steps) {
  await page.textOf('#console:not(:has(#cluster-status)) #diagram', ' keys');
  for (const { prediction, command } of steps) {
    if (prediction) await page.click('.prediction button', prediction.choices[prediction.answer]);
    await page.click('[aria-live] .run');
    await page.textOf('.done', command);
  }
  const terminal = await page.textOf('.xterm-rows', 'deleted');

  await page.click('button', 'All lessons');
  await page.click('button', 'Recover a deleted namespace');
  await page.click('button', 'Set up');
  await page.textOf('.xterm-rows', 'is set up');
  await page.click('button', 'Show a solution');
  for (const output of ['> challenge-6', 'Restored', 'orders created']) {
    await page.click('.feedback .run');
    await page.textOf('.xterm-rows', output);
  }
  await page.click('.check');
  return { terminal, answer: await page.textOf('.feedback .answer') };
}

async function playElection(page) {
  await page.click('#lab button', 'Play');
  await page.textOf('.lab-script', 'Step 2');
  return page.textOf('.lab-ring');
}

async function playToEnd(page, steps) {
  await page.textOf('#console:not(:has(#cluster-status)) #monitor', 'member-3');
  for (const [n, { prediction }] of steps.entries()) {
    await page.textOf('#lessons nav', `step ${n + 1} of`);
    if (prediction) await page.click('.prediction button');
    await page.click('[aria-live] .run');
  }
  return page.textOf('#lessons nav span', 'finished');
}

async function solveSickCluster(page) {
  await page.textOf('#console:not(:has(#cluster-status)) #monitor', 'member-3');
  await page.click('button', 'Set up');
  await page.textOf('.xterm-rows', 'is set up');
  await page.click('button', 'Show a solution');
  for (const output of ['Healing', 'Compacted', 'NOSPACE', 'no alarm', 'all-clear created']) {
    await page.click('.feedback .run');
    await page.textOf('.xterm-rows', output);
  }
  await page.click('.check');
  return page.textOf('.feedback .answer');
}

describeWithFirefox('the playground in Firefox, if that is in the PATH', () => {
  beforeAll(() => buildPlayground(), timeoutMs);

  it(
    'restores the Raft lab from a link that another JavaScript engine made',
    async () => {
      const { lab, position } = playAtRandom(2, { length: 500, switchesRule: false });
      const url = new URL(formatLink(position), playgroundUrl);
      const text = await playInFirefox(executablePath, url, (page) => page.textOf('#lab'), null);
      expect(text).toContain(`Pending messages: ${lab.listMessages().length}`);
      for (const { name, role, term, isRunning, entries } of lab.listMembers()) {
        const last = entries.at(-1);
        expect(text).toContain(`${name} ${isRunning ? role : 'down'} term ${term}`);
        expect(text).toContain(`${last.index} t${last.term}${last.content}`);
      }
    },
    timeoutMs,
  );

  it(
    'plays an election in the Raft lab with one click',
    async () => {
      const url = new URL('#lab=election', playgroundUrl);
      expect(await playInFirefox(executablePath, url, playElection, null)).toMatch(
        'S1 leader term 1',
      );
    },
    timeoutMs,
  );

  it(
    'plays lesson 1, and accepts the solution of challenge 6',
    async () => {
      const url = new URL('#lesson=1', playgroundUrl);
      expect(await playInFirefox(executablePath, url, play, whatIsStored.steps)).toEqual({
        terminal: expect.stringMatching(/day:\smonday/),
        answer: '✓ Solved',
      });
    },
    timeoutMs,
  );

  it.each([17, 18])(
    'plays lesson %i',
    async (number) => {
      const url = new URL(`#lesson=${number}`, playgroundUrl);
      expect(await playInFirefox(executablePath, url, playToEnd, lessons[number - 1].steps)).toBe(
        'finished',
      );
    },
    timeoutMs,
  );

  it(
    'accepts the solution of challenge 8',
    async () => {
      const url = new URL('#challenge=8', playgroundUrl);
      expect(await playInFirefox(executablePath, url, solveSickCluster)).toBe('✓ Solved');
    },
    timeoutMs,
  );
});
