// How the playground's editor reports the mistakes in a manifest.
import { describeWithBrowser } from '../support/programs/describe-with-browser.ts';
import { it } from './console-page.ts';
import { usePlayground } from './playground-page.ts';

describeWithBrowser('the manifest editor', (executablePath) => {
  const ui = usePlayground(executablePath);
  const problems = () => ui.page.getByRole('list', { name: 'Problems' }).getByRole('listitem');
  const editor = () => ui.page.getByRole('textbox', { name: 'Manifest' });

  it("shows the server's error at the line of the invalid field", async () => {
    await ui.open();
    const containers = '  containers:\n    - name: a\n      image: a\n      ports:\n';
    await ui.setManifest(
      `apiVersion: v1\nkind: Pod\nmetadata:\n  name: bad\nspec:\n${containers}        - containerPort: 99999\n`,
    );
    await ui.page.keyboard.press('ControlOrMeta+Enter');
    expect(await problems().innerText()).toMatch(
      /^Line 10.*containerPort of Pod bad must be between 1 and 65535/s,
    );
    const underlined = await editor().locator('.cm-lintRange-error').allInnerTexts();
    expect(underlined.join('')).toBe('99999');
    await ui.console.screenshot('playground-rejected');
  });

  it('marks a missing namespace at its line, and lists it only until the next edit', async () => {
    const manifest = 'apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: a\n';
    await ui.setManifest(`${manifest}  namespace: none\n`);
    await ui.page.keyboard.press('ControlOrMeta+Enter');
    const problem = problems().filter({ hasText: 'namespaces "none" not found' });
    expect(await problem.innerText()).toMatch(/^Line 5/);
    await ui.setManifest(manifest);
    await problems().waitFor({ state: 'detached' });
  });

  it('underlines mistakes during typing, until they are corrected', async () => {
    await ui.open();
    const marks = editor().locator('.cm-lintRange-error');
    await ui.setManifest('apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: My_Map\ndta: {}\n');
    await marks.getByText('dta').hover();
    expect(await ui.page.locator('.cm-diagnostic').innerText()).toContain('did you mean "data"?');
    expect(await marks.allInnerTexts()).toEqual(['My_Map', 'dta']);
    await ui.console.screenshot('playground-typing');
    await ui.setManifest('apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: a\n');
    await marks.first().waitFor({ state: 'detached' });
  });

  it('rejects a manifest above 1 MiB with a message that names the limit', async () => {
    await ui.open(`#${new URLSearchParams({ manifest: '# A comment.\n'.repeat(81_000) })}`);
    await ui.button('Apply').click();
    expect(await problems().innerText()).toBe('a manifest may have at most 1 MiB here');
  });
});
