import { execFileSync } from 'node:child_process';
import { getPriority } from 'node:os';
import { expect, it } from '@jest/globals';

const moduleUrl = new URL('../../../runtime/memory/v8-thread-priority.js', import.meta.url);

// Before Node.js 24, V8's threads have no names, so the program names four threads itself. The
// second call must not lower the priority further.
const program = `
  import { readdirSync, writeFileSync } from 'node:fs';
  import { getPriority } from 'node:os';
  import { lowerV8ThreadPriority } from '${moduleUrl.href}';

  const threads = readdirSync('/proc/self/task').map(Number);
  if (parseInt(process.versions.node) < 24)
    for (const id of threads.filter((id) => id !== process.pid).slice(0, 4))
      writeFileSync('/proc/self/task/' + id + '/comm', 'V8Worker');
  lowerV8ThreadPriority();
  lowerV8ThreadPriority();
  const changed = threads.map((id) => getPriority(id)).filter((it) => it !== getPriority());
  console.log(JSON.stringify({ main: getPriority(), changed }));
`;

// No priority is lower than 19.
const itIfLowerable = process.platform === 'linux' && getPriority() < 19 ? it : it.skip;

itIfLowerable("lowers the priority of V8's four threads, and of no other", () => {
  const output = execFileSync(process.execPath, ['--input-type=module', '--eval', program]);
  const main = getPriority();
  const changed = Array(4).fill(Math.min(main + 10, 19));
  expect(JSON.parse(String(output))).toEqual({ main, changed });
});
