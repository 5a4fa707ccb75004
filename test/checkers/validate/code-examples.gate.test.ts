import { writeFileSync } from 'node:fs';
import { codeExamples } from '../../../checkers/validate/code-examples.ts';
import { diagnosticCodes } from '../../../client/diagnostics/codes.ts';
import { runCli } from '../../cli/in-process.ts';
import { useFiles } from '../../support/use-files.ts';
import { putProgramsOnPath } from '../try/programs-on-path.ts';

putProgramsOnPath();

/** Writes the files of an example as they are before its fix (`-`) or after it (`+`). */
function useExample({ files, unprintable = {} }, side: '-' | '+') {
  const texts = {};
  for (const [name, diff] of Object.entries<string>(files)) {
    const lines = diff.split('\n').filter((line) => line.startsWith(' ') || line.startsWith(side));
    if (lines.length > 0) texts[name] = lines.map((line) => `${line.slice(1)}\n`).join('');
  }
  useFiles(texts);
  for (const [name, text] of Object.entries<string>(texts)) {
    const parts = text.split(/(<.*>)/).map((part) => unprintable[part] ?? Buffer.from(part));
    writeFileSync(name, Buffer.concat(parts));
  }
}

describe.each(Object.keys(diagnosticCodes))('the example of %s', (code) => {
  const example = codeExamples[code];
  const validate = (...flags) =>
    runCli(['validate', '.', '--fail-on-warning', ...(example.flags ?? []), ...flags]);

  it('shows that code and no other in the text report', async () => {
    useExample(example, '-');
    const result = await validate();
    expect(result.stdout.match(/(?<=^ {2}code: ).*/gm)).toEqual([code]);
    expect(result.code).toBe(1);
  });

  it('has no finding after its fix', async () => {
    useExample(example, '+');
    const report = JSON.parse((await validate('-o', 'json')).stdout);
    expect(report).toMatchObject({ ok: true, diagnostics: [], errors: [] });
    expect(report.notRendered).toBeUndefined();
  });
});

it('-o sarif describes a rule with the summary and the fix of its code', async () => {
  useExample(codeExamples['wrong-type'], '-');
  const { runs } = JSON.parse((await runCli(['validate', '.', '-o', 'sarif'])).stdout);
  const { summary, fix } = diagnosticCodes['wrong-type'];
  expect(runs[0].tool.driver.rules).toMatchObject([
    { id: 'wrong-type', shortDescription: { text: summary }, help: { markdown: fix } },
  ]);
});
