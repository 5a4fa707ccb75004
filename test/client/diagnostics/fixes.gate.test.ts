import { KindCatalog } from '../../../client/diagnostics/kind-catalog.ts';
import { isError } from '../../../client/diagnostics/problem.ts';
import { checkInput, inputNames, readInput } from './inputs.ts';

/** Applies a fix to the text of a file, as an editor does. */
function apply(text, { edits }) {
  const lines = text.split(/(?<=\n)/);
  const offsetOf = (line, column) => lines.slice(0, line - 1).join('').length + column - 1;
  return edits.reduceRight(
    (result, edit) =>
      result.slice(0, offsetOf(edit.line, edit.column)) +
      edit.text +
      result.slice(offsetOf(edit.endLine, edit.endColumn)),
    text,
  );
}

const catalog = new KindCatalog();
const commentsOf = (text) => text.match(/# .*/g) ?? [];

it('each fix removes its mistake, adds no error, and keeps comments and CRLF', () => {
  let count = 0;
  for (const name of inputNames)
    for (const document of readInput(name).split(/^---\n/m)) {
      const text = `# 😀\n${document}`
        .slice(name.endsWith('.json') ? 5 : 0)
        .replaceAll('\n', '\r\n');
      const before = checkInput(name, text, catalog);
      for (const fix of before.flatMap(({ fixes = [] }) => fixes)) {
        const fixed = apply(text, fix);
        const after = checkInput(name, fixed, catalog);
        const isBetter = after.length < before.length || !after.some(isError);
        expect({ fixed, isBetter }).toEqual({ fixed, isBetter: true });
        expect(after.filter(isError).length).toBeLessThanOrEqual(before.filter(isError).length);
        expect(commentsOf(fixed)).toEqual(expect.arrayContaining(commentsOf(text)));
        expect(fixed).not.toMatch(/[^\r]\n/);
        expect(JSON.stringify(fix)).not.toMatch(/hunter2|7654321/);
        count++;
      }
    }
  expect(count).toBeGreaterThan(80);
});

const pod = (container) =>
  `apiVersion: v1\nkind: Pod\nmetadata: {name: a}\nspec:\n  containers:\n  - name: a\n    image: a\n    ${container}`;

it.each([
  ["imagePullPolicy: 'always' # Why.", ["imagePullPolicy: 'Always' # Why."]],
  ['env: [{name: A, value: 1.10}]', ['env: [{name: A, value: "1.10"}]']],
  ['args: ["😀", 1]', ['args: ["😀", "1"]']],
  [
    'resources: {limits: {memory: 512MB}}',
    ['resources: {limits: {memory: 512M}}', 'resources: {limits: {memory: 512Mi}}'],
  ],
  ['runAsUser: 1 # Why.', ['securityContext:\n      runAsUser: 1 # Why.']],
])('the fixes of %j give %j', (written, expected) => {
  const [{ fixes }] = checkInput('a.yaml', pod(written), catalog);
  expect(fixes.map((fix) => apply(pod(written), fix))).toEqual(expected.map(pod));
});
