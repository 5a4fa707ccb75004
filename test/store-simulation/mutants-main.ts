// Runs each mutant until a checker catches it, and exits with 1 if any survives. A failure counts as
// a catch only if the unmutated store passes the same run.
// Usage: node test/store-simulation/mutants-main.ts [--runs=N] [--only=text]
import { parseArgs } from 'node:util';
import { mutants } from './mutants.ts';
import type { Mutant } from './mutants/patch.ts';
import { runSimulation, shortRun } from './run.ts';

const { values } = parseArgs({
  options: {
    runs: { type: 'string', default: '600' },
    only: { type: 'string', default: '' },
  },
});

const controlRuns = 10;

interface Detection {
  readonly seed: number;
  readonly failure: Error;
}

async function findFailure(seed: number, mutant?: Mutant): Promise<Error | undefined> {
  const { focus, scenario } = mutant ?? {};
  if (scenario) return scenario().catch((error) => error);
  return (await runSimulation(seed, { ...shortRun, ...(focus && { focus }) })).failure;
}

async function requireUnmutatedPass(seed: number, mutant?: Mutant): Promise<void> {
  const cause = await findFailure(seed, mutant);
  if (cause) throw new Error(`the unmutated store fails with seed ${seed}`, { cause });
}

async function runUntilCaught(mutant: Mutant, maxRuns: number): Promise<Detection | undefined> {
  const restore = mutant.install();
  try {
    for (let seed = 1; seed <= maxRuns; seed++) {
      const failure = await findFailure(seed, mutant);
      // A mutant throws this if the code that it patches has changed. No checker does.
      if (failure instanceof TypeError)
        throw new Error(`the mutant "${mutant.name}" is broken`, { cause: failure });
      if (failure) return { seed, failure };
    }
    return undefined;
  } finally {
    restore();
  }
}

async function main(): Promise<void> {
  const selected = mutants.filter(({ name }) => name.includes(values.only));
  if (selected.length === 0) throw new Error(`no mutant's name contains "${values.only}"`);
  for (let seed = 1; seed <= controlRuns; seed++) await requireUnmutatedPass(seed);
  console.log(`the unmutated store passed ${controlRuns} runs`);

  const survivors: string[] = [];
  for (const mutant of selected) {
    if (mutant.isRare && values.only === '') {
      console.log(`${mutant.name} | NOT RUN: select it with --only, and raise --runs`);
      continue;
    }
    const caught = await runUntilCaught(mutant, Number(values.runs));
    if (caught) await requireUnmutatedPass(caught.seed, mutant);
    else survivors.push(mutant.name);
    const outcome = caught
      ? `caught in run ${caught.seed}: ${caught.failure.message.split('\n')[0]?.slice(0, 120)}`
      : `SURVIVED ${values.runs} runs`;
    console.log(`${mutant.name} | ${outcome}`);
  }
  if (survivors.length === 0) return;
  console.error(`not caught: ${survivors.join('; ')}`);
  process.exit(1);
}

await main();
