// The playground in a hidden tab. `node test/bench/playground.ts` measures its CPU time.
import { describeWithBrowser } from '../support/programs/describe-with-browser.ts';
import { it } from './console-page.ts';
import { usePlayground } from './playground-page.ts';

/** Longer than any election timeout. */
const observationMs = 3000;
/** Longer than the page waits before it suspends the cluster. */
const hiddenMs = 12_000;

/** Runs in a worker. Every member that runs sends heartbeats or replies to them. */
function recordSending(): { hasSent: boolean } {
  const { postMessage } = self;
  const record = { hasSent: false };
  self.postMessage = (message) => {
    record.hasSent = true;
    postMessage(message);
  };
  return record;
}

describeWithBrowser('the playground in a hidden tab', (executablePath) => {
  const ui = usePlayground(executablePath);

  // Playwright keeps every page visible.
  const setHidden = (isHidden: boolean) =>
    ui.page.evaluate((value) => {
      Object.defineProperty(document, 'hidden', { value, configurable: true });
      document.dispatchEvent(new Event('visibilitychange'));
    }, isHidden);

  async function countActiveWorkers(): Promise<number> {
    const records = await Promise.all(
      ui.page.workers().map((it) => it.evaluateHandle(recordSending)),
    );
    await ui.page.waitForTimeout(observationMs);
    const results = await Promise.all(records.map((it) => it.jsonValue()));
    return results.filter(({ hasSent }) => hasSent).length;
  }

  async function readTerm(): Promise<string> {
    await ui.run('etcdctl endpoint status -w json');
    return /"raftTerm":(\d+)/.exec(await ui.terminalText())![1];
  }

  it('keeps the cluster running for a command of the user', async () => {
    await ui.open();
    await ui.type('kubectl get pods --watch');
    await setHidden(true);
    await ui.page.waitForTimeout(hiddenMs);
    expect(await countActiveWorkers()).toBe(4);
    await setHidden(false);
    await ui.page.keyboard.press('Control+C');
  });

  it('suspends an idle cluster, which continues with the same leader, leases and watch', async () => {
    await ui.run('frontdesk learn start-controllers');
    const term = await readTerm();
    await ui.run('lease=$(etcdctl lease grant 30 | cut -d" " -f2)');
    await setHidden(true);
    await ui.page.waitForTimeout(hiddenMs);
    expect(await countActiveWorkers()).toBe(0);
    // The lease would run out during this time.
    await ui.page.waitForTimeout(17_000);

    await setHidden(false);
    expect(await countActiveWorkers()).toBe(4);
    await ui.run('etcdctl lease timetolive $lease');
    await ui.expectOutput(/remaining\(\d+s\)/);
    await ui.run('kubectl run later --image=nginx && kubectl wait --for=condition=Ready pod/later');
    await ui.expectOutput('pod/later condition met');
    await ui.expectOutput('/registry/pods/default/later', 2);
    expect(await readTerm()).toBe(term);
  });
});
