import { formatJUnit } from '../../checkers/junit.ts';

describe('formatJUnit', () => {
  it('counts the outcomes and adds up the durations', () => {
    const xml = formatJUnit('run', [
      { name: 'a', cases: [{ name: 'passes', output: 'log', durationMs: 1500 }] },
      {
        name: 'b',
        cases: [
          { name: 'fails', outcome: { type: 'failure', message: 'short', details: 'long' } },
          { name: 'skips', outcome: { type: 'skipped', message: 'why' }, durationMs: 20 },
        ],
      },
    ]);
    expect(xml).toBe(`<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="run" tests="3" failures="1" errors="0" time="1.520">
  <testsuite name="a" tests="1" failures="0" errors="0" skipped="0" time="1.500">
    <testcase classname="a" name="passes" time="1.500">
      <system-out>log</system-out>
    </testcase>
  </testsuite>
  <testsuite name="b" tests="2" failures="1" errors="0" skipped="1" time="0.020">
    <testcase classname="b" name="fails" time="0.000">
      <failure message="short">long</failure>
    </testcase>
    <testcase classname="b" name="skips" time="0.020">
      <skipped message="why">why</skipped>
    </testcase>
  </testsuite>
</testsuites>
`);
  });

  it('escapes markup and the characters that XML forbids', () => {
    const message = '<a b="&">\n\u001b\ud800\uffff😀';
    const cases = [{ name: 'x', outcome: { type: 'error', message } } as const];
    const escaped = (lineBreak) => `&#60;a b=&#34;&#38;&#34;&#62;${lineBreak}^[\ufffd\ufffd😀`;
    expect(formatJUnit('run', [{ name: 's', cases }])).toContain(
      `<error message="${escaped('&#10;')}">${escaped('\n')}</error>`,
    );
  });
});
