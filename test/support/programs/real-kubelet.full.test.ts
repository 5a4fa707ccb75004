import { runIsolated, whyNoRealKubelet } from './run-isolated.ts';

(whyNoRealKubelet() === undefined ? describe : describe.skip)('a real kubelet', () => {
  it('registers with frontdesk and runs a Pod', async () => {
    const output = await runIsolated(new URL('real-kubelet-example.ts', import.meta.url));
    expect(JSON.parse(output)).toMatchObject({
      phase: 'Failed',
      podIP: '192.0.2.1',
      containerStatuses: [{ state: { terminated: { exitCode: 3, message: 'default' } } }],
    });
  }, 120_000);
});
