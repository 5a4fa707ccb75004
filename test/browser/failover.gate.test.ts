// Kills members of the playground's cluster, in Chromium.
import { describeWithBrowser } from '../support/programs/describe-with-browser.ts';
import { it } from './console-page.ts';
import { usePlayground } from './playground-page.ts';

describeWithBrowser('the playground', (executablePath) => {
  const ui = usePlayground(executablePath);

  it('loses no acknowledged write when the leader is killed, nor when all members restart', async () => {
    await ui.open();
    await ui.type('for n in {1..9999}; do kubectl create configmap w$n && echo w$n >> acked; done');
    await ui.expectOutput(/w\d\d created/);
    await ui.page.getByRole('textbox', { name: 'Terminal 2' }).press('Control+c');
    await ui.type('frontdesk learn kill leader && sleep 4 && echo elec"ted"', 2);
    await ui.expectOutput(/Killed member-\d, the leader.*elected/, 2);
    // Wait for a write that the new leader has acknowledged.
    const numbers = [...(await ui.terminalText()).matchAll(/w(\d+) created/g)].map(([, n]) => n);
    const last = Number(numbers.at(-1) ?? 0);
    await ui.page.waitForFunction(
      `[...document.querySelector('[data-terminal="1"] .xterm-rows').textContent.matchAll(/w(\\d+).created/g)].some(([, n]) => n > ${last})`,
    );
    await ui.page.getByRole('textbox', { name: 'Terminal 1' }).press('Control+c');

    await ui.run('for n in 1 2 3; do frontdesk learn kill member-$n; done; kubectl get configmaps');
    await ui.expectOutput('no member is running');
    do await ui.run('frontdesk learn heal; sleep 0.5');
    while (!(await ui.terminalText()).includes('Nothing to heal'));
    await ui.run(
      'echo $(wc -l < acked) acked, $(kubectl get configmap $(cat acked) -o name | wc -l) stored',
    );
    const [, acknowledged, stored] = /(\d+) acked, (\d+) stored/.exec(await ui.terminalText())!;
    expect(Number(acknowledged)).toBeGreaterThan(10);
    expect(stored).toBe(acknowledged);
  });
});
