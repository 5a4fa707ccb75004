// Runs histories on the kube-apiserver in KUBE_BIN_DIR and on frontdesk, and prints the differences.
// The arguments are a seed, the number of rounds, and optionally a pattern for the titles.
import assert from 'node:assert/strict';
import { readRealMinor } from '../real-answers.ts';
import { findDifferences } from './replay.ts';
import { observeRealServer } from './real-server.ts';
import { observeOurServer } from './servers.ts';
import { histories } from './topics.ts';

const [seed = '1', rounds, pattern = ''] = process.argv.slice(2);
const options = { seed: Number(seed), rounds: rounds && Number(rounds) };
const minor = readRealMinor();
const inputsOf = (cases) => cases.map(({ input }) => input);
const isAllowed = ({ lines }) =>
  lines.some((line) => line.startsWith('code 2')) &&
  !lines.some((line) => /^response \.status\.(allowed = false|error)/.test(line));

for (const topic of histories.filter(({ title }) => new RegExp(pattern).test(title))) {
  const real = await observeRealServer(topic, options);
  const answers = real.map(({ lines }) => lines);
  const compare = (cases) => findDifferences(topic, answers, cases, { minor });
  const ours = await observeOurServer(topic, { ...options, minor, compare });
  assert.deepEqual(inputsOf(ours), inputsOf(real));
  const skipped = new Set();
  const onSkipped = (index) => skipped.add(index);
  const differences = findDifferences(topic, answers, ours, { minor, onSkipped });
  for (const difference of differences) console.log(JSON.stringify(difference));
  const verdicts = real.filter(
    (it, index) => !skipped.has(index) && isAllowed(it) !== isAllowed(ours[index]),
  );
  for (const { input } of verdicts) console.log(`another verdict: ${input}`);
  console.log(
    `${topic.title}: ${real.length} requests, ${real.filter(isAllowed).length} allowed, ` +
      `${skipped.size} skipped after a listed difference, ` +
      `${verdicts.length} with another verdict, ${differences.length} with an unlisted difference`,
  );
  if (differences.length > 0) process.exitCode = 1;
}
