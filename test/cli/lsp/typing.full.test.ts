// Edits real manifests at random, and compares what the editor shows with what `validate` prints.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import * as fc from 'fast-check';
import { inputNames, readInput } from '../../client/diagnostics/inputs.ts';
import { useFiles } from '../../support/use-files.ts';
import { describeShown, describeValidated, Editor, uriOf } from './editor.ts';
import { seed } from '../../support/seeds.ts';

const examples = new URL('../../../manifests/examples/', import.meta.url);
const manifests = readdirSync(examples, { recursive: true })
  .filter((name) => name.endsWith('.yaml'))
  .sort()
  .map((name) => readFileSync(new URL(name, examples), 'utf8'));

const keys = [...'ab1 :-"\'#[]{}&*!|>,\t', '\n', '\r\n', '\n  ', ': ', '- ', '---\n', '😀', '${A}'];
const step = fc.record({
  action: fc.constantFrom('type', 'type', 'delete', 'paste'),
  at: fc.nat(),
  from: fc.nat(),
  length: fc.integer({ min: 1, max: 80 }),
  key: fc.constantFrom(...keys),
  /** A short wait lets the next change arrive in the middle of a check. */
  wait: fc.constantFrom('none', 'short', 'result'),
});

/** A cursor is never inside a CRLF or an emoji. */
function cursorAt(text, number) {
  const offset = number % (text.length + 1);
  return /^(?:\r\n|.[\udc00-\udfff])$/.test(text.slice(offset - 1, offset + 1))
    ? offset + 1
    : offset;
}

function perform(editor, { action, at, from, length, key }) {
  const text = editor.textOf('a.yaml');
  const spanAt = (number) => {
    const start = cursorAt(text, number);
    return [start, cursorAt(text, Math.min(start + length, text.length))];
  };
  const [start, end] = spanAt(at);
  if (action === 'type') editor.splice('a.yaml', start, start, key);
  if (action === 'delete') editor.splice('a.yaml', start, end, '');
  if (action === 'paste') editor.splice('a.yaml', start, start, text.slice(...spanAt(from)));
}

async function type(sessionCount) {
  useFiles({ '.gitignore': 'expected.yaml' });
  const editor = await Editor.start();
  const sessions = fc.tuple(
    fc.constantFrom(...manifests),
    fc.array(step, { minLength: 10, maxLength: 10 }),
  );
  let errorCount = 0;
  for (const [manifest, steps] of await fc.sample(sessions, {
    seed,
    numRuns: sessionCount,
    plugins: [fc.unbiased()],
  })) {
    writeFileSync('a.yaml', manifest);
    editor.open('a.yaml');
    const texts = [undefined, manifest];
    for (const each of steps) {
      perform(editor, each);
      texts.push(editor.textOf('a.yaml'));
      if (each.wait === 'short') await delay(2);
      if (each.wait === 'result') await editor.settle();
    }
    await editor.settle();
    const results = editor.published.splice(0);
    const versions = results.map(({ version }) => version);
    expect(versions).toEqual(versions.toSorted((a, b) => a - b));
    expect(results.at(-1)).toMatchObject({ uri: uriOf('a.yaml'), version: texts.length - 1 });
    for (const { version, diagnostics } of results) {
      const text = texts[version];
      writeFileSync('expected.yaml', text);
      const expected = await describeValidated('expected.yaml');
      expect({ text, shown: diagnostics.map(describeShown) }).toEqual({ text, shown: expected });
      errorCount += expected.length;
    }
    editor.close('a.yaml');
    await editor.settle();
    editor.published.length = 0;
  }
  expect(editor.messages).toEqual([]);
  return errorCount;
}

it('each result during random edits is that of validate for its version', async () => {
  expect(await type(4)).toBeGreaterThan(4);
});

it('each result during 1,000 random edits is that of validate for its version', async () => {
  expect(await type(100)).toBeGreaterThan(100);
}, 300_000);

it('each quick fix removes an error and keeps comments and CRLF', async () => {
  useFiles({});
  const editor = await Editor.start();
  const countErrors = async () =>
    (await editor.diagnostics('a.yaml')).filter(({ severity }) => severity === 1).length;
  const documents = inputNames
    .filter((name) => /^[\w-]+\.yaml$/.test(name))
    .flatMap((name) => readInput(name).split(/^---\n/m));
  let count = 0;
  for (const document of documents) {
    const text = `# 😀\n${document}`.replaceAll('\n', '\r\n');
    editor.open('a.yaml', text);
    const before = await editor.diagnostics('a.yaml');
    const errorsBefore = await countErrors();
    for (const fix of await editor.fixes('a.yaml')) {
      editor.splice('a.yaml', 0, Infinity, text);
      editor.apply('a.yaml', fix);
      const fixed = editor.textOf('a.yaml');
      const countLike = (all) => all.filter(({ code }) => code === fix.diagnostics[0].code).length;
      const isRemoved = countLike(await editor.diagnostics('a.yaml')) < countLike(before);
      expect({ fixed, isRemoved }).toEqual({ fixed, isRemoved: true });
      expect(await countErrors()).toBeLessThanOrEqual(errorsBefore);
      expect(fixed.match(/# .*/g)).toEqual(expect.arrayContaining(text.match(/# .*/g)));
      expect(fixed).not.toMatch(/[^\r]\n/);
      count++;
    }
    editor.close('a.yaml');
  }
  expect(count).toBeGreaterThan(70);
}, 120_000);
