// Runs each mutant until a checker catches it, and exits with 1 if any survives.
// Usage: node dist/test/store-simulation/mutants-main.js [--runs=N] [--only=text]
import { parseArgs } from 'node:util';
import { mutants } from './mutants.js';
import type { Mutant } from './mutants/patch.js';
import { runSimulation, shortRun } from './run.js';

const { values } = parseArgs({
  options: {
    runs: { type: 'string', default: '600' },
    only: { type: 'string', default: '' },
  },
});

interface Detection {
  readonly runs: number;
  readonly by: string;
}

async function runUntilCaught(mutant: Mutant, maxRuns: number): Promise<Detection | undefined> {
  const restore = mutant.install();
  try {
    for (let seed = 1; seed <= maxRuns; seed++) {
      const { focus } = mutant;
      const { failure } = await runSimulation(seed, { ...shortRun, ...(focus && { focus }) });
      if (failure) return { runs: seed, by: failure.message.split('\n')[0] ?? '' };
    }
    return undefined;
  } finally {
    restore();
  }
}

async function main(): Promise<void> {
  const survivors: string[] = [];
  for (const mutant of mutants.filter(({ name }) => name.includes(values.only))) {
    if (mutant.isRare && values.only === '') {
      console.log(`${mutant.name} | NOT RUN: select it with --only, and raise --runs`);
      continue;
    }
    const caught = await runUntilCaught(mutant, Number(values.runs));
    if (!caught) survivors.push(mutant.name);
    const outcome = caught
      ? `caught in run ${caught.runs}: ${caught.by.slice(0, 120)}`
      : `SURVIVED ${values.runs} runs`;
    console.log(`${mutant.name} | ${outcome}`);
  }
  if (survivors.length === 0) return;
  console.error(`not caught: ${survivors.join('; ')}`);
  process.exit(1);
}

await main();
