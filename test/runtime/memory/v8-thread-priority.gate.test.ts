import { execFileSync } from 'node:child_process';
import { getPriority } from 'node:os';

const moduleUrl = new URL('../../../runtime/memory/v8-thread-priority.ts', import.meta.url);

// The second call must not lower the priority further.
const program = `
  import { readdirSync } from 'node:fs';
  import { getPriority } from 'node:os';
  import { lowerV8ThreadPriority } from '${moduleUrl.href}';

  const threads = readdirSync('/proc/self/task').map(Number);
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
