import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { areAllRunning, findAncestorPids } from '../../../cli/process/parent-pids.ts';

it('includes an intermediate shell and the process that started it', async () => {
  // The shell is a child of this process. It forks its command instead of calling exec.
  const shell = spawn('sh', ['-c', 'sleep 60 & echo $!; wait'], {
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  const [line] = (await once(shell.stdout, 'data')) as [Buffer];
  expect(findAncestorPids(shell.pid)).toEqual([shell.pid, process.pid]);
  process.kill(Number(String(line)));
  await once(shell, 'close');
});

it('reports whether the ancestors of this process are unchanged', () => {
  expect(areAllRunning(findAncestorPids())).toBe(true);
  expect(areAllRunning([1, 2])).toBe(false);
});
