import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('../..', import.meta.url));

it('runCommand disables prepare.mjs below npm, but not as a step of another script', () => {
  const script = `
    import { runCommand } from './scripts/run-command.mjs';
    const print = ['-p', 'process.env.FRONTDESK_PREPARING'];
    console.log(runCommand(process.execPath, print).output);
    console.log(runCommand('npm', ['exec', '--offline', '--call', 'node ' + print.join(' ')]).output);`;
  const options = { cwd: root, encoding: 'utf8' };
  expect(execFileSync(process.execPath, ['--input-type=module', '-e', script], options)).toBe(
    'undefined\n1\n',
  );
});
