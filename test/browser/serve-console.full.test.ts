// Tests the console of a single server, which has no `frontdesk learn`, at a phone's size.
import { lessons } from '../../console/lessons/lessons.ts';
import { configMap } from '../support/objects/objects.ts';
import { describeWithBrowser } from '../support/programs/describe-with-browser.ts';
import { configmaps, TestServer } from '../support/servers/running-server.ts';
import { until } from '../support/until.ts';
import { it, useBrowser } from './console-page.ts';

describeWithBrowser('the console of serve', (executablePath) => {
  const ui = useBrowser(executablePath);
  let server: TestServer;
  beforeAll(async () => {
    server = await TestServer.start();
    const opened = await server.server.openConsole({ port: 0, mayControl: true });
    await ui.page.setViewportSize({ width: 390, height: 760 });
    await ui.page.goto(opened.newLink());
  }, 120_000);
  afterAll(() => server.stop());

  const click = (name: string) => ui.page.getByRole('button', { name, exact: true }).click();
  const overflowOf = (selector: string) =>
    ui.page.locator(selector).evaluate((it) => it.scrollWidth - it.clientWidth);

  it('shows every column of a request without scrolling sideways', async () => {
    await server.post(configmaps, configMap('notes'));
    await ui.openTab('Requests');
    await ui.page.getByRole('cell', { name: 'default/notes' }).waitFor();
    expect(await overflowOf('#requests .rows')).toBe(0);
  });

  it('compacts the store in the set-up of a step that needs it', async () => {
    await click('Lessons');
    await ui.page.getByRole('button', { name: lessons[5].title }).click();
    const commands = [];
    await ui.page.route('**/commands', (route) => {
      commands.push(route.request().postDataJSON().type);
      return route.continue();
    });
    for (let step = 1; step <= 5; step++) {
      await click('Skip');
      await click('Continue');
    }
    await until(() => commands.includes('compact'));
    expect(commands.slice(-2)).toEqual(['heal', 'compact']);
  });

  it('shows the ends of the logs of figure 7', async () => {
    await ui.page.evaluate(() => (location.hash = 'lab=figure-7'));
    await ui.page.getByText('Step 1 of').waitFor();
    expect(await overflowOf('.lab-logs')).toBe(0);
  });
});
