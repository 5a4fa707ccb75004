// Installs the .vsix in code-server, which is VS Code in a browser, and uses it in Chromium.
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { delimiter, dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { chromium } from 'playwright-core';
import { deployment, overlay } from '../cli/lsp/manifests.ts';
import { root } from '../docs/pages.ts';
import { onTestFinished } from '../support/cleanup.ts';
import { describeWithBrowser } from '../support/programs/describe-with-browser.ts';
import { freePorts } from '../support/network/free-ports.ts';
import { findProgram } from '../support/programs/kubectl.ts';
import { until } from '../support/until.ts';
import { useFiles } from '../support/use-files.ts';
import { describeWithEditor } from './describe-with-editor.ts';

const run = promisify(execFile);
const timeoutMs = 120_000;

const manifest = `${deployment.replace('replicas', 'replica')}          resources:
            limits:
              memory: 512MB
`;

const settings = {
  'chat.disableAIFeatures': true,
  'editor.minimap.enabled': false,
  'editor.stickyScroll.enabled': false,
  'files.autoSave': 'afterDelay',
  'files.defaultLanguage': 'yaml',
  'security.workspace.trust.startupPrompt': 'never',
  'workbench.secondarySideBar.defaultVisibility': 'hidden',
  'workbench.startupEditor': 'none',
};

/** Resolves to the URL. Everything that the editor writes stays in the working directory. */
async function startCodeServer() {
  await run('npm', ['run', '--silent', 'build:vscode'], { cwd: root });
  // conda-forge's launcher runs the first `node` on PATH, and needs the one beside it.
  const programs = [await findProgram('code-server'), await findProgram('kubectl')];
  const env = {
    HOME: resolve('home'),
    PATH: [...programs.map((it) => dirname(it)), process.env.PATH].join(delimiter),
    // Without a marketplace, the editor opens no connection.
    EXTENSIONS_GALLERY: '{}',
  };
  const data = ['--user-data-dir', resolve('data'), '--extensions-dir', resolve('extensions')];
  await run('code-server', [...data, '--install-extension', join(root, 'dist/frontdesk.vsix')], {
    env,
  });
  const [port] = await freePorts(1);
  const flags = ['--auth=none', '--disable-telemetry', '--disable-update-check'];
  const child = spawn('code-server', [...data, `--bind-addr=127.0.0.1:${port}`, ...flags], {
    env,
    detached: true,
    stdio: 'ignore',
  });
  onTestFinished(() => {
    process.kill(-child.pid, 'SIGKILL');
    return once(child, 'exit');
  });
  const url = `http://127.0.0.1:${port}`;
  await until(
    () =>
      fetch(`${url}/healthz`).then(
        ({ ok }) => ok,
        () => false,
      ),
    timeoutMs,
  );
  return url;
}

describeWithBrowser('VS Code', (executablePath) => {
  describeWithEditor('code-server', () => {
    it('shows errors and applies a fix, and builds only in a trusted workspace', async () => {
      useFiles({
        ...Object.fromEntries(
          Object.entries(overlay).map(([name, text]) => [`shop/${name}`, text]),
        ),
        'shop/prod/patch.yaml': overlay['prod/patch.yaml'].replace('- name: web', '- name: wbe'),
        'shop/web.yaml': manifest,
        'shop/map.json': { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' }, dta: {} },
        'shop/.git/HEAD': '',
        'data/User/settings.json': settings,
      });
      const url = await startCodeServer();
      const browser = await chromium.launch({ executablePath });
      onTestFinished(() => browser.close());
      // The Problems panel gets a third of the height, and renders only the rows that fit.
      const height = 1100;
      const page = await browser.newPage({ viewport: { width: 1100, height } });
      page.setDefaultTimeout(timeoutMs);
      const expectProblem = (text) => page.locator('.markers-panel').getByText(text).waitFor();
      const open = (name) => page.getByRole('treeitem', { name, exact: true }).first().dblclick();
      await page.goto(`${url}/?folder=${resolve('shop')}`);

      await open('web.yaml');
      await page.locator('#status\\.problems').click();
      await expectProblem('unknown field "replica"');
      await page.getByRole('treeitem', { name: 'prod', exact: true }).click();
      await page.getByRole('treeitem', { name: 'patch.yaml' }).dblclick();
      await expectProblem('the kustomization is not built, because the workspace is not trusted');
      await page.locator('#status\\.workspaceTrust').click();
      await page.getByRole('button', { name: 'Trust', exact: true }).click();
      await expectProblem('image of Deployment web is required');
      await page.getByRole('button', { name: 'Close Modal Editor' }).click();

      await page.locator('.markers-panel').getByText('is not a quantity').dblclick();
      await page.locator('.lightBulbWidget').click();
      await page.locator('.action-widget').getByText('Change to 512Mi').waitFor();
      const directory = process.env.CONSOLE_SCREENSHOTS;
      if (directory !== undefined) await page.screenshot({ path: join(directory, 'editor.png') });
      await page.keyboard.press('ArrowDown');
      await page.keyboard.press('Enter');
      await page
        .locator('.markers-panel')
        .getByText('is not a quantity')
        .waitFor({ state: 'hidden' });
      // The file is empty for a moment while the editor writes it.
      await until(() => ![manifest, ''].includes(readFileSync('shop/web.yaml', 'utf8')), timeoutMs);
      expect(readFileSync('shop/web.yaml', 'utf8')).toBe(manifest.replace('512MB', '512Mi'));

      await open('map.json');
      await expectProblem('unknown field "dta"');
      // A double click beside the tabs opens an untitled buffer.
      await page.setViewportSize({ width: 1600, height });
      await page.locator('.tabs-container').dblclick({ position: { x: 900, y: 10 } });
      await page.locator('.monaco-editor.focused[data-uri^="untitled:"]').waitFor();
      await page.keyboard.insertText('{apiVersion: v1, kind: Secret, metadata: {name: a}, typ: a}');
      await expectProblem('unknown field "typ"');
    }, 900_000);
  });
});
