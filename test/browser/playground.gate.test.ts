// The playground, opened from disk in Chromium.
import { readFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import { describeWithBrowser } from '../support/programs/describe-with-browser.ts';
import { it } from './console-page.ts';
import { playgroundUrl, usePlayground } from './playground-page.ts';

const configMap = (name: string, value: string): string =>
  `apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: ${name}\ndata:\n  key: ${value}\n`;

describeWithBrowser('the playground', (executablePath) => {
  const ui = usePlayground(executablePath);
  const problems = () => ui.page.getByRole('list', { name: 'Problems' }).getByRole('listitem');
  const editor = () => ui.page.getByRole('textbox', { name: 'Manifest' });

  it('is one file of at most 2.1 MB gzipped', async () => {
    expect(gzipSync(readFileSync(new URL(playgroundUrl))).length).toBeLessThan(2.1e6);
  });

  it('applies the example with one click, and shows each key in the console and the watch', async () => {
    await ui.open();
    await ui.console.setSpeed('Real time');
    await ui.button('Apply').click();
    await ui.expectOutput(/pod\/web created.*service\/web created.*configmap\/site created/);
    await ui.expectOutput('/registry/configmaps/default/site', 2);
    const [, revision] = /(\d+) +create +\/registry\/pods\/default\/web/.exec(
      await ui.terminalText(2),
    )!;
    await ui.console.row('pods/default/web').waitFor();
    await ui.console.screenshot('playground-applied');
    await ui.run("kubectl get pod web -o jsonpath='version {.metadata.resourceVersion};'");
    await ui.expectOutput(`version ${revision};`);
  });

  it('restores a snapshot', async () => {
    await ui.run('kubectl create configmap saved && frontdesk snapshot save backup.db');
    await ui.run('kubectl delete configmap saved && frontdesk learn restore backup.db');
    await ui.expectOutput('Restored backup.db');
    await ui.run("kubectl get configmap saved -o jsonpath='found {.metadata.name};'");
    await ui.expectOutput('found saved;');
  });

  it('shows markup in a link, a name and a value as text, and runs nothing from the link', async () => {
    const markup = '<img src=x onerror=document.title=1>';
    const role = `apiVersion: rbac.authorization.k8s.io/v1\nkind: ClusterRole\nmetadata:\n  name: "${markup}"\n`;
    const manifest = [
      role,
      configMap('value', `"</script>${markup}"`),
      configMap(`"${markup}"`, 'a'),
    ].join('---\n');
    await ui.open(`#${new URLSearchParams({ manifest })}`);
    await ui.console.setSpeed('Real time');
    expect(await editor().innerText()).toContain(`name: "${markup}"`);
    await ui.run('kubectl get configmap value');
    await ui.expectOutput('NotFound');

    await ui.button('Apply').click();
    expect(await problems().innerText()).toContain(markup);
    await ui.console.row('configmaps/default/value').click();
    await ui.page.locator('#console').getByText(`</script>${markup}`).first().waitFor();
    await ui.expectOutput(`/registry/clusterroles/${markup}`, 2);
    expect(await ui.page.locator('img').count()).toBe(0);
    expect(await ui.page.title()).toBe('frontdesk playground');
  });

  it('shares files between terminals, and Reset ends them with the cluster', async () => {
    await ui.setManifest(configMap('kept', 'a'));
    await ui.run('echo shared > note');
    await ui.button('New terminal').click();
    await ui.type('cat note', 3);
    await ui.expectOutput('shared', 3);

    await ui.button('Reset').click();
    await ui.untilReady();
    await ui.run('cat note; kubectl get configmap value');
    await ui.expectOutput(/note does not exist.*NotFound/);
    expect(await editor().innerText()).toContain('name: kept');
    expect(ui.page.workers()).toHaveLength(4);
    expect(await ui.console.row('configmaps/default/value').count()).toBe(0);
  });

  it('makes links to the manifest and to a lesson, and opens the lesson of a link', async () => {
    await ui.button('Copy link').click();
    const fragment = () => new URLSearchParams(new URL(ui.page.url()).hash.slice(1));
    await ui.page.waitForURL(/#manifest=/);
    expect(fragment().get('manifest')).toBe(configMap('kept', 'a'));

    await ui.open('#lesson=10');
    await ui.page.getByRole('heading', { name: 'Leader election' }).waitFor();
    await ui.page.goto(`${playgroundUrl}#lesson=99`);
    await ui.page.getByRole('status').filter({ hasText: 'there are 1 to 18' }).waitFor();
    await ui.button('Copy link').click();
    await ui.page.waitForURL(/#lesson=10-leader-election$/);
  });

  it('lets Tab leave the editor and the terminals', async () => {
    // The lesson of the previous test has hidden the second terminal.
    await ui.button('Show two').click();
    await ui.page.getByRole('tab', { name: 'Manifest' }).press('Enter');
    const visited: string[] = [];
    for (let n = 0; n < 17; n++) {
      await ui.page.keyboard.press('Tab');
      visited.push(await ui.page.evaluate("document.activeElement.getAttribute('aria-label')"));
    }
    const stops = ['Manifest', 'Terminal 1', 'Terminal 2', 'Width of the editor'];
    expect(visited.filter((label) => stops.includes(label))).toEqual(stops);
  });

  it('has the linked size of the cluster and the open lesson after a reload', async () => {
    await ui.page.goto(`${playgroundUrl}#lesson=10&members=5`);
    await ui.button('All lessons').click();
    await ui.page.waitForURL(/#members=5$/);
    await ui.page.getByRole('button', { name: 'One Pod, one key' }).click();
    await ui.page.reload();
    await ui.untilReady();
    await ui.page.getByRole('heading', { name: 'One Pod, one key' }).waitFor();
    expect(ui.page.workers()).toHaveLength(6);
  });

  it('points to the set-up if the command of a step ends without its result', async () => {
    await ui.open('#lesson=13');
    await ui.console.setSpeed('Real time');
    await ui.runStep(0);
    await ui.run('etcdctl snapshot save other.db');
    await ui.page.locator('#lessons .done').nth(1).waitFor();
    await ui.runStep(2);
    await ui.button('It starts again.').click();
    await ui.page.locator('#lessons section[aria-live] .command button').click();
    await ui.expectOutput('backup.db does not exist');
    await ui.page.getByText('ended without the expected result').waitFor();
  });

  it('asks about a command that resembles that of the step', async () => {
    await ui.page.evaluate(() => (location.hash = 'lesson=17'));
    await ui.page.getByText('step 1 of').waitFor();
    await ui.type('etcdctl endpoint status --cluster');
    await ui.page.getByText('Your command differs').waitFor();
    await ui.screenshot('similar-command');
    await ui.button('I have typed it').click();
    expect(await ui.page.locator('#lessons .done').innerText()).toMatch(/^✓ etcdctl endpoint/);
  });
});
