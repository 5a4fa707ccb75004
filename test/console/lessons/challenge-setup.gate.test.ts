import { onTestFinished } from '../../support/cleanup.ts';
import { LearnProcess } from '../../support/servers/learn-process.ts';

it('a challenge sets nothing up if the kubeconfig points to another server', async () => {
  const learn = await LearnProcess.start();
  onTestFinished(() => learn.stop());
  // The console's port stands in for the other server.
  const other = `https://${new URL(learn.link).host}`;
  await learn.run(`sed -E 's|https://[0-9.:]+|${other}|' "$KUBECONFIG" > "$KUBECONFIG.other"`);
  const output = await learn.run('KUBECONFIG="$KUBECONFIG.other" frontdesk learn challenge 6');
  expect(output).toContain(`the current context points to ${other}`);
});
