// `node test/mutation/main.mjs`. README.md describes the method.
import { parseArgs } from 'node:util';
import { fromRoot, sourceDirectories } from '../../scripts/project.mjs';
import { areas } from './areas.mjs';
import { GroupTester } from './group-tester.mjs';
import { instrument } from './instrument.mjs';
import { MutantTester } from './mutant-tester.mjs';
import { Results } from './results.mjs';
import { createSandbox } from './sandbox.mjs';
import { findChangedLines, listSources, listTests, takeSample } from './select.mjs';

const usage = `Usage: node test/mutation/main.mjs [AREA | FOLDER | FILE]... [OPTION]...

Prints the mutants that the tests do not detect. Run it again to resume.
Areas: ${Object.keys(areas).join(', ')}

  --since=COMMIT    Mutate only the lines that changed since the commit.
  --sample=N        Test a random sample of N mutants, from each area if only areas are named.
  --seed=N          Seed of the sample. The default is 1.
  --skip=N          Leave out the mutants that --sample=N selects with this seed.
  --survivors       Test the mutants again that were not detected.
  --tests=PATTERN   Use only these tests, such as 'store/state/**'. Repeatable.
  --max-test-ms=N   Leave out slower tests. The default is 30000.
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
    maxTestMs: readNumber('max-test-ms', 30_000),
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
    return { files: [], mutants: [], samples: [] };
  }
  const { files, mutants } = await instrument(changes ? [...changes.keys()] : sources);
  const isChanged = ({ file, line, endLine }) =>
    changes.get(file).some(([first, last]) => line <= last && endLine >= first);
  const candidates = changes ? mutants.filter(isChanged) : mutants;
  const groups = targets.every((name) => name in areas) ? targets.map((name) => [name]) : [targets];
  const samples = groups.map((names) => {
    const paths = new Set(listSources(names));
    const population = candidates.filter(({ file }) => paths.has(file));
    const selected = takeSample(population, sample);
    console.error(`Selected ${selected.length} of ${population.length} mutants.`);
    return { label: groups.length > 1 ? `${names[0]}: ` : '', selected };
  });
  return { files, mutants, samples: samples.filter(({ selected }) => selected.length > 0) };
}

async function testOneByOne(pending, { sandbox, testFiles, mutants, results, args }) {
  if (pending.length === 0) return;
  const tester = new MutantTester(sandbox);
  for (const file of testFiles.nearby) {
    const tests = await tester.addFile(file, args.maxTestMs);
    const totalMs = tests.reduce((sum, { costMs }) => sum + costMs, 0);
    console.error(`${file}: ${tests.length} tests, ${Math.round(totalMs)} ms`);
  }
  for (const [index, mutant] of pending.entries()) {
    const neighborIds = mutants.filter(({ file }) => file === mutant.file).map(({ id }) => id);
    results.add(mutant, await tester.test(mutant, neighborIds));
    if (index % 25 === 24) console.error(`Tested ${index + 1} of ${pending.length}.`);
  }
  tester.stop();
}

async function testTogether(selected, { sandbox, testFiles, mutants, results, args }) {
  const listRemaining = () => selected.filter((mutant) => !results.isDetected(mutant));
  const ids = listRemaining().map(({ id }) => id);
  const tester = new GroupTester(sandbox, ids, args.maxTestMs);
  for (const [index, file] of testFiles.all.entries()) {
    const remaining = listRemaining();
    if (remaining.length === 0) break;
    if (!args.survivors && results.haveSurvived(file, remaining)) continue;
    console.error(`${file} (${index + 1} of ${testFiles.all.length}): ${remaining.length} mutants`);
    for await (const [id, verdict] of tester.test(file)) results.add(mutants[id], verdict);
    results.addSurvivors(file, listRemaining());
  }
  tester.stop();
}

async function main() {
  const args = readArguments();
  if (args.help) return console.log(usage);
  const { files, mutants, samples } = await selectMutants(args);
  const results = new Results(args.results);
  const sampled = samples.flatMap(({ selected }) => selected);
  const undetected = sampled.filter((mutant) => !results.isDetected(mutant));
  const untested = sampled.filter((mutant) => results.statusOf(mutant) === 'untested');
  const savedCount = sampled.length - untested.length;
  if (savedCount > 0 && !args.survivors)
    console.error(`Reusing ${savedCount} saved results. After adding tests, pass --survivors.`);

  if (undetected.length > 0) {
    const sources = [...new Set(undetected.map(({ file }) => file))];
    const testFiles = listTests(sources, args.tests);
    const mutatedFiles = files.filter(({ name }) => sources.includes(name));
    const ids = new Set(undetected.map(({ id }) => id));
    const sandbox = createSandbox(mutatedFiles, ids, mutants.length);
    const context = { sandbox, testFiles, mutants, results, args };
    await testOneByOne(args.survivors ? undetected : untested, context);
    await testTogether(undetected, context);
  }

  for (const mutant of sampled)
    if (results.statusOf(mutant) !== 'killed') console.log(results.describe(mutant));
  for (const { label, selected } of samples) console.log(label + results.summarize(selected));
}

// Exit handlers stop the test processes and delete the sandbox.
for (const signal of ['SIGHUP', 'SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));
try {
  await main();
} catch (error) {
  console.error(error.message);
  process.exit(1);
}
