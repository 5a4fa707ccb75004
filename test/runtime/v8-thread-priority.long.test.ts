import { execFileSync } from 'node:child_process';
import { getPriority } from 'node:os';
import { expect, it } from '@jest/globals';

const moduleUrl = new URL('../../runtime/v8-thread-priority.js', import.meta.url);

// The second call must not lower the priority further.
const program = `
  import { readdirSync } from 'node:fs';
  import { getPriority } from 'node:os';
  import { lowerV8ThreadPriority } from '${moduleUrl.href}';

  lowerV8ThreadPriority();
  lowerV8ThreadPriority();
  const threads = process.platform === 'linux' ? readdirSync('/proc/self/task') : [];
  const changed = threads.map((id) => getPriority(Number(id))).filter((it) => it !== getPriority());
  console.log(JSON.stringify({ main: getPriority(), changed }));
`;

it("lowers the priority of V8's four threads where Node.js names them, and of no other", () => {
  const output = execFileSync(process.execPath, ['--input-type=module', '--eval', program]);
  const main = getPriority();
  const hasNames = process.platform === 'linux' && parseInt(process.versions.node) >= 24;
  const changed = hasNames && main < 19 ? Array(4).fill(Math.min(main + 10, 19)) : [];
  expect(JSON.parse(String(output))).toEqual({ main, changed });
});
