// Regression test: if an HTTP/2 client disconnected as a compressed response began, Node sent empty
// frames forever. The test runs in a child process so that it can be killed.
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

const program = fileURLToPath(new URL('http2-left.ts', import.meta.url));

it('does not hang when the client disconnects as the response begins', async () => {
  const limits = { timeout: 20_000, killSignal: 'SIGKILL' } as const;
  const { stdout } = await promisify(execFile)(process.execPath, [program], limits);
  expect(stdout).toBe('ended\n');
});
