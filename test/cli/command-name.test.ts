import { clientFlags } from '../../cli/client/flags.ts';
import { splitCommand } from '../../cli/command-name.ts';

it.each([
  ['-n kube-system get cm', 'get', '-n kube-system cm'],
  ['-n get -A -ojson --as=ann get cm', 'get', '-n get -A -ojson --as=ann cm'],
  ['--request-timeout 5s get cm', 'get', '--request-timeout 5s cm'],
  ['--request-timeout 5s', 'serve', '--request-timeout 5s'],
  ['--request-timeout 5s --data-dir get', 'serve', '--request-timeout 5s --data-dir get'],
  ['--data-dir get', 'serve', '--data-dir get'],
  ['--in-memory get cm', 'serve', '--in-memory get cm'],
])('splitCommand reads "%s" as the command %s', (line, name, args) => {
  expect(splitCommand(line.split(' '))).toEqual([name, args.split(' ')]);
});

it('splitCommand accepts every client flag before the command', () => {
  for (const [name, { value }] of Object.entries(clientFlags)) {
    const flag = value === '' ? [`--${name}`] : [`--${name}`, 'value'];
    expect(splitCommand([...flag, 'get'])).toEqual(['get', flag]);
  }
});
