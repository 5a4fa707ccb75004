import { devNull } from 'node:os';
import { reportFlag } from '../../../cli/output/report-flag.ts';
import { useFiles } from '../../support/use-files.ts';
import { runCli } from '../in-process.ts';

it.each(['try', 'test-controller'])(
  '%s --report refuses to replace a manifest',
  async (command) => {
    useFiles({ 'app.yaml': 'kind: Pod' });
    expect(await runCli([command, '--report', 'app.yaml'])).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('the report would replace this file'),
    });
  },
);

it.each(['new', 'empty', 'earlier', 'any.html'])('--report accepts the file %s', (name) => {
  useFiles({ empty: '', earlier: '<!doctype html>\n', 'any.html': 'text' });
  expect(reportFlag.parse(name)).toBe(name);
});

it('--report accepts a device, as /dev/stdout is in a terminal', () => {
  expect(reportFlag.parse(devNull)).toBe(devNull);
});
