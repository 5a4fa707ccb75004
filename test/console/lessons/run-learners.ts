// Runs seeded learners in a child process, which frees the stores of the killed members at its end.
// To repeat a run: node test/console/lessons/run-learners.ts LESSON:SEED...
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { Random } from '../../store-simulation/random.ts';

const script = fileURLToPath(import.meta.url);

/** Resolves to the transcripts of the learners who failed. */
export async function runLearners(runs: readonly string[]): Promise<string> {
  const options = { maxBuffer: 2 ** 26 };
  const { stdout } = await promisify(execFile)(process.execPath, [script, ...runs], options);
  return stdout;
}

if (process.argv[1] === script) {
  // The seed also decides the members' election timeouts.
  let random = new Random(0);
  // oxlint-disable-next-line frontdesk/deterministic -- This replaces it with a seeded source.
  Math.random = () => random.next();
  const { lessons } = await import('../../../console/lessons/lessons.ts');
  const { Learner } = await import('./learner.ts');
  const { takeLesson } = await import('./seeded-learners.ts');
  let report = '';
  for (const run of process.argv.slice(2)) {
    const [number, seed] = run.split(':').map(Number);
    random = new Random(seed);
    await Learner.use((learner) => takeLesson(learner, lessons[number - 1], seed)).catch(
      (error) => (report += `=== ${run}: ${error.message}\n`),
    );
  }
  // A killed member has never closed its handles.
  process.stdout.write(report, () => process.exit(0));
}
