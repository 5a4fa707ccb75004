// Plays one lesson and one challenge in an installed Firefox, which is driven over WebDriver BiDi.
import { afterAll, beforeAll, describe, expect } from '@jest/globals';
import { firefox } from 'playwright-core';
import { whatIsStored } from '../../console/lessons/1-what-is-stored.js';
import { deletedNamespace } from '../../console/lessons/challenges/6-deleted-namespace.js';
import { findBrowser } from '../support/describe-with-browser.js';
import { ConsolePage, it } from './console-page.js';
import { buildPlayground, laptopSize, PlaygroundPage } from './playground-page.js';

const executablePath = findBrowser(['firefox', 'firefox-esr']);
const describeWithFirefox = executablePath === undefined ? describe.skip : describe;

/** The page is a file, so Firefox needs no network, and its own services must not use one. */
const firefoxUserPrefs = {
  'network.dns.disabled': true,
  'network.proxy.type': 0,
  'network.captive-portal-service.enabled': false,
  'network.connectivity-service.enabled': false,
  'ui.prefersReducedMotion': 1,
};

describeWithFirefox('the playground in Firefox, if that is in the PATH', () => {
  const ui = new PlaygroundPage(new ConsolePage());
  beforeAll(async () => {
    await buildPlayground();
    ui.console.browser = await firefox.launch({
      channel: 'moz-firefox',
      executablePath,
      firefoxUserPrefs,
    });
    ui.console.page = await ui.console.browser.newPage({ viewport: laptopSize });
  }, 150_000);
  afterAll(() => ui.console.browser.close(), 60_000);

  it('plays lesson 1 to its end', async () => {
    await ui.open('#lesson=1');
    await ui.console.setSpeed('Real time');
    for (const [n, { prediction }] of whatIsStored.steps.entries()) {
      if (prediction) await ui.button(prediction.choices[prediction.answer]).click();
      await ui.button('Run').click();
      await ui.page.locator('#lessons .done').nth(n).waitFor();
    }
    await ui.expectOutput(/day: monday.*deleted/);
  });

  it('accepts the solution of challenge 6', async () => {
    await ui.open('#challenge=6');
    await ui.button('Set up').click();
    await ui.expectOutput('is set up');
    await ui.page
      .getByRole('textbox', { name: 'Terminal 1' })
      .pressSequentially(deletedNamespace.solution.join('; '));
    await ui.page.keyboard.press('Enter');
    await ui.expectOutput('configmap/orders created');
    await ui.button('Check').click();
    expect(await ui.page.locator('.feedback .answer').textContent()).toBe('✓ Solved');
    await ui.screenshot('firefox');
  });
});
