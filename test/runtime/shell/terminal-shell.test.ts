import { detectShell, terminalShell } from '../../../runtime/shell/terminal-shell.ts';

const systemModules =
  'C:\\Program Files\\WindowsPowerShell\\Modules;C:\\Windows\\system32\\WindowsPowerShell\\v1.0\\Modules';
const userModules = `C:\\Users\\a\\Documents\\WindowsPowerShell\\Modules;${systemModules}`;

it.each([
  ['no variable', 'linux', {}, 'posix'],
  ['zsh', 'darwin', { SHELL: '/bin/zsh' }, 'posix'],
  ['fish', 'darwin', { SHELL: '/opt/homebrew/bin/fish' }, 'fish'],
  ['pwsh under bash', 'linux', { SHELL: '/bin/bash', PSModulePath: '/opt/Modules' }, 'powershell'],
  ['Git Bash', 'win32', { SHELL: 'C:\\Git\\bin\\bash.exe', PSModulePath: systemModules }, 'posix'],
  ['PowerShell', 'win32', { PSModulePath: userModules }, 'powershell'],
  ['npm start in PowerShell', 'win32', { PSModulePath: userModules, PROMPT: '$P$G' }, 'powershell'],
  ['cmd.exe', 'win32', { PSModulePath: systemModules, PROMPT: '$P$G' }, 'cmd'],
  ['a SHELL that the user has set', 'win32', { PSModulePath: userModules, SHELL: 'cmd' }, 'cmd'],
])('detectShell recognizes %s on %s', (_name, platform, env, expected) => {
  expect(detectShell(env, platform)).toBe(expected);
});

it('terminalShell chooses the POSIX syntax for a pipe, whatever the shell is', () => {
  process.env.SHELL = '/usr/bin/fish';
  delete process.env.PSModulePath;
  expect(terminalShell({ isTTY: true }).name).toBe('fish');
  expect(terminalShell({}).name).toBe('posix');
});
