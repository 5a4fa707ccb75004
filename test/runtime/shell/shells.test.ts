import { formatAtCommand, shells } from '../../../runtime/shell/shells.ts';

describe('the syntax of a shell', () => {
  it.each([
    ['posix', "it's", "'it'\\''s'"],
    ['posix', '', "''"],
    ['fish', "it's\\", "'it\\'s\\\\'"],
    ['powershell', 'charts\\shop', 'charts\\shop'],
    ['powershell', "it's $HOME", "'it''s $HOME'"],
    ['powershell', '--', "'--'"],
    ['powershell', '-f.yaml', "'-f.yaml'"],
    ['cmd', 'charts\\shop', 'charts\\shop'],
    ['cmd', 'my charts\\', '"my charts\\\\"'],
    ['cmd', '"a" & b', '"""a"" & b"'],
    ['cmd', 'a%PATH%b', '"a"^%"PATH"^%"b"'],
    ['cmd', '', '""'],
  ])('%s quotes %j as %s', (name, text, quoted) => {
    expect(shells[name].quote(text)).toBe(quoted);
  });

  it.each([
    ['posix', "export A='C:\\a b' B=c"],
    ['fish', "set -gx A 'C:\\\\a b'; set -gx B c"],
    ['powershell', "$env:A = 'C:\\a b'; $env:B = 'c'"],
    ['cmd', 'set "A=C:\\a b" & set "B=c"'],
  ])('%s sets two variables in one line', (name, line) => {
    expect(shells[name].setVariables({ A: 'C:\\a b', B: 'c' })).toBe(line);
  });

  it.each([
    ['posix', 'eval "$(frontdesk at 7)"'],
    ['fish', 'frontdesk at 7 --shell fish | source'],
    ['powershell', 'frontdesk at 7 --shell powershell | Invoke-Expression'],
    ['cmd', `for /f "delims=" %i in ('frontdesk at 7 --shell cmd') do @%i`],
  ])('%s evaluates frontdesk at', (name, line) => {
    expect(formatAtCommand(shells[name], 7)).toBe(line);
  });
});
