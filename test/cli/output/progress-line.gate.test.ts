import { ProgressLine } from '../../../cli/output/progress-line.ts';

function run(isTTY) {
  process.env.TERM = 'xterm';
  const written = [];
  let nowMs = 0;
  const stream = { isTTY, columns: 22, write: (text) => written.push(text) };
  const progress = new ProgressLine(stream, { monotonic: () => nowMs });
  for (nowMs of [999, 1000, 1050, 2000]) progress.update(`building \u001b${nowMs}`);
  progress.stop();
  return written;
}

it('shows one line on a terminal after a second, and erases it at the end', () => {
  expect(run(true).map((text) => text.replace('\r\u001b[K', '<erase>'))).toEqual([
    expect.stringMatching(/^<erase>1 s: building [^\u001b]{1,7}$/),
    expect.stringMatching(/^<erase>2 s: building /),
    '<erase>',
  ]);
});

it('writes nothing to a pipe', () => {
  expect(run(false)).toEqual([]);
});
