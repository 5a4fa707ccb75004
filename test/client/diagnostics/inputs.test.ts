// Each manifest in inputs/ has its expected diagnostics in a .txt file beside it. Every hint, repair
// and follow-on rule needs a case there. UPDATE_EXPECTED=1 rewrites those files.
import { writeFileSync } from 'node:fs';
import { renderShort } from '../../../client/diagnostics/render.ts';
import { checkInput, inputNames, inputsDir, readInput } from './inputs.ts';

function describe(diagnostic) {
  const { excerpt = [], fixes = [] } = diagnostic;
  const related = excerpt.filter(({ mark }) => mark?.label !== undefined);
  return [
    renderShort(diagnostic),
    ...related.map(({ line, mark }) => `  line ${line}: ${mark.label}\n`),
    ...fixes.map(({ title }) => `  fix: ${title}\n`),
  ].join('');
}

it.each(inputNames)('%s gets the expected diagnostics', (name) => {
  const output = checkInput(name).map(describe).join('');
  if (process.env.UPDATE_EXPECTED) writeFileSync(new URL(`${name}.txt`, inputsDir), output);
  expect(output).toBe(readInput(`${name}.txt`));
});
