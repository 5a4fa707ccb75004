// `npm run test:mutation`. README.md describes the method.
import { parseArgs } from 'node:util';
import { fromRoot, sourceDirectories } from '../../scripts/project.mjs';
import { areas } from './areas.mjs';
import { instrument } from './instrument.mjs';
import { MutantTester } from './mutant-tester.mjs';
import { Results } from './results.mjs';
import { createSandbox } from './sandbox.mjs';
import { findChangedLines, listSources, listTests, takeSample } from './select.mjs';

const usage = `Usage: npm run test:mutation -- [AREA | FOLDER | FILE]... [OPTION]...

Prints the mutants that the quick tests do not detect. Run it again to resume.
Areas: ${Object.keys(areas).join(', ')}

  --since=COMMIT    Mutate only the lines that changed since the commit.
  --sample=N        Test a random sample of N mutants.
  --seed=N          Seed of the sample. The default is 1.
  --skip=N          Leave out the mutants that --sample=N selects with this seed.
  --survivors       Test the mutants again that were not detected.
  --tests=PATTERN   Use these tests, of any tier, such as 'store/state/**'. Repeatable.
  --max-test-ms=N   Leave out slower tests, for a quick first pass.
  --results=FILE    The default is dist/mutation.jsonl. Delete it to start again.`;

const options = {
  since: { type: 'string' },
  sample: { type: 'string' },
  seed: { type: 'string' },
  skip: { type: 'string' },
  survivors: { type: 'boolean' },
  tests: { type: 'string', multiple: true },
  'max-test-ms': { type: 'string' },
  results: { type: 'string', default: fromRoot('dist/mutation.jsonl') },
  help: { type: 'boolean' },
};

function readArguments() {
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  function readNumber(name, fallback) {
    if (values[name] === undefined) return fallback;
    if (!/^\d+$/.test(values[name])) throw new Error(`--${name} must be a whole number`);
    return Number(values[name]);
  }
  if (positionals.length === 0 && !values.since && !values.help) throw new Error(usage);
  return {
    ...values,
    targets: positionals.length > 0 ? positionals : sourceDirectories,
    maxTestMs: readNumber('max-test-ms', Infinity),
    sample: {
      size: readNumber('sample', Infinity),
      skip: readNumber('skip', 0),
      seed: readNumber('seed', 1),
    },
  };
}

async function selectMutants({ targets, since, sample }) {
  const sources = [...new Set(listSources(targets))];
  const changes = since ? findChangedLines(sources, since) : undefined;
  if (changes?.size === 0) {
    console.error(`No source file has changed since ${since}.`);
    return { files: [], mutants: [] };
  }
  const { files, mutants } = await instrument(changes ? [...changes.keys()] : sources);
  const isChanged = ({ file, line, endLine }) =>
    changes.get(file).some(([first, last]) => line <= last && endLine >= first);
  const selected = takeSample(changes ? mutants.filter(isChanged) : mutants, sample);
  console.error(`Selected ${selected.length} of ${mutants.length} mutants.`);
  return { files, mutants: selected };
}

async function startTester(files, mutants, { tests: patterns, maxTestMs }) {
  const testFiles = listTests(
    files.map(({ name }) => name),
    patterns,
  );
  const sandbox = createSandbox(files, new Set(mutants.map(({ id }) => id)));
  const tester = new MutantTester(sandbox, mutants.at(-1).id + 1);
  for (const file of testFiles) {
    const tests = await tester.addFile(file, maxTestMs);
    const totalMs = tests.reduce((sum, { costMs }) => sum + costMs, 0);
    console.error(`${file}: ${tests.length} tests, ${Math.round(totalMs)} ms`);
  }
  return tester;
}

async function main() {
  const args = readArguments();
  if (args.help) return console.log(usage);
  const { files, mutants } = await selectMutants(args);
  if (mutants.length === 0) return;
  const results = new Results(args.results);
  const isPending = (mutant) =>
    args.survivors ? !results.isDetected(mutant) : results.statusOf(mutant) === 'untested';
  const pending = mutants.filter(isPending);
  const savedCount = mutants.length - pending.length;
  if (savedCount > 0 && !args.survivors)
    console.error(`Reusing ${savedCount} saved results. After adding tests, pass --survivors.`);
  const tester = pending.length > 0 ? await startTester(files, pending, args) : undefined;
  for (const [index, mutant] of mutants.entries()) {
    if (isPending(mutant)) {
      results.add(mutant, await tester.test(mutant.id));
      if (index % 100 === 99) console.error(`Tested ${index + 1} of ${mutants.length}.`);
    }
    if (results.statusOf(mutant) !== 'killed') console.log(results.describe(mutant));
  }
  tester?.stop();
  console.log(results.summarize(mutants));
}

// Exit handlers stop the test processes and delete the sandbox.
for (const signal of ['SIGHUP', 'SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));
try {
  await main();
} catch (error) {
  console.error(error.message);
  process.exit(1);
}
