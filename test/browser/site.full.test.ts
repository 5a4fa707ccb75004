// Builds the website, and serves it below a path, as GitHub Pages does.
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import express from 'express';
import { findLinkedLesson } from '../../console/lessons/lessons.ts';
import { allPages, root } from '../docs/pages.ts';
import { describeWithBrowser } from '../support/programs/describe-with-browser.ts';
import { it, useBrowser } from './console-page.ts';
import { laptopSize } from './playground-page.ts';

const basePath = '/frontdesk';
const sourceUrl = 'https://source.invalid/blob/main';
const siteDirectory = join(root, 'dist/site');

/** The paths of the pages below manual/. */
const pages = allPages
  .filter((page) => page.startsWith('docs/'))
  .map((page) => page.slice('docs/'.length).replace('README.md', '').replace(/md$/, 'html'));

const fileOf = ({ pathname }: URL): string =>
  join(siteDirectory, pathname.slice(basePath.length).replace(/\/$/, '/index.html'));

describeWithBrowser('the website', (executablePath) => {
  const ui = useBrowser(executablePath);
  const foreignRequests: string[] = [];
  let server;
  let siteUrl: string;
  const urlOf = (page: string): URL => new URL(`manual/${page}`, siteUrl);

  beforeAll(async () => {
    const env = { ...process.env, SITE_BASE_PATH: basePath, SITE_SOURCE_URL: sourceUrl };
    await promisify(execFile)(process.execPath, ['scripts/build-site.mjs'], { cwd: root, env });
    server = express().use(basePath, express.static(siteDirectory)).listen(0, '127.0.0.1');
    await once(server, 'listening');
    siteUrl = `http://127.0.0.1:${server.address().port}${basePath}/`;
    await ui.page.route(
      ({ href }) => !href.startsWith(siteUrl),
      (route) => {
        foreignRequests.push(route.request().url());
        return route.abort();
      },
    );
  }, 600_000);
  afterAll(() => {
    server?.close().closeAllConnections();
  });
  afterEach(() => {
    expect(foreignRequests.splice(0)).toEqual([]);
  });

  async function open(page: string): Promise<void> {
    await ui.page.goto(urlOf(page).href);
    // The buttons work only once Vue has taken over the rendered page.
    await ui.page.waitForFunction("document.querySelector('#app').__vue_app__ !== undefined");
  }

  /** Only a link may lead to another host, and such a link is not followed. */
  function isDead(tag: string, url: URL): boolean {
    if (url.href.startsWith(sourceUrl))
      return !existsSync(join(root, url.href.slice(sourceUrl.length).split('#')[0]));
    if (url.origin !== new URL(siteUrl).origin) return tag !== 'a' && url.protocol !== 'data:';
    if (!url.href.startsWith(siteUrl) || !existsSync(fileOf(url))) return true;
    if (url.pathname === `${basePath}/`) {
      const lesson = new URLSearchParams(url.hash.slice(1)).get('lesson');
      return lesson !== null && findLinkedLesson(lesson) === undefined;
    }
    const id = decodeURIComponent(url.hash.slice(1));
    return id !== '' && !readFileSync(fileOf(url), 'utf8').includes(` id="${id}"`);
  }

  it('has the target of each link, image, script and style', async () => {
    const references = pages.flatMap((page) => {
      const html = readFileSync(fileOf(urlOf(page)), 'utf8');
      const matches = [...html.matchAll(/<(\w+)[^<>]* (?:href|src)="([^"]*)"/g)];
      return matches.map(([, tag, target]) => ({ page, tag, target }));
    });
    expect(references.map(({ target }) => target)).toContain(`${sourceUrl}/action.yml`);
    expect(
      references.filter(({ page, tag, target }) => isDead(tag, new URL(target, urlOf(page)))),
    ).toEqual([]);
  });

  it('lists each page in the sidebar', async () => {
    await open('');
    const listed = await ui.page
      .locator('.VPSidebar a')
      .evaluateAll((links: HTMLAnchorElement[]) => links.map(({ href }) => href));
    expect(pages.filter((page) => page !== '' && !listed.includes(urlOf(page).href))).toEqual([]);
  });

  it('links to the playground, which is at the root and follows a link to a lesson', async () => {
    await open('guides/troubleshoot.html');
    await ui.page.getByRole('link', { name: 'Playground', exact: true }).click();
    await ui.page.waitForURL(siteUrl);
    await ui.page.goto('about:blank');
    await ui.page.goto(`${siteUrl}#lesson=1`);
    await ui.page.locator('#lessons h2', { hasText: 'What is stored' }).waitFor();
    expect(await ui.page.title()).toContain('playground');
  });

  it('opens a lesson and an experiment from their pages, and links back to the manual', async () => {
    await open('lessons/9-raft-replication-and-quorum.html');
    await ui.page.getByRole('link', { name: '#lesson=9-raft-replication-and-quorum' }).click();
    await ui.page.locator('#lessons h2', { hasText: 'replication and quorum' }).waitFor();
    const manual = ui.page.getByRole('link', { name: 'Manual', exact: true });
    expect(await manual.evaluate(({ href }: HTMLAnchorElement) => href)).toBe(urlOf('').href);
    await open('guides/use-the-console.html');
    await ui.page.getByRole('link', { name: '#lab=figure-8' }).click();
    await ui.page.locator('#lab').waitFor();
  });

  it('copies only the commands of a console block', async () => {
    const page = 'getting-started/apply-inspect-and-watch';
    const [, block] = /```console\n([^]*?)```/.exec(
      readFileSync(join(root, `docs/${page}.md`), 'utf8'),
    );
    await ui.page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
    await open(`${page}.html`);
    const shown = ui.page.locator('div.language-console').first();
    expect(await shown.locator('code').textContent()).toBe(block.trimEnd());
    await shown.hover();
    await shown.locator('button.copy').click();
    await shown.locator('button.copied').waitFor();
    expect(await ui.page.evaluate('navigator.clipboard.readText()')).toBe(
      block.match(/(?<=^\$ ).*/gm).join('\n'),
    );
  });

  describe('the search', () => {
    beforeAll(async () => {
      await open('');
      await ui.page.getByRole('button', { name: 'Search' }).click();
    });

    test.each([
      ['quick start', 'apply-inspect-and-watch.html#apply-inspect-and-watch'],
      ['backup', 'back-up-and-restore.html#back-up-and-restore'],
      ['tutorial', 'apply-inspect-and-watch.html#apply-inspect-and-watch'],
      ['connection refused', 'troubleshoot.html#a-request-fails'],
      ['change port', 'run-a-server.html#change-the-port-or-the-data-directory'],
      ['remote access', 'run-a-server.html#accept-remote-clients'],
      ['start afresh', 'run-a-server.html#start-afresh'],
      ['Is it fit for production?', 'verification.html#is-it-ready-for-production'],
      ['What is the maximum size of a value?', 'limits.html#requests-and-objects'],
      ['Does it work behind a corporate proxy?', 'apply-manifests.html#work-behind-a-proxy'],
      ['etcdserver: request timed out', 'troubleshoot.html#the-store-is-slow-or-stalled'],
      ['db size keeps increasing', 'troubleshoot.html#the-database-file-does-not-shrink'],
      ['database space exceeded', 'troubleshoot.html#the-store-is-full'],
      ['rotate kubeconfig', 'security.html#replace-a-compromised-key'],
      ['data-dir NFS', 'run-a-server.html#change-the-port-or-the-data-directory'],
      ['no space left on device', 'troubleshoot.html#the-disk-is-full'],
      ['dashboard', 'use-the-console.html#attach-the-console-to-a-server'],
      ['gui', 'use-the-console.html#attach-the-console-to-a-server'],
      ['web ui', 'use-the-console.html#attach-the-console-to-a-server'],
      ['find a failed request', 'test-in-any-language.html#the-request-log'],
      ['corrupted WAL', 'back-up-and-restore.html#recover-from-a-damaged-file'],
    ])('answers "%s" with %s first', async (query, section) => {
      await ui.page.locator('#localsearch-input').fill(query);
      const first = ui.page.locator('a.result').first();
      await first.and(ui.page.locator(`[href$="${section}"]`)).waitFor();
      expect(await first.getAttribute('href')).toContain(section);
    });
  });

  describe.each([
    ['a laptop', laptopSize, ['pre', 'img', 'li']],
    ['a phone', { width: 390, height: 664 }, ['pre', 'li']],
  ])('on %s', (_, size, firstScreen) => {
    beforeAll(() => ui.page.setViewportSize(size));

    it('shows the command and the first path without scrolling', async () => {
      await open('');
      for (const selector of firstScreen) {
        const { y, height } = await ui.page.locator(`.vp-doc ${selector}`).first().boundingBox();
        expect(y + height).toBeLessThanOrEqual(size.height);
      }
    });

    it('fits each code block of the command reference in the width', async () => {
      await open('reference/cli.html');
      const overflows = await ui.page
        .locator('.vp-doc pre')
        .evaluateAll((blocks) => blocks.map((block) => block.scrollWidth - block.clientWidth));
      expect(new Set(overflows)).toEqual(new Set([0]));
    });

    test.each([
      ['410', 'guides/list-and-watch.html'],
      ['baseline', 'reference/validate.html'],
      ['restore', 'guides/back-up-and-restore.html'],
      ['envtest', 'guides/test-in-go.html'],
    ])('a search for %s has %s among its first three results', async (query, page) => {
      await open('');
      await ui.page.getByRole('button', { name: 'Search' }).click();
      await ui.page.locator('#localsearch-input').fill(query);
      const results = ui.page.locator('a.result');
      // The search highlights the stem of a word, such as "restor".
      const stem = query.replace(/e$/, '');
      await results.first().locator('mark', { hasText: stem }).first().waitFor();
      const paths = await results.evaluateAll((links: HTMLAnchorElement[]) =>
        links.map(({ pathname }) => pathname),
      );
      expect(paths.slice(0, 3)).toContain(urlOf(page).pathname);

      await results.nth(paths.indexOf(urlOf(page).pathname)).click();
      await ui.page.locator('h1', { hasNotText: 'The frontdesk manual' }).waitFor();
      const width = await ui.page.evaluate('document.documentElement.scrollWidth');
      expect(width).toBeLessThanOrEqual(size.width);
    });
  });
});
