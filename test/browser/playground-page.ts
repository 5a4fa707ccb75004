// Builds the playground and opens its file in Chromium, for all tests of the calling suite.
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import type { Locator, Page } from 'playwright-core';
import { useBrowser, type ConsolePage } from './console-page.ts';

const root = new URL('../../', import.meta.url);
export const playgroundUrl = new URL('dist/site/index.html', root).href;

export const laptopSize = { width: 1366, height: 768 };

let building: Promise<unknown> | undefined;

export const buildPlayground = (): Promise<unknown> =>
  (building ??= promisify(execFile)('npm', ['run', '--silent', 'playground'], {
    cwd: fileURLToPath(root),
  }));

export class PlaygroundPage {
  /** Has the helpers for the console's part of the page. */
  readonly console: ConsolePage;
  #lineCount = 0;

  constructor(console: ConsolePage) {
    this.console = console;
  }

  get page(): Page {
    return this.console.page;
  }

  /** Loads the page again, and waits for its cluster. */
  async open(fragment = ''): Promise<void> {
    await this.page.goto('about:blank');
    await this.page.goto(playgroundUrl + fragment);
    await this.untilReady();
  }

  async untilReady(): Promise<void> {
    await this.page.locator('#console').waitFor();
    await this.page.locator('#cluster-status').waitFor({ state: 'detached' });
  }

  button(name: string): Locator {
    return this.page.getByRole('button', { name, exact: true });
  }

  /** Locates the lines that a terminal shows. */
  terminal(number = 1): Locator {
    return this.page.locator(`[data-terminal="${number}"] .xterm-rows`);
  }

  /** Returns the visible text without its line breaks, which depend on the terminal's width. */
  async terminalText(number = 1): Promise<string> {
    return ((await this.terminal(number).textContent()) ?? '').replaceAll('\u00a0', ' ');
  }

  /** Waits for text in a terminal. A failure reports what it shows instead. */
  async expectOutput(text: string | RegExp, number = 1): Promise<void> {
    await this.terminal(number)
      .filter({ hasText: text })
      .waitFor()
      .catch(() => undefined);
    expect(await this.terminalText(number)).toMatch(text);
  }

  /** Types a line into a terminal and presses Enter. */
  async type(line: string, number = 1): Promise<void> {
    await this.page.getByRole('textbox', { name: `Terminal ${number}` }).focus();
    await this.page.keyboard.insertText(line);
    await this.page.keyboard.press('Enter');
  }

  /** Runs a line in the first terminal, and waits for its end. */
  async run(line: string): Promise<void> {
    await this.untilIdle();
    // The quotes keep the typed line from matching.
    await this.type(`clear; ${line}; echo "end of" ${++this.#lineCount}`);
    await this.expectOutput(`end of ${this.#lineCount}`);
  }

  /** Pastes text into the first terminal. Unlike typed text, it can have line breaks. */
  async paste(text: string): Promise<void> {
    await this.page.getByRole('textbox', { name: 'Terminal 1' }).focus();
    await this.page.evaluate(`{
      const clipboardData = new DataTransfer();
      clipboardData.setData('text/plain', ${JSON.stringify(text)});
      document.activeElement.dispatchEvent(new ClipboardEvent('paste', { clipboardData }));
    }`);
  }

  async untilIdle(number = 1): Promise<void> {
    const tab = this.page.getByRole('tab', { name: `Terminal ${number}` });
    await tab.and(this.page.locator('[data-busy="false"]')).waitFor();
  }

  /** Runs the open lesson's step with this index, and waits for its result. */
  async runStep(index: number): Promise<void> {
    const step = this.page.locator('#lessons section[aria-live]');
    await step.waitFor();
    const choice = step.locator('.prediction button').first();
    if (await choice.isVisible()) await choice.click();
    await step.locator('.command button').click();
    await this.page.locator('#lessons .done').nth(index).waitFor();
    await this.untilIdle();
  }

  /** Waits until the open lesson names this difference, and then for the end of the set-up. */
  async setUpStep(difference: string, screenshotName = difference): Promise<void> {
    await this.page.locator('#lessons .error', { hasText: difference }).waitFor();
    await this.screenshot(screenshotName.replace(/\W+/g, '-'));
    await this.button('Set this step up').click();
    await this.page.locator('#lessons section[aria-live]:not(:has(.error))').waitFor();
  }

  /** Saves the page, if CONSOLE_SCREENSHOTS names a directory. */
  async screenshot(name: string): Promise<void> {
    const directory = process.env['CONSOLE_SCREENSHOTS'];
    if (directory === undefined) return;
    await this.page.waitForTimeout(500);
    await this.page.screenshot({ path: `${directory}/playground-${name}.png` });
  }

  async setManifest(text: string): Promise<void> {
    await this.page.getByRole('textbox', { name: 'Manifest' }).focus();
    await this.page.keyboard.press('ControlOrMeta+A');
    await this.page.keyboard.insertText(text);
  }
}

/** Also fails each test in which the page logs an error or requests anything but itself. */
export function usePlayground(executablePath: string): PlaygroundPage {
  const ui = new PlaygroundPage(useBrowser(executablePath));
  const requests: string[] = [];
  beforeAll(async () => {
    await buildPlayground();
    ui.page.context().on('request', (request) => {
      const url = request.url();
      if (!url.startsWith(playgroundUrl) && !url.startsWith('blob:')) requests.push(url);
    });
  }, 150_000);
  afterEach(() => {
    expect(requests.splice(0)).toEqual([]);
  });
  return ui;
}
