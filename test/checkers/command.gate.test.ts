import { Command } from '../../checkers/command.ts';

it('Command cuts off a line that is longer than the longest string', async () => {
  const lines = [];
  const output = { type: 'lines', onLine: (line) => lines.push(line) } as const;
  const script = `head -c ${2 ** 29 + 1} /dev/zero; echo; echo next`;
  await new Command(['sh', '-c', script], { env: process.env, output }).ended;
  expect(lines).toEqual(['\0'.repeat(500), 'next']);
});
