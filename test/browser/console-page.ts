// Opens the console in Chromium, for all tests of the calling suite.
import { chromium, type Browser, type Locator, type Page } from 'playwright-core';
import { LearnProcess } from '../support/servers/learn-process.ts';

/** Registers a test whose timeout allows for restarting members on a slow machine. */
export const it = (title: string, run: () => Promise<void>): void => test(title, run, 120_000);

export class ConsolePage {
  learn: LearnProcess;
  browser: Browser;
  page: Page;

  async startLearn(): Promise<void> {
    this.learn = await LearnProcess.start();
    await this.page.goto(this.learn.link);
    await this.setSpeed('Real time');
  }

  /** In real time, no test waits for captions. */
  setSpeed(speed: string): Promise<void> {
    return this.inSettings(() => this.page.getByLabel('Speed').selectOption(speed));
  }

  async inSettings(action: () => Promise<unknown>): Promise<void> {
    const menu = this.page.getByText('Settings', { exact: true });
    await menu.click();
    await action();
    await menu.click();
  }

  openTab(name: string): Promise<void> {
    return this.page.getByRole('tab', { name, exact: true }).click();
  }

  /** Saves the page in two sizes, if CONSOLE_SCREENSHOTS names a directory. */
  async screenshot(name: string): Promise<void> {
    const directory = process.env['CONSOLE_SCREENSHOTS'];
    if (directory === undefined) return;
    for (const [width, height] of [
      [1440, 900],
      [1280, 720],
    ]) {
      await this.page.setViewportSize({ width, height });
      await this.page.evaluate('new Promise(requestAnimationFrame)');
      await this.page.screenshot({ path: `${directory}/${name}-${width}.png` });
    }
  }

  /** Locates the row of a key or a member. */
  row(name: string | RegExp): Locator {
    return this.page.locator('#diagram .clickable').filter({ hasText: name }).first();
  }

  /** Waits for the headline. A failure reports the headline that the page shows instead. */
  async expectHeadline(text: string | RegExp): Promise<string> {
    const headline = this.page.getByRole('heading', { level: 1 });
    await headline
      .filter({ hasText: text })
      .waitFor()
      .catch(() => undefined);
    const actual = await headline.innerText();
    expect(actual).toMatch(text);
    return actual;
  }
}

/** Checks that the Raft view draws a vote that the leader received, and the leader's election. */
export async function expectVoteForLeader(page: Page): Promise<void> {
  const leader = await page.locator('.member.leader').getAttribute('data-member');
  await page.locator('.history .elected').last().waitFor();
  const vote = page.locator(`.vote-reply:not(.refusal) [title$="to ${leader}: delivered"]`);
  expect(await vote.last().getAttribute('title')).toMatch(/^vote granted from /);
}

/** Returns the texts of the Raft view that are smaller than 12 px, cut off, or overlap another. */
export const findUnreadableLabels = (page: Page): Promise<string[]> =>
  page.locator('#raft').evaluate((view: HTMLElement) => {
    const scale = view.getBoundingClientRect().width / view.offsetWidth;
    const labels = [...view.querySelectorAll<HTMLElement>('.message span, .note, .fold')];
    const boxes = labels.map((label) => label.getBoundingClientRect());
    const overlaps = (a: DOMRect, b: DOMRect): boolean =>
      a !== b &&
      a.left < b.right &&
      b.left < a.right &&
      a.top + 1 < b.bottom &&
      b.top + 1 < a.bottom;
    const isUnreadable = (label: HTMLElement, n: number): boolean =>
      parseFloat(getComputedStyle(label).fontSize) * scale < 12 ||
      label.offsetWidth > label.parentElement.offsetWidth + 1 ||
      boxes.some((other) => overlaps(boxes[n], other));
    return labels.filter(isUnreadable).map((label) => label.textContent);
  });

/** Starts a browser for the calling suite, and fails each test in which the page logs an error. */
export function useBrowser(executablePath: string): ConsolePage {
  const ui = new ConsolePage();
  const errors: string[] = [];
  beforeAll(async () => {
    ui.browser = await chromium.launch({ executablePath, args: ['--no-sandbox'] });
    // Animation takes a whole core without a GPU.
    const context = await ui.browser.newContext({
      viewport: { width: 1280, height: 720 },
      reducedMotion: 'reduce',
    });
    const page = (ui.page = await context.newPage());
    // Shorter than the test timeout, so that a failure names the step that timed out.
    page.setDefaultTimeout(40_000);
    // The first page load in a freshly installed browser is slow.
    page.setDefaultNavigationTimeout(90_000);
    page.on('console', (message) => {
      if (message.type() === 'error') errors.push(message.text());
    });
    page.on('pageerror', ({ message }) => errors.push(message));
  }, 150_000);
  afterAll(() => ui.browser.close(), 60_000);
  afterEach(() => {
    expect(errors.splice(0)).toEqual([]);
  });
  return ui;
}

/** Opens the console of `frontdesk learn`. */
export function useConsolePage(executablePath: string): ConsolePage {
  const ui = useBrowser(executablePath);
  beforeAll(() => ui.startLearn(), 150_000);
  afterAll(() => ui.learn.stop(), 60_000);
  return ui;
}
