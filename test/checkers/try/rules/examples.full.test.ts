import { putProgramsOnPath } from '../programs-on-path.ts';
import { runTry } from '../run-try.ts';
import { examples } from './examples.ts';

putProgramsOnPath();

describe.each(Object.entries(examples))('the rule %s', (name, argumentsOf) => {
  /** A note does not name its rule, so --ignore marks the findings and notes that belong to it. */
  async function run(isWrong: boolean) {
    const { findings, notes, errors, lines, ok } = await runTry(
      `--ignore=${name}`,
      ...argumentsOf(isWrong),
    );
    return { ofRule: [...findings, ...notes].filter(({ ignored }) => ignored), lines, errors, ok };
  }

  it('finds its mistake', async () => {
    expect((await run(true)).ofRule).not.toEqual([]);
  });

  it('passes the look-alike', async () => {
    expect(await run(false)).toEqual({ ofRule: [], lines: [], errors: [], ok: true });
  });
});
