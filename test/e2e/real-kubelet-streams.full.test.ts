import { runIsolated, whyNoRealKubelet } from '../support/programs/run-isolated.ts';

const obstacle = whyNoRealKubelet();
/** An interpreter with the package `kubernetes`, which every user can run. */
const python = process.env['KUBERNETES_PYTHON'];

(obstacle === undefined ? describe : describe.skip)(`a real kubelet ${obstacle ?? ''}`, () => {
  it('joins with a bootstrap token, and serves logs, exec, attach, cp and port-forward', async () => {
    const script = new URL('real-kubelet-streams.ts', import.meta.url);
    const stderr = 'err\ncommand terminated with exit code 3\n';
    expect(JSON.parse(await runIsolated(script, python ? [python] : []))).toEqual({
      exec: { code: 3, stdout: 'INPUT', stderr },
      execOverSpdy: { code: 3, stdout: 'INPUT', stderr },
      podProxy: 'page\n',
      nodeProxy: 'ok',
      isCopyIntact: true,
      portForward: 'page\n',
      ...(python && { python: { code: 0, stdout: 'python\n', stderr: '' } }),
    });
  }, 600_000);
});
