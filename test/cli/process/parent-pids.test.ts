import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, it } from '@jest/globals';
import { areAllThere, starters } from '../../../cli/process/parent-pids.js';

it('whoever stands behind shells and npm counts, and they do, too', async () => {
  // A shell whose parent is this process, and a child that it does not become.
  const shell = spawn('sh', ['-c', 'sleep 60 & echo $!; wait'], {
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  const [line] = (await once(shell.stdout, 'data')) as [Buffer];
  expect(starters(shell.pid)).toEqual([shell.pid, process.pid]);
  process.kill(Number(String(line)));
  await once(shell, 'close');
});

it('this process has its starters as long as it runs', () => {
  expect(areAllThere(starters())).toBe(true);
  expect(areAllThere([1, 2])).toBe(false);
});
